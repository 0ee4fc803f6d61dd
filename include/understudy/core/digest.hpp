// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A 64-bit digest of bytes (XXH3) that detects damage and divergence. It is not cryptographic.

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstddef>
#include <cstdint>
#include <span>

namespace understudy {

/// Returns the digest of `data`. To chain several buffers, pass the previous digest as `seed`.
[[nodiscard]] inline std::uint64_t digest_of(std::span<const std::byte> data,
                                             std::uint64_t seed = 0) {
  return XXH3_64bits_withSeed(data.data(), data.size(), seed);
}

} // namespace understudy
