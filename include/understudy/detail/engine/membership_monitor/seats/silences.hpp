// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the silence of members from one leader to the next, and to the successors of voters.
///
/// A deployment can change the leader more often than `evict_after_ms`. If each leader counted from
/// zero, none would evict a member that is gone.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/signs.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Silence after which a voter loses its seat without a successor, in units of `evict_after_ms`.
/// The group then forgets a voter that might have returned, so this is longer than an eviction.
inline constexpr int surplus_patience = 3;

/// Returns true if a member's process has ended, or its next message is overdue; only on the
/// leader.
[[nodiscard]] inline bool is_silent(const monitor_inputs& o, const monitor_context& s,
                                    const member& who) {
  const auto last = s.signs.last(who.id);
  return who.id != s.self && !is_in_contact(s.view, who.id)
         && (s.now > overdue_at(o, s, who) || !s.signs.is_alive(who.id, last)
             || s.signs.silent_since(who.id) < last);
}

/// The silent members, as the newest leader has reported them.
class silences {
public:
  /// Takes a report of the leader.
  void heard(silence_report& what, instant now) {
    known_ = std::move(what);
    known_at_ = now;
  }

  /// Lets a new leader continue the counts.
  void hand_on(const configuration& in, signs_of_life& to) const {
    const auto most = surplus_patience * in.rules.evict_after();
    for (const auto& one : known_.members)
      to.inherit(one.who, std::clamp(one.length, interval{0}, most));
  }

  /// Sends the report on the leader. Other members forget a report that the leader has not
  /// repeated.
  void pump(const monitor_inputs& o, monitor_context s) {
    if (s.view.leads)
      report(o, s);
    else if (s.view.leader && s.view.leader_known > known_at_ + 3 * o.suspect_after)
      known_ = {};
  }

  [[nodiscard]] bool contains(member_id who) const {
    return std::ranges::contains(known_.members, who, &member_silence::who);
  }

  [[nodiscard]] std::vector<member_id> voters_of(const configuration& in) const {
    auto all = in.voters;
    std::erase_if(all, [&](member_id id) { return !contains(id); });
    return all;
  }

private:
  /// A newcomer gets a report before the reply to its admission, so that it is not ready too early.
  /// That report also has the voters that have not replied to a new leader yet.
  void report(const monitor_inputs& o, monitor_context& s) {
    const auto& in = s.roster();
    const auto newest = in.members.back().id;
    const bool has_newcomer
        = std::exchange(newest_member_, newest) != newest && term_ == s.view.term;
    if (s.now < known_at_ + o.suspect_after && term_ == s.view.term && !has_newcomer)
      return;
    const auto is_missed = [&](const member& m) {
      return is_silent(o, s, m)
             || (has_newcomer && m.id != s.self && has_vote(in, m.id)
                 && !s.signs.had_contact(m.id, instant{}));
    };
    const auto is_relayed = [&](const member& m) { // since its last direct contact
      return s.signs.was_relayed(m.id,
                                 std::max(s.now - in.rules.evict_after(), s.signs.last(m.id)));
    };
    const bool had_news = !std::exchange(known_, {}).members.empty();
    known_at_ = s.now;
    term_ = s.view.term;
    for (const auto& m : in.members)
      if (is_missed(m) && !is_relayed(m))
        known_.members.push_back({m.id, s.now - s.signs.unheard_since(m.id)});
    if (!had_news && known_.members.empty())
      return;
    // Only the voters and the listener that campaigns first can lead next.
    const auto first = understudy_of(in, in, s.self);
    const bool lacks_voter = !voters_of(in).empty();
    for (const auto& m : in.members)
      if ((std::ranges::contains(in.voters, m.id) || m.id == first || (lacks_voter && in_line(m)))
          && m.id != s.self && !contains(m.id))
        s.out.send(m.id, known_);
  }

  silence_report known_ = {};
  instant known_at_ = {};
  term_number term_ = {};        ///< of the last report that this node made
  member_id newest_member_ = {}; ///< at that report
};

} // namespace understudy::detail
