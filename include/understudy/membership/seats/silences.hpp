// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the silence of members from one leader to the next.
///
/// A deployment can change the leader more often than `evict_after_ms`. If each leader counted from
/// zero, none would evict a member that is gone.

#include <understudy/core/messages.hpp>
#include <understudy/membership/leaving/replaced.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/membership/signs.hpp>
#include <understudy/roster/succession.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Returns true if a member's process has ended, or its next message is overdue; only on the
/// leader.
[[nodiscard]] inline bool is_silent(const monitor_options& o, const monitor_context& s,
                                    const member& who) {
  const auto last = s.signs.last(who.id);
  return who.id != s.self && !is_in_contact(s.view, who.id)
         && (s.now > overdue_at(o, s, who) || !s.signs.is_alive(who.id, last)
             || s.signs.silent_since(who.id) < last);
}

/// The silent members, as the newest leader has reported them.
class silences {
public:
  void heard(member_id from, silence_report& what, const core_view& view, instant now) {
    if (from != view.leader)
      return;
    known_ = std::move(what);
    known_at_ = now;
  }

  /// Lets a new leader continue the counts. Each member still gets the time for one contact.
  void hand_on(const monitor_options& o, const configuration& in, signs_of_life& to) const {
    const auto most = in.rules.evict_after() - o.presence_every - o.suspect_after;
    for (const auto& one : known_.members)
      to.inherit(one.who, std::clamp(one.length, interval{0}, std::max(most, interval{0})));
  }

  /// Sends the report on the leader. Other members forget a report that the leader has not
  /// repeated.
  void pump(const monitor_options& o, monitor_context s) {
    if (s.view.leads)
      report(o, s);
    else if (s.view.leader && s.view.leader_known > known_at_ + 3 * o.suspect_after)
      known_ = {};
  }

  [[nodiscard]] bool contains(member_id who) const {
    return std::ranges::find(known_.members, who, &member_silence::who) != known_.members.end();
  }

private:
  /// Only the voters and the listener that campaigns first can lead next.
  void report(const monitor_options& o, monitor_context& s) {
    if (s.now < known_at_ + o.suspect_after && term_ == s.view.term)
      return;
    const auto& in = s.roster();
    const bool had_news = !std::exchange(known_, {}).members.empty();
    known_at_ = s.now;
    term_ = s.view.term;
    for (const auto& m : in.members)
      if (is_silent(o, s, m) && !s.signs.was_relayed(m.id, s.now - in.rules.evict_after()))
        known_.members.push_back({m.id, s.now - s.signs.silent_since(m.id)});
    if (!had_news && known_.members.empty())
      return;
    auto receivers = in.voters;
    receivers.push_back(understudy_of(in, in, s.self));
    for (const auto id : receivers)
      if (id != s.self && !contains(id) && understudy::knows_protocol(in, id, stop_reports_since))
        s.out.send(id, known_);
  }

  silence_report known_ = {};
  instant known_at_ = {};
  term_number term_ = {}; ///< of the last report that this node made
};

} // namespace understudy::detail
