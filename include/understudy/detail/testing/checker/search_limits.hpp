// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstddef>
#include <cstdint>

namespace understudy::testing {

/// Limits the cost of a linearizability check. Time and memory can grow exponentially with the
/// number of overlapping operations.
struct search_limits {
  /// Maximum number of configurations to visit. A million take seconds at most. (> 0)
  std::uint64_t configurations_max = 50'000'000;
  /// Maximum memory for visited configurations, in bytes. (> 0)
  std::size_t memory_max = std::size_t{2} << 30;

  // Tuning of the search. These values affect only its speed.

  /// Number of configurations without progress after which the search looks for a violation. (> 0)
  std::uint64_t patience = 1'000;
  /// Number of returns before the furthest one that are searched first for a violation. (> 0)
  std::size_t reach = 64;
};

} // namespace understudy::testing
