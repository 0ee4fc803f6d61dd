// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the successor for a leadership transfer (thesis §3.10).

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/raft/core_state.hpp>
#include <understudy/raft/replication.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/seats.hpp>

#include <utility>

namespace understudy {

/// Returns true if `id` votes, replies, and has disk space and a running state machine.
[[nodiscard]] inline bool can_succeed(member_id id, const replication& to, const core_state& state,
                                      instant now) {
  const auto* peer = to.find(id);
  return peer && !peer->unfit && has_vote(*state.newest().content, id)
         && peer->has_answered(now, state.options.suspect_after);
}

/// Returns the possible successor with the most entries. Marked or pinned voters come last.
[[nodiscard]] inline member_id best_successor(const replication& among, const core_state& state,
                                              instant now) {
  member_id best;
  std::pair<bool, log_index> most;
  for (const auto& [id, peer] : among.peers()) {
    if (!can_succeed(id, among, state, now))
      continue;
    const auto* who = find(*state.newest().content, id);
    const std::pair worth{who && in_line(*who), peer.match()};
    if (!best || worth > most) {
      best = id;
      most = worth;
    }
  }
  return best;
}

/// Returns the error for proposals to a leader whose state machine has stopped. `machine_stopped`
/// means that no other voter can lead either.
[[nodiscard]] inline failure why_halted(const replication& among, const core_state& state,
                                        instant now) {
  if (best_successor(among, state, now))
    return {errc::busy, "the leader's state machine has stopped; another voter is to lead",
            state.self};
  return {errc::machine_stopped, state.why_stopped, state.self};
}

} // namespace understudy
