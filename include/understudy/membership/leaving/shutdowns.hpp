// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the voters that have shut down, and so keep their seats until `evict_after_ms`.
///
/// To its peers a shutdown looks like a crash. So the voter reports it to all members that may lead
/// next. That needs neither a leader nor an entry. A lost report only lets the seat pass.

#include <understudy/core/messages.hpp>
#include <understudy/membership/leaving/replaced.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/membership/seats/silences.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/seats.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace understudy::detail {

/// Reports the shutdown of this node, if it has a seat to keep.
inline void report_shutdown(monitor_context& s) {
  const auto& in = s.roster();
  if (in.protocol_version < quick_seats_since || !has_vote(in, s.self))
    return;
  for (const auto& m : in.members)
    if (m.id != s.self && (in_line(m) || has_vote(in, m.id)))
      s.out.send(m.id, shutdown_report{});
}

/// Keeps each report until its sender runs again.
class shutdowns {
public:
  /// Takes a report. The core shows its sender as in contact for a further `suspect_after`.
  void heard(member_id from, const monitor_options& o, const monitor_context& s) {
    if (find(s.roster(), from))
      known_[from] = {.down_at = s.now + 2 * o.suspect_after};
  }

  void pump(const monitor_options& o, const monitor_context& s, const silences& silent) {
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
  [[nodiscard]] static bool ran_after(instant time, member_id who, const monitor_options& o,
                                      const monitor_context& s) {
    if (s.view.leads)
      return s.signs.had_contact(who, time);
    return s.view.leader_known > time + (who == s.view.leader ? 0 : 3) * o.suspect_after;
  }

  std::map<member_id, shutdown> known_ = {};
  bool has_begun_ = false;
};

} // namespace understudy::detail
