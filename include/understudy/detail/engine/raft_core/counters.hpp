// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/tools/latency_histogram.hpp>

#include <cstdint>

namespace understudy {

/// Statistics of a core.
struct core_counters {
  std::uint64_t truncations = 0;         ///< uncommitted tails dropped
  std::uint64_t installs = 0;            ///< snapshots installed
  std::uint64_t lease_reads = 0;         ///< batches of reads served without a round
  std::uint64_t snapshots = 0;           ///< snapshots taken of this node's own state
  latency_histogram commit_latency = {}; ///< of proposals, in all terms that this node led
  std::uint64_t snapshot_failures = 0;   ///< attempts in a row in which the state machine threw
  log_index keeps_after = {}; ///< neither the files nor the memory have an entry up to this one
};

} // namespace understudy
