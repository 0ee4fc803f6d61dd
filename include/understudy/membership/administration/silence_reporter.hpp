// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader report silent and ended members to the state machine, so that their named actors
/// move.
///
/// Each member of each release probes the leader twice in an election timeout, directly or through
/// a voter. A probe needs neither the disk nor the state machine. So a member that was in contact
/// at some moment is reported no sooner than an election timeout later, on which its host relies.

#include <understudy/core/member_silent.hpp>
#include <understudy/membership/administration/end_watch.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/roster/majority.hpp>
#include <understudy/roster/roster.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace understudy::detail {

class silence_reporter {
public:
  void probed(member_id who, instant now) {
    if (const auto found = members_.find(who); found != members_.end())
      found->second = {now};
  }

  void pump(const monitor_options& o, monitor_context s, const end_watch& ends) {
    if (!o.encode_silence || o.election_timeout == interval{0})
      return;
    const auto replies = [&](member_id id) { return id == s.self || is_in_contact(s.view, id); };
    const bool was_paused = s.now - std::exchange(pumped_, s.now) > o.suspect_after;
    if (!s.view.leads || was_paused || !quorum_of(s.roster(), replies))
      members_.clear(); // the fault may be this node's own
    if (!s.view.leads)
      return;
    s.out.wake(s.now + o.suspect_after / 2);
    if (s.now < next_look_)
      return;
    next_look_ = s.now + o.suspect_after / 8;
    std::erase_if(members_, [&](const auto& one) { return !find(s.roster(), one.first); });
    for (const auto& one : s.roster().members) {
      auto& known = members_.try_emplace(one.id, silence{s.now}).first->second;
      if (replies(one.id))
        known = {std::max(known.since, s.now - o.suspect_after)};
      watch(one.id, known, o, s, ends);
    }
  }

  /// The leader may be the only node that was connected to `who`, and it may have no host.
  static void report_end(member_id who, const monitor_options& o, monitor_context s,
                         const end_watch& ends) {
    if (o.encode_silence && s.view.leads)
      report({who, s.view.last.index, ends.risks_data(s.roster(), who), true}, o, s);
  }

private:
  /// A late renewal of a host, or a lost command, can void a report.
  static constexpr int reports_max = 3;

  struct silence {
    instant since = {};
    int reports = 0;
    log_index through = {}; ///< the last entry in the middle of the present period; 0: before that
  };

  [[nodiscard]] static interval limit_of(const monitor_options& o) {
    return o.election_timeout + o.suspect_after * 3 / 2;
  }

  static void watch(member_id who, silence& known, const monitor_options& o, monitor_context& s,
                    const end_watch& ends) {
    if (known.reports == reports_max)
      return;
    const auto limit = limit_of(o);
    const auto due = known.since + (known.reports + 1) * limit;
    if (known.through == log_index{} && s.now >= due - limit / 2)
      known.through = s.view.last.index;
    if (s.now < due)
      return s.out.wake(std::max(due, s.now + o.suspect_after / 8));
    ++known.reports;
    report({who, std::exchange(known.through, {}), ends.risks_data(s.roster(), who)}, o, s);
  }

  static void report(const member_silent& what, const monitor_options& o, monitor_context& s) {
    for (auto& body : o.encode_silence(what, s.view.committed.content->machine_version))
      s.out.tell(local_call{.body = command{.body = std::move(body)},
                            .deadline = s.now + limit_of(o),
                            .urgent = true,
                            .lane = call_lane::hosts});
  }

  std::map<member_id, silence> members_; ///< empty unless this node leads
  instant pumped_ = {};
  instant next_look_ = {};
};

} // namespace understudy::detail
