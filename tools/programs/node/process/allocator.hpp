// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Returns freed memory to the system without the allocator's usual delay.

#include <cstddef>

#ifdef __GLIBC__
#include <malloc.h>
#endif

/// jemalloc's control function. Its address is null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace node_program {

/// Blocks for a time that grows with the freed memory.
inline void return_freed_memory() {
  if (&mallctl != nullptr)
    ::mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0); // 4096 stands for all arenas
#ifdef __GLIBC__
  ::malloc_trim(0);
#endif
}

} // namespace node_program
