// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Removes the entries before a purge from this node's files and memory.
///
/// Each node does that when it applies the purge, so a node that was down follows later. Its store
/// begins a new file, and a snapshot then covers all earlier files. The node also stops keeping
/// those entries for peers (retention.hpp), which would write them to their own disks.

#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <optional>

namespace understudy::detail {

class purging {
public:
  /// Takes the index of the newest applied purge.
  void follow(log_index at, core_state& state) {
    if (at <= state.purged_at)
      return;
    state.purged_at = at;
    state.durable.purge_begun();
    write_ = state.durable.covering();
  }

  /// Returns true while the purge waits for a snapshot.
  [[nodiscard]] bool needs_snapshot(const core_state& state) {
    if (write_ && state.durable.is_durable(*write_)) {
      write_.reset();
      covers_ = state.log.last().index; // the new file begins here or earlier
    }
    return state.covered() < covers_ && state.applied >= covers_;
  }

private:
  std::optional<generation> write_; ///< that begins the new file
  log_index covers_;
};

} // namespace understudy::detail
