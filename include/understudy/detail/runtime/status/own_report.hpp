// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the report that a node sends in a survey.

#include <understudy/core/member_report.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/membership_monitor/seats/sentences.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>

#include <string>
#include <utility>

namespace understudy {

namespace detail {

/// Returns the problem of a node without regard to the speed of its disk, or an empty text.
[[nodiscard]] inline std::string main_problem_of(const node_status& now) {
  const auto state = readiness_of(now);
  const auto progress = progress_of(now);
  if (now.ready && !now.serves())
    return now.draining ? "stopping" : understudy::detail::cut_text(now.application_problem, 500);
  if (now.disk_full && state != readiness::failed && !now.has_lost_files())
    return disk_remark(now);
  if (state == readiness::ready && progress.empty())
    return now.measures.core.snapshot_failures > 0
               ? understudy::detail::cut_text(now.obstacle.detail, 500)
               : understudy::detail::cut_text(now.token_problem, 500);
  if (state == readiness::failed)
    return understudy::detail::cut_text(now.trouble.detail, 500);
  if (state == readiness::stopping)
    return "stopping";
  if (now.obstacle.code != errc::none && !now.catch_up.is_active())
    return now.obstacle.detail;
  if (state != readiness::no_leader)
    return progress.empty() ? "catching up" : "catching up: " + progress;
  const std::string reason
      = now.leader ? "cannot reach the leader" : "knows no leader" + awaited_by(now);
  return now.catch_up.is_active() ? reason + "; " + progress : reason;
}

} // namespace detail

/// Returns the reason why a node is not ready, and its progress if it catches up. A full or slow
/// disk is a problem too. Returns an empty text if there is none.
[[nodiscard]] inline std::string problem_of(const node_status& now) {
  auto text = detail::main_problem_of(now);
  if (!now.disk_full && now.slow_sync_time.count() > 0)
    text += (text.empty() ? "" : "; ") + detail::disk_remark(now);
  return text;
}

[[nodiscard]] inline member_report own_report(const node_status& status, const monitor& seats,
                                              member_id without, instant now) {
  constexpr std::size_t decisions_max = 20;
  member_report report{.role = status.role,
                       .term = status.term,
                       .commit = status.commit,
                       .applied = status.applied,
                       .problem = problem_of(status),
                       .why_not_voter = status.why_not_voter,
                       .pages = status.pages,
                       .requests = status.measures.calls.asked,
                       .commits = status.measures.core.commit_latency.count(),
                       .commit_seconds = status.measures.core.commit_latency.sum_seconds};
  for (const auto& one : status.remarks)
    if (report.remarks.size() < decisions_max / 2 && one != report.problem)
      report.remarks.push_back(understudy::detail::cut_text(one, 500));
  report.public_problem = problem_of(detail::public_view(status));
  report.is_only_slow = !report.problem.empty() && detail::main_problem_of(status).empty();
  report.differs = !status.divergences.empty();
  report.has_stopped = status.measures.replica.failed_entry != log_index{};
  report.named_slots = status.named_slots;
  report.state = seats.compared_state();
  report.keeps_after = status.measures.core.keeps_after;
  const auto& lines = seats.journal().lines();
  for (auto i = lines.rbegin(); i != lines.rend() && report.decisions.size() < decisions_max; ++i)
    if (auto text = sentence_of(*i); !text.empty())
      report.decisions.push_back({now - i->when, std::move(text)});
  if (without)
    if (const auto then = seats.what_if({{without, fate::dies}}))
      report.forecast = {then->voters, then->majority};
  return report;
}

} // namespace understudy
