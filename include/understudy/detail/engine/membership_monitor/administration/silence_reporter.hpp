// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader report silent and ended members to the state machine, so that their named actors
/// move.
///
/// Each member of each release probes the leader twice in an election timeout, directly or through
/// a voter. A probe needs neither the disk nor the state machine. So a member that was in contact
/// at some moment is reported no sooner than an election timeout later, on which its host relies.

#include <understudy/detail/base/core/members/member_silent.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/administration/end_watch.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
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

  void pump(const monitor_inputs& o, monitor_context s, const end_watch& ends) {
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
    watch_risk(o, s, ends.risks_data(s));
  }

  /// The leader may be the only node that was connected to `who`, and it may have no host.
  static void report_end(member_id who, const monitor_inputs& o, monitor_context s,
                         const end_watch& ends) {
    if (!o.encode_silence || !s.view.leads)
      return;
    member_silent what{who, s.view.last.index, ends.risks_data(s, who), true};
    if (what.risks_data)
      what.reached = ends.reached_by(s, who);
    report(what, o, s);
  }

private:
  /// A late renewal of a host, or a lost command, can void a report.
  static constexpr int reports_max = 3;
  /// Number of reports on the end of a risk. The first can cross a report of that risk.
  static constexpr int reliefs_max = 2;
  static constexpr interval risk_pause = std::chrono::seconds{2};

  struct silence {
    instant since = {};
    int reports = 0;
    log_index through = {}; ///< the last entry in the middle of the present period; 0: before that
  };

  [[nodiscard]] static interval limit_of(const monitor_inputs& o) {
    return o.election_timeout + o.suspect_after * 3 / 2;
  }

  static void watch(member_id who, silence& known, const monitor_inputs& o, monitor_context& s,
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
    report({who, std::exchange(known.through, {}), ends.risks_data(s, who)}, o, s);
  }

  /// Repeats a risk to the data while it lasts, and then reports its end. The state machine forgets
  /// a risk that is not repeated. That ends a risk whose last report is lost, and that of a cluster
  /// which could never survive a death.
  void watch_risk(const monitor_inputs& o, monitor_context& s, bool risks_data) {
    const auto& in = s.roster();
    if (risks_data && (in.voters.size() < 2 || in.rules.max_voters < 3))
      return;
    if (risks_data && std::exchange(reliefs_left_, reliefs_max) < reliefs_max)
      risk_at_ = s.now + risk_pause;
    const bool is_due = s.now >= risk_at_ || (!risks_data && reliefs_left_ == reliefs_max);
    if (!is_due || reliefs_left_ == 0)
      return;
    reliefs_left_ -= risks_data ? 0 : 1;
    risk_at_ = s.now + (risks_data ? risk_pause : limit_of(o));
    report({{}, s.view.last.index, risks_data, true}, o, s);
  }

  static void report(const member_silent& what, const monitor_inputs& o, monitor_context& s) {
    const auto& in = *s.view.committed.content;
    for (auto& body : o.encode_silence(what, in.machine_version, in.protocol_version))
      s.out.tell(local_call{.body = command{.body = std::move(body)},
                            .deadline = s.now + limit_of(o),
                            .urgent = true,
                            .lane = call_lane::hosts});
  }

  std::map<member_id, silence> members_; ///< empty unless this node leads
  instant pumped_ = {};
  instant next_look_ = {};
  instant risk_at_ = {}; ///< the time of the next report without a member
  int reliefs_left_ = 0;
};

} // namespace understudy::detail
