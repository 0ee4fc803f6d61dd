// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/tools/latency_histogram.hpp>

namespace understudy {

/// Statistics of a node's log store.
struct store_counters {
  latency_histogram sync_latency = {}; ///< of each successful `sync`
};

} // namespace understudy
