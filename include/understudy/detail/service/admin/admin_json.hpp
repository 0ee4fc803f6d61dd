// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts the bodies of the admin API to and from JSON.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/setting_table.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/admin/member_names.hpp>
#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/json_bodies.hpp>
#include <understudy/roster/settings.hpp>
#include <understudy/status/forecast.hpp>
#include <understudy/status/journal_line.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <variant>
#include <vector>

namespace understudy::web {

/// Returns the status with the result of a survey. Each member has `replies`.
/// A member that has replied also has its own `report`.
[[nodiscard]] inline nlohmann::ordered_json survey_as_json(const cluster_survey& all,
                                                           bool draining) {
  auto status = status_as_json(all.own, draining);
  for (std::size_t i = 0; i < all.own.members.size(); ++i) {
    auto& row = status["members"][i];
    const auto found = all.reports.find(all.own.members[i].id);
    row["replies"] = found != all.reports.end();
    if (found == all.reports.end())
      continue;
    const auto& report = found->second;
    row["report"] = {{"role", to_string(report.role)}, {"applied", report.applied.value},
                     {"problem", report.problem},      {"is_only_slow", report.is_only_slow},
                     {"differs", report.differs},      {"why_not_voter", report.why_not_voter}};
    if (report.has_stopped)
      row["report"]["has_stopped"] = true;
    if (!report.remarks.empty())
      row["report"]["remarks"] = report.remarks;
    if (report.named_slots > 0)
      row["report"]["slots"] = report.named_slots;
    if (report.state.index.value > 0) {
      row["report"]["compared_at"] = report.state.index.value;
      row["report"]["state_digest"] = std::to_string(report.state.sum);
    }
    if (report.keeps_after.value > 0)
      row["report"]["keeps_after"] = report.keeps_after.value;
  }
  return status;
}

/// Returns the journal as JSON, with times in UTC instead of this process's steady clock.
[[nodiscard]] inline nlohmann::ordered_json
journal_as_json(const std::vector<understudy::journal_line>& lines, const node_status& now) {
  const auto here = std::chrono::steady_clock::now();
  const auto there = std::chrono::system_clock::now();
  auto all = nlohmann::ordered_json::array();
  for (const auto& line : lines)
    all.push_back(
        {{"when", as_utc(there
                         - std::chrono::duration_cast<std::chrono::system_clock::duration>(
                             here - line.when))},
         {"term", line.term.value},
         {"base", line.base.value},
         {"what", to_string(line.what)},
         {"who", member_as_json(line.who, now)},
         {"text", with_names(line.text, now)}});
  return all;
}

[[nodiscard]] inline nlohmann::ordered_json forecast_as_json(const understudy::forecast& from,
                                                             const node_status& now) {
  const auto members = [&](const std::vector<member_id>& ids) {
    auto all = nlohmann::ordered_json::array();
    for (const auto id : ids)
      all.push_back(member_as_json(id, now));
    return all;
  };
  auto steps = nlohmann::ordered_json::array();
  for (const auto& step : from.steps)
    steps.push_back({{"reason", to_string(step.reason)},
                     {"voters", members(step.voters)},
                     {"detail", with_names(step.detail, now)}});
  nlohmann::ordered_json body{{"voters", members(from.voters)},
                              {"majority", from.majority},
                              {"complete", from.complete},
                              {"steps", std::move(steps)}};
  if (from.zones)
    body["zones"] = detail::as_json(from.zones);
  return body;
}

[[nodiscard]] inline nlohmann::ordered_json settings_as_json(const understudy::settings& from) {
  nlohmann::ordered_json all;
  for (const auto& row : understudy::setting_table)
    all[std::string{row.name}] = row.value_in(from);
  return all;
}

/// Returns the changes in `body`, such as `{"max_voters": 7}`. The leader validates them, because
/// this node's settings may be outdated.
[[nodiscard]] inline expected<std::vector<understudy::setting_value>>
read_settings(const std::string& body) {
  std::vector<std::string> known;
  for (const auto& row : understudy::setting_table)
    known.emplace_back(row.name);
  first_failure failure;
  auto fields = json_fields::read(body, failure, known);
  std::vector<understudy::setting_value> values;
  for (const auto& row : understudy::setting_table) {
    const auto read = [&]<class Value>(Value understudy::settings::*) {
      values.push_back({std::string{row.name}, fields.number<Value>(row.name)});
    };
    if (fields.has(row.name))
      std::visit(read, row.field);
  }
  return failure.status().transform([&] { return values; });
}

} // namespace understudy::web
