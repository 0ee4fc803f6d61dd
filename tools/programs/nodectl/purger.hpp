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
    for (std::size_t i = 0; i < members.size(); ++i) {
      auto rest = drop_replies(members[i], "0", answers[i])["rest"].text;
      while (rest != "0")
        rest = drop_replies(members[i], rest, "0")["rest"].text;
    }
    await_members(number_in(purge(std::to_string(through))));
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
                         const std::string& answers) {
    return service_.ask(
        {.method = "POST",
         .path = "/admin/drop-replies",
         .query = {{"member", member}, {"from", from}, {"answers_through", answers}},
         .is_repeatable = true});
  }

  /// Returns the index of the purge.
  json_tree purge(const std::string& through) {
    return service_.ask({.method = "POST",
                         .path = "/admin/purge",
                         .query = {{"through", through}},
                         .is_repeatable = true})["index"];
  }

  void await_members(std::uint64_t index) {
    const auto is_done
        = [&](const json_tree& one) { return number_in(one["report"]["keeps_after"]) >= index; };
    const auto members = await_reports(told_, service_, is_done);
    std::string left;
    for (const auto& one : members) {
      const auto name = member_name(one);
      const auto problem = one["report"]["problem"].text;
      if (is_done(one))
        out_ << printable(name) << " has purged its data up to entry " << index << '\n';
      else if (one["replies"].text != "true")
        left += name + " cannot be reached; ";
      else
        left += name + " has not finished" + (problem.empty() ? "" : " (" + problem + ')') + "; ";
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
