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
#include <understudy/membership/change_slot.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/seats.hpp>
#include <understudy/roster/succession.hpp>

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
  return (who->status == standing::evicted && !who->pinned) || seats(in).count == 0;
}

/// Asks the leader for the rank of this node, if it is a marked voter.
class rank_asker {
public:
  explicit rank_asker(std::shared_ptr<const monitor_options> options)
      : options_{std::move(options)} {}

  /// Asks the leader for as long as the committed configuration shows the mark.
  void pump(const core_view& view, instant now, outbox& out) {
    const auto& known = *view.committed.content;
    if (!view.leader || view.leads || !can_be_reinstated(known, options_->self.id)) {
      asked_ = {};
      return;
    }
    if (view.leader != asked_ || now >= next_) {
      asked_ = view.leader;
      next_ = now + options_->retry_max;
      out.send(view.leader, enter_request{.cluster = known.cluster,
                                          .newcomer = options_->self,
                                          .since = find(known, options_->self.id)->entered});
    }
    out.wake(next_);
  }

private:
  std::shared_ptr<const monitor_options> options_;
  member_id asked_ = {}; ///< the last leader that received the request
  instant next_ = {};
};

/// Restores ranks on the leader.
class reinstater {
public:
  explicit reinstater(std::shared_ptr<const monitor_options> options)
      : options_{std::move(options)} {}

  /// Records a marked voter's request for its rank.
  void asked(member_id from) {
    if (!detail::is_among(asked_, from))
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

  std::shared_ptr<const monitor_options> options_;
  change_slot slot_ = {};
  std::vector<member_id> asked_ = {}; ///< at most one entry for each voter
};

} // namespace understudy
