// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Begins, ends and lists the pauses of named actors.

#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include "data_client.hpp"
#include "data_text.hpp"
#include "options.hpp"

#include <algorithm>
#include <chrono>
#include <ostream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace nodectl {

/// The pause of the names on the command line. Each function throws `command_end` if it fails.
class actor_pause {
public:
  actor_pause(const options& told, data_client& service, bool is_for_erasure = false)
      : told_{told}, service_{service}, is_for_erasure_{is_for_erasure} {}

  void begin(const std::string& reason) { service_.ask(pause_request(reason)); }

  /// Returns once no host begins a handler of these names.
  void await_hosts() {
    const auto end = std::chrono::steady_clock::now() + as_duration(told_.timeout);
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds{50})) {
      std::string hosts;
      for (const auto now = list(); const auto& one : now["unaware"].items)
        hosts += (hosts.empty() ? "" : "; ") + one.text;
      if (hosts.empty())
        return;
      if (std::chrono::steady_clock::now() > end)
        service_.refuse(
            "the pause is in force, but these hosts have not confirmed it, and may still "
            "begin handlers: "
                + hosts,
            exit_code::unknown);
    }
  }

  /// Returns false if there is no such pause.
  bool end() {
    const auto what = service_.call_of(service_.mailboxes() + "resume_names", '{' + fields() + '}');
    return service_.ask(what)["reply"].text == "true";
  }

  /// Returns all pauses, and the hosts that have not seen them.
  [[nodiscard]] json_tree list() {
    return service_.reply_to(service_.mailboxes() + "list_pauses", "");
  }

  /// Returns true if another pause covers some of these names.
  [[nodiscard]] bool overlaps(const json_tree& other) const {
    const auto own = told_.data.address();
    const auto its = other.bytes_in("name");
    return own == its || (other["is_prefix"].text == "true" && own.starts_with(its))
           || (is_prefix() && its.starts_with(own));
  }

  [[nodiscard]] std::string scope() const { return scope_text(told_.data.address(), is_prefix()); }

  [[nodiscard]] json_tree as_json() const {
    return understudy::web::detail::parse_json_tree('{' + fields() + '}').value();
  }

private:
  [[nodiscard]] bool is_prefix() const { return !told_.data.name; }

  [[nodiscard]] std::string fields() const {
    return bytes_field("name", told_.data.address()) + ",\"is_prefix\":"
           + (is_prefix() ? "true" : "false") + (is_for_erasure_ ? ",\"is_for_erasure\":true" : "");
  }

  [[nodiscard]] request pause_request(const std::string& reason) {
    auto what = service_.call_of(service_.mailboxes() + "pause_names",
                                 '{' + fields() + ',' + bytes_field("reason", reason) + '}');
    what.is_repeatable = true;
    return what;
  }

  const options& told_;
  data_client& service_;
  bool is_for_erasure_;
};

/// Returns the pauses of all members if `status` reports any. A status is urgent, so this needs no
/// leader, and a failure only prints a line.
[[nodiscard]] inline std::vector<json_tree> pauses_in(const nlohmann::json& status, options told,
                                                      admin_client& nodes, std::ostream& err) {
  const auto count = part_in(status, "pause_count"); // release 0.11.0 has only a remark
  if (count.is_number() ? count == 0 : part_in(status, "remarks").empty())
    return {};
  told.keys.is_local = true;
  told.timeout = std::min(told.timeout, 2.0);
  std::ostringstream complaints;
  data_client service{told, nodes, complaints};
  std::vector<json_tree> all;
  try {
    const auto members = service.members_with("mailboxes");
    for (const auto& member : members)
      for (const auto page = service.reply_to(member + "list_pauses", "");
           const auto& one : page["items"].items) {
        all.push_back(one);
        if (members.size() > 1)
          all.back().items.push_back(
              {json_tree::kind::string, member.substr(0, member.find('.')), "member"});
      }
  } catch (const command_end& end) {
    err << (end.status == exit_code::no
                ? "nodectl: the names and reasons of the pauses need a full token\n"
                : "nodectl: cannot list the pauses\n" + complaints.str());
  }
  return all;
}

} // namespace nodectl
