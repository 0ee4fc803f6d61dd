// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves the leadership to the zone that an operator has named. Elections ignore that zone.
///
/// The leader hands over once a voter of the zone has been able to lead for half of
/// `evict_after_ms`. So the leadership does not return to a node that has just handed it over to
/// stop or to write a snapshot. The voter may reach only the leader, and lose its election. So each
/// attempt doubles this node's wait, until the zone has kept the leadership.

#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/succession.hpp>
#include <understudy/roster/zone_failures.hpp>

#include <algorithm>
#include <optional>

namespace understudy {

/// Hands the leadership over to `configuration::leader_zone`. Its state outlasts a term.
class leader_zone_keeper {
public:
  void pump(monitor_context s) {
    const auto& in = s.roster();
    const auto unit = detail::zone_time_unit(in);
    const bool is_at_home = in.leader_zone.empty() || is_in_leader_zone(in, s.view.leader);
    if (is_at_home && s.now - tried_at_ >= unit)
      attempts_ = 0;
    if (is_at_home || !s.view.leads || !has_candidate(s))
      return candidate_since_.reset();
    candidate_since_ = candidate_since_.value_or(s.now);
    if (const auto due = *candidate_since_ + unit / 2 * (1 << attempts_); s.now < due)
      return s.out.wake(due);
    const auto to = best_successor(s.view, s.self);
    if (s.is_firm() && is_in_leader_zone(in, to) && is_warm(*detail::peer_of(s.view, to)))
      hand_over(to, s);
  }

private:
  static constexpr int doublings_max = 6;

  [[nodiscard]] static bool has_candidate(const monitor_context& s) {
    return std::ranges::any_of(s.view.peers, [&](const peer_progress& peer) {
      return is_in_leader_zone(s.roster(), peer.id) && can_lead(s.roster(), peer);
    });
  }

  [[nodiscard]] static bool is_warm(const peer_progress& peer) {
    return peer.caught_up && !peer.loading;
  }

  void hand_over(member_id to, monitor_context& s) {
    s.out.tell(transfer_leadership{to});
    s.note(decision::hand_back, to,
           "leadership goes to " + s.label(to) + ": the leader should be in "
               + zone_label(s.roster().leader_zone));
    attempts_ = std::min(attempts_ + 1, doublings_max);
    tried_at_ = s.now;
    candidate_since_.reset();
  }

  std::optional<instant> candidate_since_ = {}; ///< a voter of the zone could lead since then
  instant tried_at_ = {};                       ///< time of the last attempt
  int attempts_ = 0;
};

} // namespace understudy
