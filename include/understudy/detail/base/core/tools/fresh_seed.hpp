// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>
#include <random>

namespace understudy::detail {

/// Returns 64 random bits from the operating system. Only drivers call it, because components must
/// repeat in the simulator.
[[nodiscard]] inline std::uint64_t fresh_seed() {
  std::random_device source;
  return std::uint64_t{source()} << 32 | source();
}

} // namespace understudy::detail
