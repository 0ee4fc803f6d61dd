// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes a survey as JSON for the page. Ids are strings, because they do not fit into a double.

#include <understudy/actors/status.hpp>
#include <understudy/core/member_name.hpp>
#include <understudy/core/setting_table.hpp>

#include <cereal/archives/json.hpp>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace understudy::ui {

/// Builds a JSON object on one line.
class json_writer {
public:
  /// Returns the object with the fields that `write(json_writer&)` adds.
  template <class Write> [[nodiscard]] static std::string text_of(Write write) {
    std::ostringstream text;
    {
      json_writer to{text}; // its destructor closes the object
      write(to);
    }
    auto line = std::move(text).str();
    std::erase(line, '\n');
    return line;
  }

  /// In an array, `name` is null.
  template <class T> void field(const char* name, const T& value) {
    archive_.setNextName(name);
    archive_(value);
  }
  void field(const char* name, member_id id) { field(name, std::to_string(id.value)); }

  template <class Write> void object(const char* name, Write write) {
    archive_.setNextName(name);
    archive_.startNode();
    write();
    archive_.finishNode();
  }

  template <class Items, class Write>
  void array(const char* name, const Items& items, Write write) {
    object(name, [&] {
      archive_.makeArray();
      std::ranges::for_each(items, write);
    });
  }

private:
  explicit json_writer(std::ostream& to)
      : archive_{to, cereal::JSONOutputArchive::Options::NoIndent()} {}

  cereal::JSONOutputArchive archive_;
};

/// Returns `ready`, or the member's problem.
[[nodiscard]] inline std::string health_of(const member_status& m, const cluster_survey& all) {
  if (m.status != standing::present)
    return m.status == standing::evicted ? "evicted" : "leaving";
  if (const auto found = all.reports.find(m.id); found != all.reports.end())
    return found->second.problem.empty() ? "ready" : found->second.problem;
  return all.can_report(m) ? "no reply" : "unknown: older release";
}

/// Prefers a member's own report, because this node may still know a former leader.
[[nodiscard]] inline role role_of(const member_status& m, const cluster_survey& all) {
  const auto found = all.reports.find(m.id);
  if (found != all.reports.end() && found->second.term >= all.own.term)
    return found->second.role;
  return m.role;
}

inline void write_member(json_writer& to, const member_status& m, const cluster_survey& all,
                         bool admin) {
  const bool replies = all.reports.contains(m.id);
  const auto report = replies ? all.reports.at(m.id) : member_report{};
  const auto health = health_of(m, all);
  to.field("id", m.id);
  to.field("name", name_among(all.own.members, m.id));
  to.field("role", std::string{to_string(role_of(m, all))});
  to.field("votes", std::ranges::count(all.own.voters, m.id) > 0);
  to.field("rank", m.rank);
  to.field("pinned", m.pinned);
  to.field("machine_version", m.machine_version);
  to.field("replies", replies);
  to.field("can_report", all.can_report(m));
  to.field("health", health);
  to.field("why_not_voter", replies ? report.why_not_voter : health);
  auto commit = report.applied;
  for (const auto& other : all.reports)
    commit = std::max(commit, other.second.commit);
  to.field("lag", replies ? commit - report.applied : 0);
  to.field("page", admin ? report.pages.admin : report.pages.open);
  to.field("requests", report.requests);
  to.field("commits", report.commits);
  to.field("commit_seconds", report.commit_seconds);
}

/// Returns the newest decisions of all members, newest first.
[[nodiscard]] inline std::vector<reported_decision> decisions_of(const cluster_survey& all) {
  constexpr std::size_t shown_max = 12;
  std::vector<reported_decision> lines;
  for (const auto& [id, report] : all.reports)
    lines.insert(lines.end(), report.decisions.begin(), report.decisions.end());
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
  return json_writer::text_of([&](json_writer& to) {
    to.field("time", time.count());
    to.field("id", own.id);
    to.field("name", name_among(own.members, own.id, own.name));
    to.field("term", own.term.value);
    to.field("machine_version", own.machine_version);
    to.field("admin", admin);
    to.object("settings", [&] {
      for (const auto& row : setting_table)
        to.field(std::string{row.name}.c_str(), row.value_in(own.rules));
    });
    to.array("members", own.members, [&](const member_status& m) {
      to.object(nullptr, [&] { write_member(to, m, all, admin); });
    });
    to.array("decisions", decisions_of(all), [&](const reported_decision& d) {
      to.object(nullptr, [&] {
        to.field("time", seconds{time - d.age}.count());
        to.field("text", d.text);
      });
    });
  });
}

/// Returns the forecast of the leader with the highest term.
[[nodiscard]] inline expected<std::string> forecast_json(const cluster_survey& all) {
  const member_report* leader = nullptr;
  for (const auto& [id, report] : all.reports)
    if (report.forecast && (!leader || report.term > leader->term))
      leader = &report;
  if (!leader)
    return fail(errc::no_leader,
                "there is no forecast: the leader is missing, or runs an older release");
  return json_writer::text_of([&](json_writer& to) {
    to.array("voters", leader->forecast->voters, [&](member_id id) { to.field(nullptr, id); });
    to.field("majority", leader->forecast->majority);
  });
}

} // namespace understudy::ui
