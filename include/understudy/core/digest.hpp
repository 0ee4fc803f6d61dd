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

/// Computes `digest_of` for data that arrives in pieces.
class running_digest {
public:
  running_digest() { XXH3_64bits_reset(&state_); }

  void add(std::span<const std::byte> data) {
    XXH3_64bits_update(&state_, data.data(), data.size());
  }
  [[nodiscard]] std::uint64_t value() const { return XXH3_64bits_digest(&state_); }

private:
  XXH3_state_t state_{};
};

} // namespace understudy
