// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for this node's turn to write a large snapshot of a state machine without `freeze()`.
///
/// Such a state machine applies nothing while its snapshot is written. All voters reach the size
/// for a snapshot at about the same entry, and the leader's replica produces all replies. So the
/// followers write one after the other, as the leader allows. Then the leader hands over to one of
/// them, and asks for its turn as a follower.
///
/// Turns affect only the timing of snapshots, and never the safety of the log.

#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/leading.hpp>

#include <cstdint>
#include <optional>

namespace understudy {

/// Takes `core_state::turn` from `wanted` to `granted`.
class snapshot_turn {
public:
  void on(const turn_reply& m, core_state& state, instant now) {
    if (m.term != state.term() || state.turn != turn_step::wanted)
      return;
    answered_at_ = now;
    if (m.granted)
      state.turn = turn_step::granted;
  }

  /// `own` is this node's leadership, if it leads. Otherwise `leader` is its leader, if it has one.
  void settle(core_state& state, leading* own, member_id leader, instant now, outbox& out) {
    if (state.turn != turn_step::wanted)
      return since_.reset();
    if (!since_ || own)
      answered_at_ = now;
    since_ = since_.value_or(now);
    if (waits_in_vain(state, now) || (own && !own->make_way(state, now))) {
      state.turn = turn_step::granted;
    } else if (!own && leader && now >= next_request_) {
      next_request_ = now + state.options.heartbeat;
      out.send(leader, turn_request{state.term()});
    }
  }

private:
  /// Returns true if a turn would help no caller, or if it may never come. A leader of an older
  /// release does not reply.
  [[nodiscard]] bool waits_in_vain(const core_state& state, instant now) const {
    if (!state.is_voter() || state.votes_alone())
      return true;
    const auto voters = static_cast<std::int64_t>(state.newest().content->voters.size());
    return now - answered_at_ > 2 * state.options.election_timeout_max
           || now - *since_ > voters * state.options.snapshot_turn_limit;
  }

  std::optional<instant> since_; ///< start of the wait
  instant answered_at_ = {};     ///< time of the leader's last reply
  instant next_request_ = {};
};

} // namespace understudy
