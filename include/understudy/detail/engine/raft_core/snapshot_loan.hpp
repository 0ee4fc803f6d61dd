// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Requests the snapshot of a voter while this node's state machine cannot write one.
///
/// The other nodes may continue without a limit, so only their snapshots can bound this node's log.
/// A voter sends its snapshot in reply to a pull from the beginning of the log. The request has the
/// number 0, and the puller passes such a reply on to the core.

#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/pull_intake.hpp>

#include <cstddef>
#include <utility>

namespace understudy::detail {

/// Has at most one open request. The next failed snapshot repeats a request that was lost.
class snapshot_loan {
public:
  /// Takes a failed snapshot. Turns to the next voter, unless a transfer has advanced.
  void retry(const core_state& state, const pull_intake& intake, outbox& out) {
    if (!state.newest().content)
      return;
    const auto& voters = state.newest().content->voters;
    if (!std::exchange(has_advanced_, false)) {
      lender_ = {};
      for (auto left = voters.size(); left > 0 && !lender_; --left)
        if (const auto next = voters[turn_++ % voters.size()]; next != state.self)
          lender_ = next;
    }
    ask(state, intake, out);
  }

  /// Takes a stored chunk, and requests the next one.
  void advance(const core_state& state, const pull_intake& intake, outbox& out) {
    const auto at = intake.partial().at.index;
    has_advanced_ = at > state.needs_snapshot_after() && at <= state.commit();
    if (has_advanced_)
      ask(state, intake, out);
  }

private:
  void ask(const core_state& state, const pull_intake& intake, outbox& out) const {
    if (lender_)
      out.send(lender_, pull_request{.cluster = state.newest().content->cluster,
                                     .resume = intake.partial(),
                                     .received = intake.incoming().received});
  }

  member_id lender_;
  std::size_t turn_ = 0;
  bool has_advanced_ = false; ///< a chunk has arrived since the last failed snapshot
};

} // namespace understudy::detail
