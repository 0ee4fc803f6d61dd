// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Removes deleted data from all nodes, for `nodectl purge`.
///
/// The purge is an entry of the log, so one address suffices. Each member reports when its files
/// begin after that entry.

#include "data_client.hpp"
#include "member_reports.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <optional>
#include <ostream>
#include <string>
#include <thread>
#include <vector>

namespace nodectl {

/// Each function throws `command_end` if it fails.
class purger {
public:
  purger(const options& told, data_client& service, std::ostream& out)
      : told_{told}, service_{service}, out_{out} {}

  void run() {
    const auto members = mailboxes();
    std::vector<std::string> answers;
    answers.reserve(members.size());
    for (const auto& one : members)
      answers.push_back(drop_replies(one, std::to_string(INT64_MAX), "0")["newest_answer"].text);
    const auto through = newest_index();
    std::this_thread::sleep_for(grace);
    std::uint64_t kept = 0;
    for (std::size_t i = 0; i < members.size(); ++i) {
      drop_replies(members[i], std::to_string(INT64_MAX), answers[i]);
      std::string rest = "0";
      do {
        const auto done = drop_replies(members[i], rest, "0", told_.data.caller);
        kept += number_in(done["kept"]);
        rest = done["rest"].text;
      } while (rest != "0");
    }
    if (told_.data.caller)
      out_ << "kept " << kept << " replies of other callers\n";
    const auto begun = std::chrono::steady_clock::now();
    // A member that needs a snapshot afterwards skips the purge, and keeps its `aside-N/`.
    static_cast<void>(await_reports(
        told_, service_,
        [&](const json_tree& one) {
          return number_in(one["report"]["applied"]) >= through
                 || one["report"]["has_stopped"].text == "true";
        },
        begun));
    const auto index = number_in(purge(std::to_string(through)));
    name_former_members();
    await_members(index, begun);
  }

private:
  /// Time in which open calls and watchers receive what the purge then deletes.
  static constexpr std::chrono::seconds grace{1};

  [[nodiscard]] json_tree status() { return service_.fetch(plain_request("status")); }

  /// Returns the highest index that any member has applied.
  [[nodiscard]] std::uint64_t newest_index() {
    const auto now = status();
    auto newest = number_in(now["log"]["commit"]);
    for (const auto& one : now["members"].items)
      newest = std::max(newest, number_in(one["report"]["applied"]));
    return newest;
  }

  /// Returns the names of the members with `mailboxes`. The whole state machine has an empty name.
  [[nodiscard]] std::vector<std::string> mailboxes() {
    std::vector<std::string> all;
    for (const auto& one : service_.requests())
      if (const auto& name = one["name"].text;
          one["structure"].text == "mailboxes" && name.ends_with("drop_replies"))
        all.push_back(name.substr(0, name.find('.') == name.npos ? 0 : name.find('.')));
    return all;
  }

  json_tree drop_replies(const std::string& member, const std::string& from,
                         const std::string& answers,
                         const std::optional<std::string>& caller = {}) {
    return service_.ask(
        {.method = "POST",
         .path = "/admin/drop-replies",
         .query = {{"member", member},
                   {"from", from},
                   {caller ? "caller" : "answers_through", caller.value_or(answers)}},
         .is_repeatable = true});
  }

  void name_former_members() {
    std::string names;
    for (const auto now = status(); const auto& one : now["former_members"].items)
      names += (names.empty() ? "" : ", ") + printable(one.text);
    if (!names.empty())
      out_ << "no purge reaches the directories of these former members: " << names << '\n';
  }

  /// Returns the index of the purge.
  json_tree purge(const std::string& through) {
    return service_.ask({.method = "POST",
                         .path = "/admin/purge",
                         .query = {{"through", through}},
                         .is_repeatable = true})["index"];
  }

  void await_members(std::uint64_t index, std::chrono::steady_clock::time_point begun) {
    const auto is_done
        = [&](const json_tree& one) { return number_in(one["report"]["keeps_after"]) >= index; };
    const auto members = await_reports(told_, service_, is_done, begun);
    std::string left;
    for (const auto& one : members) {
      const auto name = member_name(one);
      const auto problem = one["report"]["problem"].text;
      if (is_done(one))
        out_ << printable(name) << " has purged its data up to entry " << index << '\n';
      else if (one["replies"].text != "true")
        left += name + " cannot be reached; ";
      else
        left += std::format("{} has not finished{}; ", name,
                            problem.empty() ? "" : " (" + problem + ')');
    }
    if (!left.empty())
      service_.refuse("the purge is incomplete: " + left + "repeat it when all nodes are ready",
                      exit_code::unknown);
  }

  const options& told_;
  data_client& service_;
  std::ostream& out_;
};

} // namespace nodectl
