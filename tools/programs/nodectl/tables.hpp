// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Formats the replies of nodes as human-readable tables and sentences.

#include <understudy/detail/base/core/versions/protocol_version.hpp>

#include <nlohmann/json.hpp>

#include "json_text.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <format>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace nodectl {

/// Aligns the columns of a table. Shows an empty cell as a dash, except in the last column.
[[nodiscard]] inline std::string table(const std::vector<std::vector<std::string>>& rows) {
  const auto letters
      = [](const std::string& text) { // bytes that continue a UTF-8 character take no column
          return static_cast<std::size_t>(
              std::ranges::count_if(text, [](char c) { return (c & '\xc0') != '\x80'; }));
        };
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max({widths[i], letters(row[i]), std::size_t{1}});
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const bool last = i + 1 == row.size();
      const auto& cell = row[i].empty() && !last ? std::string{"-"} : row[i];
      line += cell;
      if (!last)
        line.append(widths[i] - letters(cell) + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + '\n';
  }
  return text;
}

[[nodiscard]] inline std::vector<std::string> queue_columns() {
  return {"QUEUE", "READY", "DELAYED", "CLAIMED", "FAILED", "WAITERS", "OLDEST READY", "PAUSED"};
}

namespace detail {

[[nodiscard]] inline std::uint64_t number_in(const nlohmann::json& from, const char* name) {
  const auto found = part_in(from, name);
  return found.is_number_unsigned() || (found.is_number_integer() && found.get<std::int64_t>() >= 0)
             ? found.get<std::uint64_t>()
             : 0;
}

[[nodiscard]] inline bool is_true(const nlohmann::json& from, const char* name) {
  return part_in(from, name) == true;
}

/// Orders statuses by how current they are. A leader in the newest term is the most current.
[[nodiscard]] inline bool knows_less(const nlohmann::json& a, const nlohmann::json& b) {
  const auto rank = [](const nlohmann::json& s) {
    return std::tuple{!items_in(s, "members").empty(), number_in(s, "term"),
                      text_in(s, "role") == "leader", number_in(part_in(s, "log"), "commit")};
  };
  return rank(a) < rank(b);
}

/// `all` must not be empty.
[[nodiscard]] inline const nlohmann::json& most_current(const std::vector<nlohmann::json>& all) {
  return *std::ranges::max_element(all, knows_less);
}

inline void add_remark(std::string& to, const std::string& what) {
  if (to.find(what) == std::string::npos)
    to += (to.empty() ? "" : "; ") + what;
}

/// The state of one member, according to all nodes that replied to nodectl.
struct member_view {
  nlohmann::json member = {}; ///< its row in the most current status
  nlohmann::json own = {};    ///< its own status, or null
  nlohmann::json report = {}; ///< its report to another node, or null
  std::string missed_by = {}; ///< names of the nodes that have no contact with it
};

/// Returns true if the node with this status has no contact with a member in it. Without a survey,
/// only a leader knows that, and only of voters.
[[nodiscard]] inline bool misses(const nlohmann::json& status, const nlohmann::json& member) {
  if (const auto replies = part_in(member, "replies"); replies.is_boolean())
    return replies == false;
  return text_in(status, "role") == "leader" && text_in(member, "role") == "follower"
         && part_in(member, "in_contact") == false;
}

[[nodiscard]] inline member_view view_of(const nlohmann::json& member,
                                         const std::vector<nlohmann::json>& all) {
  member_view view;
  view.member = member;
  const auto id = text_in(member, "id");
  for (const auto& status : all) {
    if (text_in(status, "id") == id)
      view.own = status;
    for (const auto& row : items_in(status, "members")) {
      if (text_in(row, "id") != id)
        continue;
      if (misses(status, row))
        view.missed_by += (view.missed_by.empty() ? "" : ", ") + called(status);
      else if (row.contains("report"))
        view.report = row.at("report");
    }
  }
  return view;
}

[[nodiscard]] inline std::string remarks_on(const member_view& view) {
  const auto& [member, own, report, missed_by] = view;
  std::string text;
  if (own.is_null() && report.is_null())
    add_remark(text, missed_by.empty() ? "no report" : "no contact");
  else if (!missed_by.empty())
    add_remark(text, "no contact with " + missed_by);
  if (part_in(member, "present") == false)
    add_remark(text, "marked as leaving or evicted");
  const auto leaving = text_in(own, "leaving");
  if (const auto progress = text_in(part_in(own, "catch_up"), "detail"); !progress.empty())
    add_remark(text, "catching up: " + progress);
  add_remark(text, text_in(own.is_null() ? report : own, "why_not_voter"));
  if (is_true(member, "pinned"))
    add_remark(text, "pinned");
  if (is_true(own, "draining") || (!leaving.empty() && leaving != "none"))
    add_remark(text, "is stopping");
  else if (is_true(member, "stopping"))
    add_remark(text, "has announced a stop");
  const auto trouble = part_in(own, "trouble");
  if (trouble.is_object())
    add_remark(text, text_in(trouble, "error") + ": " + text_in(trouble, "detail"));
  add_remark(text, text_in(report, "problem"));
  return text;
}

/// Returns the lag that the member reports, or else the lag that the leader knows.
[[nodiscard]] inline std::string lag_of(const member_view& view, const nlohmann::json& best) {
  if (!view.own.is_null())
    return text_in(view.own, "lag");
  const auto match
      = view.report.is_null() ? number_in(view.member, "match") : number_in(view.report, "applied");
  const auto commit = number_in(part_in(best, "log"), "commit");
  if (match == 0)
    return {};
  return std::to_string(commit > match ? commit - match : 0);
}

/// Returns `10.0.0.1:7000` for the roster's `tcp:10.0.0.1:7000/5f...`.
[[nodiscard]] inline std::string place_of(const nlohmann::json& member) {
  const std::string_view tcp = "tcp:";
  const auto text = text_in(member, "address");
  return text.starts_with(tcp) ? text.substr(tcp.size(), text.find('/') - tcp.size()) : text;
}

[[nodiscard]] inline std::vector<std::string> texts_in(const nlohmann::json& from,
                                                       const char* key) {
  std::vector<std::string> all;
  for (const auto& item : items_in(from, key))
    all.push_back(text_in(nlohmann::json{{"text", item}}, "text"));
  return all;
}

/// Returns a line with the steps that remain of an update.
[[nodiscard]] inline std::string update_line(const nlohmann::json& status) {
  std::string steps;
  for (const auto& step : texts_in(status, "update_steps"))
    steps += (steps.empty() ? "" : ", ") + step;
  return steps.empty() ? steps : "to finish the update: " + steps + '\n';
}

/// Returns a line for each remark of the nodes that have replied or reported, with their names.
[[nodiscard]] inline std::string remark_lines(const std::vector<nlohmann::json>& all) {
  std::map<std::string, std::set<std::string>> names_by_text;
  for (const auto& status : all) {
    for (const auto& text : texts_in(status, "remarks"))
      names_by_text[text].insert(called(status));
    for (const auto& m : items_in(status, "members"))
      for (const auto& text : texts_in(part_in(m, "report"), "remarks"))
        names_by_text[text].insert(called(m));
  }
  std::string lines;
  for (const auto& [text, names] : names_by_text) {
    for (const auto& name : names)
      lines += name + (name == *names.rbegin() ? ": " : ", ");
    lines += text + '\n';
  }
  return lines;
}

/// Returns a line with the share of each member in the named actors, if any member has a share.
[[nodiscard]] inline std::string slots_line(const nlohmann::json& best,
                                            const std::vector<nlohmann::json>& all) {
  std::string shares;
  for (const auto& m : items_in(best, "members")) {
    const auto view = view_of(m, all);
    const auto& known = view.own.is_null() ? view.report : view.own;
    if (number_in(known, "slots") > 0)
      shares += (shares.empty() ? "" : ", ") + called(m) + ' ' + text_in(known, "slots");
  }
  return shares.empty() ? shares : "slots of named actors: " + shares + '\n';
}

/// Returns a line with the members whose data ends with their process, if there are any.
[[nodiscard]] inline std::string memory_line(const nlohmann::json& status) {
  std::string names;
  for (const auto& m : items_in(status, "members"))
    if (part_in(m, "durable") == false)
      names += (names.empty() ? "" : ", ") + called(m);
  return names.empty() ? names : "in memory only, without a directory: " + names + '\n';
}

/// Returns a line about the loss of a zone, if `reply` has one.
[[nodiscard]] inline std::string survival_line(const nlohmann::json& reply) {
  const auto zones = part_in(reply, "zones");
  if (!zones.is_object())
    return {};
  const auto remedy = text_in(zones, "remedy");
  return text_in(zones, "detail") + (remedy.empty() ? "" : ": ") + remedy + '\n';
}

/// Inserts the zones of `members` after their names, if any has a zone. Row 0 is the heading.
inline void add_zone_column(std::vector<std::vector<std::string>>& rows,
                            const std::vector<nlohmann::json>& members) {
  std::vector<std::string> column{"zone"};
  for (const auto& m : members)
    column.push_back(text_in(m, "zone"));
  if (std::all_of(column.begin() + 1, column.end(), [](const auto& z) { return z.empty(); }))
    return;
  column.resize(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i)
    rows[i].insert(rows[i].begin() + 1, column[i]);
}

[[nodiscard]] inline std::vector<std::string> row_of(const member_view& view,
                                                     const nlohmann::json& best) {
  const auto& [member, own, report, missed_by] = view;
  return {called(member),
          text_in(!own.is_null()      ? own
                  : !report.is_null() ? report
                                      : member,
                  "role"),
          text_in(member, "rank"),
          lag_of(view, best),
          text_in(own.is_null() ? member : own, "machine_version"),
          place_of(member),
          remarks_on(view)};
}

} // namespace detail

