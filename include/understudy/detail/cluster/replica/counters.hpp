// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <cstddef>
#include <cstdint>

namespace understudy {

/// Statistics of a replica.
struct replica_counters {
  std::size_t watchers = 0;          ///< currently waiting for a change
  std::uint32_t machine_version = 1; ///< the newest version that this build supports
  log_index failed_entry = {};       ///< the state machine has stopped before it; 0: it runs
  /// The moment of log time 0, if the last entry was applied without a delay.
  instant founded_at = {};
  bool has_one_version = false;    ///< the state machine declares `service_version`
  std::uint64_t queries = 0;       ///< that have run
  std::size_t queries_waiting = 0; ///< for earlier queries
  interval query_time{0};          ///< of all queries that have run
};

} // namespace understudy
