// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the voters that have shut down, and so keep their seats until `evict_after_ms`.
///
/// To its peers a shutdown looks like a crash. So the voter reports it to all members that may lead
/// next. That needs neither a leader nor an entry.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace understudy::detail {

/// Reports the shutdown of this node, if it has a seat to keep.
class own_shutdown {
public:
  void confirmed_by(member_id who) { informed_.insert(who); }

  /// Repeats the report. Returns true once all running receivers have confirmed it, or after
  /// `suspect_after`.
  bool report(const monitor_inputs& o, monitor_context& s, const silences& silent) {
    const auto& in = s.roster();
    const auto until = until_.value_or(s.now + o.suspect_after);
    until_ = until;
    if (!has_quick_seats(in) || !o.self.durable || !has_vote(in, s.self) || s.now >= until)
      return true;
    const bool is_due = s.now >= next_;
    if (is_due)
      next_ = s.now + o.suspect_after / 4;
    bool is_known = true;
    for (const auto& m : in.members) {
      if (m.id == s.self || informed_.contains(m.id) || !(in_line(m) || has_vote(in, m.id)))
        continue;
      if (is_due)
        s.out.send(m.id, shutdown_report{});
      is_known = is_known && (s.signs.has_ended(m.id) || silent.contains(m.id));
    }
    s.out.wake(next_);
    return is_known;
  }

private:
  std::set<member_id> informed_ = {};
  std::optional<instant> until_ = {};
  instant next_ = {}; ///< time of the next repetition
};

/// Keeps each report until its sender runs again.
class shutdowns {
public:
  /// Takes a report. Its sender may run for a further `suspect_after`, and the core shows it as in
  /// contact for as long again.
  void heard(member_id from, const monitor_inputs& o, const monitor_context& s) {
    if (find(s.roster(), from))
      known_[from] = {.down_at = s.now + 3 * o.suspect_after};
  }

  void pump(const monitor_inputs& o, const monitor_context& s, const silences& silent) {
    if (!std::exchange(has_begun_, true) && o.returning) // it has missed all earlier reports
      for (const auto id : s.roster().voters)
        known_.try_emplace(id, shutdown{s.now, s.now + restart_time});
    if (!s.view.leads)
      for (auto& [id, one] : known_)
        if (!s.view.leader || silent.contains(id))
          one.down_at = std::max(one.down_at, s.now);
    std::erase_if(known_, [&](const auto& one) {
      return s.now >= one.second.expires || !find(s.roster(), one.first)
             || ran_after(one.second.down_at, one.first, o, s);
    });
  }

  [[nodiscard]] bool contains(member_id who) const { return known_.contains(who); }

private:
  struct shutdown {
    instant down_at = {}; ///< only a later contact shows a restart
    instant expires = instant::max();
  };

  /// A follower has no contact with other followers. It relies on the leader, which would have
  /// reported their silence by now.
  [[nodiscard]] static bool ran_after(instant time, member_id who, const monitor_inputs& o,
                                      const monitor_context& s) {
    if (s.view.leads)
      return s.signs.had_contact(who, time);
    return s.view.leader_known > time + (who == s.view.leader ? 0 : 3) * o.suspect_after;
  }

  std::map<member_id, shutdown> known_ = {};
  bool has_begun_ = false;
};

} // namespace understudy::detail