/// Returns the status of a cluster as a table.
///
/// Each node that replied describes itself. Other members are described by their reports to these
/// nodes, or else by the most current node. Nodes that are missing from the roster come last.
[[nodiscard]] inline std::string status_table(const std::vector<nlohmann::json>& all) {
  if (all.empty())
    return {};
  const auto& best = detail::most_current(all);
  std::vector<std::vector<std::string>> rows{
      {"name", "role", "rank", "lag", "version", "address", "remarks"}};
  std::vector<std::string> listed;
  std::string leader = "no node";
  for (const auto& m : items_in(best, "members")) {
    const auto id = text_in(m, "id");
    listed.push_back(id);
    rows.push_back(detail::row_of(detail::view_of(m, all), best));
    if (!id.empty() && id == text_in(best, "leader"))
      leader = called(m);
  }
  for (const auto& s : all)
    if (!std::ranges::contains(listed, text_in(s, "id")))
      rows.push_back(detail::row_of(detail::view_of(s, all), best));
  const bool has_one_version = detail::number_in(best, "service_version") > 0;
  const auto version = text_in(best, has_one_version ? "service_version" : "version_in_use");
  if (version != text_in(best, "version_in_use")) // the column has the version of `mailboxes`
    for (auto& row : rows)
      row.erase(row.begin() + 4);
  detail::add_zone_column(rows, items_in(best, "members"));
  std::string text
      = std::format("{}{} leads in term {}, {} vote, entry {} is committed", table(rows), leader,
                    text_in(best, "term"), items_in(best, "voters").size(),
                    text_in(part_in(best, "log"), "commit"));
  if (!version.empty())
    text += ", version " + version + " is used";
  text += '\n';
  text += detail::slots_line(best, all) + detail::memory_line(best) + detail::survival_line(best);
  if (const auto zone = text_in(best, "leader_zone"); !zone.empty())
    text += "the leader should be in " + zone + '\n';
  for (const auto& wish : detail::texts_in(best, "unmet_wishes"))
    text += wish + '\n';
  text += detail::remark_lines(all) + detail::update_line(best);
  if (detail::is_true(best, "changing"))
    text += "a change of the voters or the roster is in progress\n";
  if (const auto plan = text_in(best, "plan");
      !plan.empty() && !detail::is_true(best, "plan_settled"))
    text += "plan: " + plan + '\n';
  return text;
}

