// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the allocations of a process. It replaces `operator new`, so only one file of a program
/// may include it.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>

namespace benchmarks {

/// Each thread adds to it in steps of 64, because a shared counter would slow every allocation.
inline std::atomic<std::uint64_t> allocations{0};

} // namespace benchmarks

// Both stay out of line, or g++ reports `free` of a pointer from `new`.
[[gnu::noinline]] void* operator new(std::size_t size) {
  constexpr unsigned step = 64;
  thread_local unsigned count = 0;
  if (++count % step == 0)
    benchmarks::allocations.fetch_add(step, std::memory_order_relaxed);
  if (void* memory = std::malloc(size == 0 ? 1 : size))
    return memory;
  throw std::bad_alloc{};
}

[[gnu::noinline]] void operator delete(void* memory) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept {
  std::free(memory);
}
