// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the described requests of a service to its admin ports.

#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/service/json/json_tree.hpp>

#include "admin_client.hpp"
#include "exit_code.hpp"
#include "node_asker.hpp"
#include "options.hpp"

#include <algorithm>
#include <format>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nodectl {

using understudy::web::bytes_field;
using understudy::web::detail::json_tree;

/// The exception that ends a command, after its complaint is printed.
struct command_end {
  exit_code status;
};

/// Each function throws `command_end` if it fails.
class data_client {
public:
  data_client(const options& told, admin_client& nodes, std::ostream& err)
      : told_{told}, err_{err}, asker_{nodes, err} {}

  [[noreturn]] void refuse(const std::string& why, exit_code status = exit_code::no) const {
    err_ << "nodectl: " << printable(why) << '\n';
    throw command_end{status};
  }

  [[nodiscard]] const std::vector<json_tree>& requests() {
    if (!api_)
      api_ = fetch({"GET", "/admin/api"});
    return (*api_)["requests"].items;
  }

  /// Returns null if the service lists no such request.
  [[nodiscard]] json_tree entry(const std::string& name) {
    for (const auto& one : requests())
      if (one["name"].text == name || one["alias"].text == name)
        return one;
    return {};
  }

  /// Returns the beginning of the requests of each member with this structure, such as `mails.`.
  [[nodiscard]] std::vector<std::string> members_with(const std::string& structure) {
    std::vector<std::string> found;
    for (const auto& one : requests()) {
      const auto prefix = member_in(one["name"].text);
      if (one["structure"].text == structure && !std::ranges::contains(found, prefix)
          && (told_.data.member.empty() || prefix == told_.data.member + '.'))
        found.push_back(prefix);
    }
    if (found.empty())
      refuse(std::format("the service has no {}{}", structure,
                         told_.data.member.empty() ? "" : " in the member " + told_.data.member));
    return found;
  }

  [[nodiscard]] std::string mailboxes() { return only_member_with("mailboxes"); }

  [[nodiscard]] std::string only_member_with(const std::string& structure) {
    const auto all = members_with(structure);
    if (all.size() > 1)
      refuse("several members have " + structure + "; choose one with --member");
    return all.front();
  }

  [[nodiscard]] static std::string member_in(const std::string& request) {
    return request.substr(0, request.find('.') + 1);
  }

  /// Sends a command or a query, and returns the whole response.
  json_tree call(const std::string& name, std::string body) {
    return ask(call_of(name, std::move(body)));
  }

  [[nodiscard]] request call_of(const std::string& name, std::string body) {
    return request{.method = "POST",
                   .path = "/admin/data/call/",
                   .body = std::move(body),
                   .is_repeatable = entry(name)["sort"].text == "query"}
        .about(name);
  }

  /// Returns the reply of a request with these fields.
  json_tree reply_to(const std::string& name, const std::string& fields) {
    return call(name, '{' + fields + '}')["reply"];
  }

  /// Sends a request to a route of named actors.
  json_tree ask_mailboxes(request what) {
    what.query.push_back({"member", told_.data.member});
    return ask(std::move(what));
  }

  /// Passes each new response to a query of a kind to `use`, until that returns false.
  void follow(request what, const std::function<bool(const json_tree&)>& use) {
    what.query.push_back({"member", told_.data.member});
    what.query.emplace_back("wait", nlohmann::json(told_.timeout).dump());
    what = with_options(std::move(what));
    for (auto got = send(what); got.status == 304 || use(parse(got)); got = send(what))
      what.headers = {{"If-None-Match", got.tag}};
  }

  json_tree ask(request what) { return fetch(with_options(std::move(what))); }

  /// Runs a query at the node itself, because a leader of an older release may not have it.
  json_tree ask_locally(request what) {
    if (!told_.keys.is_local)
      what.query.emplace_back("consistency", "local");
    return ask(std::move(what));
  }

  json_tree ask_at(const std::string& address, request what) {
    return parse(send({address}, with_options(std::move(what))));
  }

  /// Sends a request to a route without the parameter `timeout`.
  json_tree fetch(const request& what) { return parse(send(what)); }

private:
  [[nodiscard]] request with_options(request what) const {
    what.query.emplace_back("timeout", nlohmann::json(told_.timeout).dump());
    if (told_.keys.is_local)
      what.query.emplace_back("consistency", "local");
    return what;
  }

  reply send(const request& what) { return send(told_.addresses, what); }

  reply send(const std::vector<std::string>& places, const request& what,
             bool (*expects)(const reply&) = nullptr) {
    auto got = asker_.ask(places, what, expects);
    if (!got)
      throw command_end{got.error()};
    return std::move(*got);
  }

  [[nodiscard]] json_tree parse(const reply& got) const {
    auto tree = understudy::web::detail::parse_json_tree(got.bytes);
    if (!tree)
      refuse("cannot read the response: " + tree.error().detail, exit_code::unknown);
    return std::move(*tree);
  }

  const options& told_;
  std::ostream& err_;
  node_asker asker_;
  std::optional<json_tree> api_;
};

} // namespace nodectl