/// Returns the decisions of several nodes, sorted by time. Each line is `{"node": N, ...}`.
[[nodiscard]] inline std::string journal_table(std::vector<nlohmann::json> lines) {
  std::ranges::stable_sort(lines, {}, [](const auto& l) { return text_in(l, "when"); });
  std::vector<std::vector<std::string>> rows{{"when", "node", "term", "what", "reason"}};
  for (const auto& l : lines)
    rows.push_back({text_in(l, "when"), text_in(l, "node"), text_in(l, "term"), text_in(l, "what"),
                    text_in(l, "text")});
  return table(rows);
}

[[nodiscard]] inline std::string settings_table(const nlohmann::json& rules) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& item : rules.items())
    rows.push_back({item.key(), text_in(rules, item.key().c_str())});
  return table(rows);
}

namespace detail {

[[nodiscard]] inline std::string names_in(const nlohmann::json& from, const char* name) {
  std::string text;
  for (const auto& m : items_in(from, name))
    text += ' ' + called(m);
  return text;
}

} // namespace detail

[[nodiscard]] inline std::string plan_text(const nlohmann::json& forecast) {
  std::string text;
  for (const auto& step : items_in(forecast, "steps")) {
    const auto to = detail::names_in(step, "voters");
    text += text_in(step, "reason") + (to.empty() ? "" : " to" + to) + ": "
            + text_in(step, "detail") + '\n';
  }
  text += "voters:" + detail::names_in(forecast, "voters");
  text += detail::is_true(forecast, "majority") ? "\na majority of them replies"
                                                : "\ntoo few of them reply in time for a majority";
  text += detail::is_true(forecast, "complete") ? ", and every seat is filled\n"
                                                : ", and a seat stays empty\n";
  return text + detail::survival_line(forecast);
}

