// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>

#include <cstddef>
#include <cstdlib>
#include <memory>

#if __has_include(<sys/mman.h>)
#include <sys/mman.h>
#endif

namespace understudy::storage {

/// Number of bytes to read at a time, if the file has that many left.
inline constexpr std::size_t read_window_bytes = std::size_t{2} << 20;

/// Allocates a buffer of `size` bytes for reading.
///
/// The data read at startup stays in memory, because the entries share it. A full-size window is
/// aligned so that the system can back it with one huge page. With 4 KiB pages, allocating the
/// memory takes as long as reading the log.
[[nodiscard]] inline std::shared_ptr<std::byte[]> make_read_buffer(std::size_t size) {
#ifdef MADV_HUGEPAGE
  if (size == read_window_bytes)
    if (void* aligned = std::aligned_alloc(read_window_bytes, size)) {
      static_cast<void>(::madvise(aligned, size, MADV_HUGEPAGE)); // only a hint
      return {static_cast<std::byte*>(aligned), [](std::byte* p) { std::free(p); }};
    }
#endif
  return allocate_bytes(size);
}

} // namespace understudy::storage
