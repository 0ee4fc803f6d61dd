// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstddef>

namespace understudy {

/// Statistics of a replica.
struct replica_counters {
  std::size_t watchers = 0; ///< currently waiting for a change
};

} // namespace understudy
