// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

#include <cstddef>
#include <cstdint>

namespace understudy {

/// Statistics of a replica.
struct replica_counters {
  std::size_t watchers = 0;          ///< currently waiting for a change
  std::uint32_t machine_version = 1; ///< the newest version that this build supports
  log_index failed_entry = {};       ///< the state machine has stopped before it; 0: it runs
};

} // namespace understudy
