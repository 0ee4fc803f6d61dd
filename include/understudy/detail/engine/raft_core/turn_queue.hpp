// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides on the leader which voter writes a large snapshot next (snapshot_turn.hpp).

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/progress.hpp>

#include <algorithm>
#include <vector>

namespace understudy {

/// The voters that wait for their turn, in the order of their first requests.
class turn_queue {
public:
  /// `elected` counts as a grant, because a turn of the previous leader may still be running.
  explicit turn_queue(instant elected) : granted_at_{elected} {}

  /// Records that `who` waits, and returns true if it is its turn. The leader lets the voters pass
  /// that ask at about the same time, so that its successor needs no turn soon.
  bool ask(member_id who, const progress_list& peers, const core_state& state, instant now) {
    const auto grace = state.options.suspect_after;
    if (now - granted_at_ < grace && who == holder_)
      return true; // the first reply may be lost
    std::erase_if(waiting_, [&](const waiter& w) { return now - w.asked_at > grace; });
    auto own = std::ranges::find(waiting_, who, &waiter::id);
    if (own == waiting_.end())
      own = waiting_.insert(own, {who, who == state.self ? now + grace : now, now});
    own->asked_at = now;
    // The holder needs some time to report that it is busy.
    if (now - granted_at_ < grace || now < own->since || is_any_busy(peers, state, now)
        || std::ranges::min_element(waiting_, {}, &waiter::since) != own)
      return false;
    waiting_.erase(own);
    holder_ = who == state.self ? member_id{} : who;
    granted_at_ = now;
    return true;
  }

private:
  struct waiter {
    member_id id;
    instant since;
    instant asked_at;
  };

  /// Returns true if a voter reads or writes a snapshot, and has not exceeded its time.
  [[nodiscard]] static bool is_any_busy(const progress_list& peers, const core_state& state,
                                        instant now) {
    return std::ranges::any_of(peers, [&](const auto& one) {
      const auto& peer = one.second;
      return peer.busy_since && now - *peer.busy_since < state.options.snapshot_turn_limit
             && peer.in_contact(now, state.options.suspect_after)
             && has_vote(*state.newest().content, one.first);
    });
  }

  std::vector<waiter> waiting_;
  member_id holder_;
  instant granted_at_;
};

} // namespace understudy
