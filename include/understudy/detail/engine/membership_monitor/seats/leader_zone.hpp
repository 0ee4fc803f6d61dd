// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves the leadership to the zone that an operator has named. Elections ignore that zone.
///
/// The leader hands over once a voter of the zone has been able to lead for half of
/// `evict_after_ms`. So the leadership does not return to a node that has just handed it over to
/// stop or to write a snapshot. The voter may reach only the leader, and lose its election. So each
/// attempt doubles this node's wait, until the zone has kept the leadership.
///
/// A leader that reaches a voter only through a relay hands over too, even out of the named zone.
/// Its successor is a voter with links to all other voters.

#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/survival.hpp>
#include <understudy/detail/cluster/roster/zone_failures.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/voter_links.hpp>

#include <algorithm>
#include <optional>
#include <string>

namespace understudy {

/// Hands the leadership over to the zone in which it should be. Its state outlasts a term.
class leader_zone_keeper {
public:
  /// While `must_stay` is true, the leader keeps its place.
  void pump(monitor_context s, const detail::voter_links& links, interval election_timeout,
            bool must_stay) {
    const auto& in = s.roster();
    const auto unit = detail::zone_time_unit(in);
    const auto cut_off = s.view.leads ? voter_behind_relay(s, election_timeout) : member_id{};
    const bool is_at_home = in.leader_zone.empty() || is_in_leader_zone(in, s.view.leader);
    if (is_at_home && !cut_off && s.now - tried_at_ >= unit)
      attempts_ = 0;
    if (!s.view.leads || (is_at_home && !cut_off))
      return candidate_since_.reset();
    auto choice = s.view;
    std::erase_if(choice.peers, [&](const peer_progress& p) {
      return links.lacks_link(p.id, s)
             || !(cut_off ? links.knows(p.id) : is_in_leader_zone(in, p.id));
    });
    const auto to = best_successor(choice, s.self);
    if (!to)
      return candidate_since_.reset();
    candidate_since_ = candidate_since_.value_or(s.now);
    const auto wait = (cut_off ? unit : unit / 2) * (1 << attempts_);
    if (const auto due = *candidate_since_ + wait; s.now < due)
      return s.out.wake(due);
    if (!must_stay && s.is_firm() && is_warm(*detail::peer_of(s.view, to)))
      hand_over(to,
                cut_off ? "this node has no link to " + s.label(cut_off)
                        : "the leader should be in " + zone_label(in.leader_zone),
                s);
  }

private:
  static constexpr int doublings_max = 6;

  /// Returns a voter that needs a relay, if the voters are spread to survive the loss of any zone.
  [[nodiscard]] static member_id voter_behind_relay(const monitor_context& s, interval timeout) {
    for (const auto id : s.roster().voters)
      if (needs_relay(id, timeout, s) && survive_any_zone(s.roster(), s.roster().voters))
        return id;
    return {};
  }

  [[nodiscard]] static bool is_warm(const peer_progress& peer) {
    return peer.caught_up && !peer.loading && peer.sync_time < detail::slow_sync;
  }

  void hand_over(member_id to, const std::string& why, monitor_context& s) {
    s.out.tell(transfer_leadership{to});
    s.note(decision::hand_back, to, formatted("leadership goes to {}: {}", s.label(to), why));
    attempts_ = std::min(attempts_ + 1, doublings_max);
    tried_at_ = s.now;
    candidate_since_.reset();
  }

  std::optional<instant> candidate_since_ = {}; ///< a voter of the zone could lead since then
  instant tried_at_ = {};                       ///< time of the last attempt
  int attempts_ = 0;
};

} // namespace understudy
