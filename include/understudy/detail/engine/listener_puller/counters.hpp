// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy {

/// Statistics of a puller.
struct puller_counters {
  std::uint64_t asked = 0;
  std::uint64_t from_leader = 0;    ///< replies from the leader
  std::uint64_t from_followers = 0; ///< replies from other members
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;   ///< bytes of entries and snapshots
  std::uint64_t late = 0;    ///< replies to abandoned requests
  std::uint64_t refused = 0; ///< replies that did not continue the log
  std::uint64_t silent = 0;  ///< requests that timed out
};

} // namespace understudy