[[nodiscard]] inline std::string leave_text(const nlohmann::json& end) {
  if (detail::is_true(end, "kept_seat"))
    return called(end)
           + " has stopped and keeps its seat, because no other member could take over\n";
  if (detail::is_true(end, "last_member"))
    return called(end) + " has left and was the last member of its cluster\n";
  return called(end) + " has left\n";
}

[[nodiscard]] inline std::string safety_text(const nlohmann::json& verdict) {
  const auto name = called(part_in(verdict, "member"));
  const auto text = detail::is_true(verdict, "safe") ? name + " can be stopped\n"
                                                     : std::format("{} should not be stopped: {}\n",
                                                                   name, text_in(verdict, "why"));
  const auto zones = detail::survival_line(verdict);
  return zones.empty() ? text : std::format("{}without it, {}", text, zones);
}

/// Returns `pattern` as a line, with the value from `body` for each `{field}`. The value of a
/// member is its name.
[[nodiscard]] inline std::string sentence_text(std::string_view pattern,
                                               const nlohmann::json& body) {
  std::string text;
  for (auto end = pattern.find('}'); end != pattern.npos; end = pattern.find('}')) {
    const auto begin = pattern.find('{');
    const std::string field{pattern.substr(begin + 1, end - begin - 1)};
    const auto part = part_in(body, field.c_str());
    const auto value = part.is_object() ? called(part) : text_in(body, field.c_str());
    text += pattern.substr(0, begin);
    text += !value.empty()      ? value
            : field == "member" ? "the member"
            : field == "zone"   ? "any zone"
                                : "";
    pattern.remove_prefix(end + 1);
  }
  return text + std::string{pattern} + '\n';
}

} // namespace nodectl
