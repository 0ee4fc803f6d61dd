// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Restores the rank of a marked voter that returns before a successor has its seat.
///
/// A marked voter keeps its vote until a successor has the seat. If it restarts or replies again
/// before that, it asks the leader for its rank. The leader removes a mark that the cluster set by
/// itself, and the member becomes the last in line. A mark that an operator or the member asked for
/// stays, unless no member is in line.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/entering/reminders.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Returns true if `id` has lost its rank in `in`, but still votes.
[[nodiscard]] inline bool is_marked_voter(const configuration& in, member_id id) {
  const auto* who = find(in, id);
  return who && who->status != standing::present && has_vote(in, id);
}

/// Returns true if the leader may remove the mark of `id`.
[[nodiscard]] inline bool can_be_reinstated(const configuration& in, member_id id) {
  if (!is_marked_voter(in, id))
    return false;
  const auto* who = find(in, id);
  return (who->status == standing::evicted && !who->pinned)
         || std::ranges::none_of(in.members, keeps_place);
}

/// Asks the leader for the rank of this node, while the committed configuration shows its mark.
inline void ask_for_rank(const monitor_inputs& options, monitor_context s, reminders& to_leader) {
  const auto& known = *s.view.committed.content;
  if (!can_be_reinstated(known, s.self))
    return to_leader.end(reminder::of_rank);
  to_leader.repeat(reminder::of_rank, options.retry_max,
                   enter_request{.cluster = known.cluster,
                                 .newcomer = options.self,
                                 .since = find(known, s.self)->entered},
                   s);
}

/// Restores ranks on the leader.
class reinstater {
public:
  explicit reinstater(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Records a marked voter's request for its rank.
  void asked(member_id from) {
    if (!std::ranges::contains(asked_, from))
      asked_.push_back(from);
  }

  /// Takes the core's result of a change.
  void taken(const change_taken& what, instant now) {
    slot_.taken(what, now + options_->seat_retry);
  }

  /// Restores one rank at a time. `leaves` is true if the leader itself is leaving.
  void pump(monitor_context s, bool leaves) {
    const auto& now = *s.view.newest.content;
    std::erase_if(asked_, [&](member_id id) { return !can_be_reinstated(now, id); });
    if (!s.is_firm() || !slot_.is_free(s.view, s.now, s.out))
      return;
    if (can_be_reinstated(now, s.self) && !s.view.unfit && !leaves)
      return reinstate(s.self, {}, s);
    for (const auto id : asked_)
      if (detail::is_caught_up(s.view, id))
        return reinstate(id, id, s);
  }

  [[nodiscard]] bool is_busy(const core_view& view) const { return slot_.is_open(view); }

private:
  /// Restores the rank of `id`. The core does so only while `ready` is caught up.
  void reinstate(member_id id, member_id ready, monitor_context& s) {
    s.out.tell(change_roster{
        .what = reinstate_member{id}, .id = slot_.begin(s.tickets), .if_ready = ready});
    s.note(decision::reinstatement, id,
           s.label(id) + " replies again, and is now the last in line");
  }

  std::shared_ptr<const monitor_inputs> options_;
  change_slot slot_ = {};
  std::vector<member_id> asked_ = {}; ///< at most one entry for each voter
};

} // namespace understudy
