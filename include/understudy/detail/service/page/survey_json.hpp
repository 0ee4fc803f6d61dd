// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes a survey as JSON for the page. Ids are strings, because they do not fit into a double.

#include <understudy/core/setting_table.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace understudy::ui {

using json = nlohmann::ordered_json;

/// Returns JSON on one line. Replaces invalid UTF-8, which a name may contain.
[[nodiscard]] inline std::string as_line(const json& what) {
  return what.dump(-1, ' ', true, json::error_handler_t::replace); // ASCII suits all readers
}

/// Returns `ready`, or the member's problem. Only the admin page shows its private part.
[[nodiscard]] inline std::string health_of(const member_status& m, const cluster_survey& all,
                                           bool admin) {
  if (m.status != standing::present)
    return m.status == standing::evicted ? "evicted" : "leaving";
  if (const auto found = all.reports.find(m.id); found != all.reports.end())
    return found->second.problem.empty() ? "ready"
           : admin                       ? found->second.problem
                                         : found->second.public_problem;
  return m.stopping ? "stopped" : "no reply";
}

/// Prefers a member's own report, because this node may still know a former leader.
[[nodiscard]] inline role role_of(const member_status& m, const cluster_survey& all) {
  const auto found = all.reports.find(m.id);
  if (found != all.reports.end() && found->second.term >= all.own.term)
    return found->second.role;
  return m.role;
}

[[nodiscard]] inline json member_json(const member_status& m, const cluster_survey& all,
                                      bool admin) {
  const bool replies = all.reports.contains(m.id);
  const auto report = replies ? all.reports.at(m.id) : member_report{};
  const auto health = health_of(m, all, admin);
  auto commit = report.applied;
  for (const auto& other : all.reports)
    commit = std::max(commit, other.second.commit);
  return {{"id", std::to_string(m.id.value)},
          {"name", name_among(all.own.members, m.id)},
          {"role", to_string(role_of(m, all))},
          {"votes", std::ranges::contains(all.own.voters, m.id)},
          {"rank", m.rank},
          {"zone", m.zone},
          {"pinned", m.pinned},
          {"machine_version", m.machine_version},
          {"replies", replies},
          {"health", health},
          {"why_not_voter", replies ? report.why_not_voter : health},
          {"lag", replies ? commit - report.applied : 0},
          {"page", admin ? report.pages.admin : report.pages.open},
          {"requests", report.requests},
          {"commits", report.commits},
          {"commit_seconds", report.commit_seconds}};
}

/// Returns the newest decisions of all members, newest first.
[[nodiscard]] inline std::vector<reported_decision> decisions_of(const cluster_survey& all) {
  constexpr std::size_t shown_max = 12;
  std::vector<reported_decision> lines;
  for (const auto& [id, report] : all.reports) {
    for (const auto& one : report.remarks)
      lines.push_back({{}, "remark: " + one});
    lines.insert(lines.end(), report.decisions.begin(), report.decisions.end());
  }
  std::ranges::stable_sort(lines, {}, &reported_decision::age);
  const auto repeats = [](const auto& a, const auto& b) { return a.text == b.text; };
  lines.erase(std::unique(lines.begin(), lines.end(), repeats), lines.end());
  lines.resize(std::min(lines.size(), shown_max));
  return lines;
}

/// `begun` is the time at which the survey began.
[[nodiscard]] inline std::string survey_json(const cluster_survey& all, bool admin,
                                             std::chrono::system_clock::time_point begun) {
  using seconds = std::chrono::duration<double>;
  const seconds time = begun.time_since_epoch();
  const auto& own = all.own;
  json state{{"time", time.count()},
             {"id", std::to_string(own.id.value)},
             {"name", name_among(own.members, own.id, own.name)},
             {"term", own.term.value},
             {"machine_version", own.machine_version},
             {"admin", admin},
             {"members", json::array()},
             {"decisions", json::array()},
             {"usage", json::array()}};
  for (const auto& one : own.measures.usage)
    state["usage"].push_back({{"member", one.member},
                              {"structure", one.structure},
                              {"resource", one.resource},
                              {"used", one.used}});
  if (own.zones)
    state["zones"] = {{"survives", own.zones->survives},
                      {"text", own.zones->text()},
                      {"leader", own.leader_zone}};
  for (const auto& row : setting_table)
    state["settings"][std::string{row.name}] = row.value_in(own.rules);
  for (const auto& m : own.members)
    state["members"].push_back(member_json(m, all, admin));
  for (const auto& d : decisions_of(all))
    state["decisions"].push_back({{"time", seconds{time - d.age}.count()}, {"text", d.text}});
  return as_line(state);
}

/// Returns the forecast of the leader with the highest term.
[[nodiscard]] inline expected<std::string> forecast_json(const cluster_survey& all) {
  const member_report* leader = nullptr;
  for (const auto& [id, report] : all.reports)
    if (report.forecast && (!leader || report.term > leader->term))
      leader = &report;
  if (!leader)
    return fail(errc::no_leader, "there is no forecast: the leader is missing");
  auto voters = json::array();
  for (const auto id : leader->forecast->voters)
    voters.push_back(std::to_string(id.value));
  return as_line({{"voters", voters}, {"majority", leader->forecast->majority}});
}

} // namespace understudy::ui
