// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the command of a log entry, and the messages and commands that it carries.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/named/mailboxes/command_part.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/mail_json.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// A command, a message, or the result of a handler.
struct logged_request {
  std::string name = {};        ///< as in the catalog
  std::string actor = {};       ///< KIND/NAME of the actor that it concerns, if any
  std::string sender = {};      ///< KIND/NAME of the actor that has sent it, if any
  bool actor_is_prefix = false; ///< it concerns all actors that begin with `actor`
  bool is_routine = false;      ///< it only keeps a host of named actors going
  /// Returns the JSON member `fields`, or `fields_bytes`. A filter often spares this work.
  std::function<std::string()> fields = {};
  /// The attempt whose result has it. 0: a command of `mailboxes` itself. None: neither.
  std::optional<std::uint64_t> turn = {};

  /// Returns true for the whole name, or for its part after the member or the kind.
  [[nodiscard]] bool is_called(const std::string& text) const {
    return name == text || name.substr(name.find_last_of("./:") + 1) == text;
  }

  /// Returns true if it concerns or comes from this actor. A final slash makes `who` a prefix.
  [[nodiscard]] bool involves(const std::string& who) const {
    const auto fits = [&](const std::string& one) {
      return who.ends_with('/') ? one.starts_with(who) : one == who;
    };
    return fits(actor) || fits(sender) || (actor_is_prefix && who.starts_with(actor));
  }
};

/// Takes encoded commands apart. The catalog must outlive the results.
class command_splitter {
public:
  using namer = std::string (*)(const bytes& command);

  /// `name_of` names the commands that `all` does not describe.
  command_splitter(const catalog& all, namer name_of) : all_{all}, name_of_{name_of} {}

  [[nodiscard]] std::vector<logged_request> split(const bytes& command) {
    add_command(command, {});
    return std::exchange(found_, {});
  }

private:
  using command_part = understudy::detail::command_part;
  using sort = command_part::sort;

  [[nodiscard]] static const catalog_entry* type_of(const bytes& request, std::uint16_t member,
                                                    const std::vector<catalog_entry>& among) {
    const auto parts = wire::split_request(request.view());
    const auto found = std::ranges::find_if(among, [&](const catalog_entry& one) {
      return parts && one.tag == parts->tag && one.member == member
             && one.is != catalog_entry::sort::query;
    });
    return found == among.end() ? nullptr : &*found;
  }

  [[nodiscard]] static std::string fields_of(const catalog_entry* type, const bytes& request) {
    if (const auto parts = wire::split_request(request.view()); parts && type)
      if (auto text = json_field("fields", *type->fields, parts->body, parts->version))
        return std::move(*text);
    return bytes_field("fields_bytes", to_base64(request.text()));
  }

  void add_command(const bytes& command, const std::string& sender) {
    const auto part = wire::split_address(command);
    const auto* type = type_of(part.body, part.member, all_.requests);
    logged_request whole{.name = type ? type->logged_as(type->alias()) : name_of_(command),
                         .sender = sender,
                         .is_routine
                         = type && type->structure == "mailboxes" && !type->for_operators,
                         .fields = std::bind_front(fields_of, type, part.body)};
    if (type && type->structure == "mailboxes")
      whole.turn = 0;
    const auto before = found_.size();
    if (type && type->open)
      for (const auto& one : type->open(part.body)) {
        auto next = found_.size();
        add_part(whole, one);
        for (; next < found_.size(); ++next)
          found_[next].turn = one.turn;
      }
    if (found_.size() == before)
      found_.push_back(std::move(whole));
  }

  /// A carried command cannot carry further commands, which bounds the recursion.
  void add_part(logged_request& whole, const command_part& one) {
    const auto* kind = all_.kind_of(one.actor);
    if (one.is == sort::message) {
      const auto* type = kind ? type_of(one.body, {}, kind->requests) : nullptr;
      found_.push_back({.name = type ? type->name : "message",
                        .actor = one.actor,
                        .sender = one.sender.empty() ? whole.sender : one.sender,
                        .fields = std::bind_front(fields_of, type, one.body)});
    } else if (one.is == sort::command) {
      if (whole.sender.empty() && !one.sender.empty())
        add_command(one.body, one.sender);
    } else if (one.is == sort::name || one.is == sort::prefix) {
      whole.actor = one.actor;
      whole.actor_is_prefix = one.is == sort::prefix;
    } else if (one.is == sort::replaced) {
      whole.actor = one.actor;
      whole.fields = std::bind_front(result_fields, kind, one);
    } else {
      found_.push_back({.name = "result",
                        .actor = one.actor,
                        .fields = std::bind_front(result_fields, kind, one)});
    }
  }

  [[nodiscard]] static std::string result_fields(const catalog::kind* kind,
                                                 const command_part& of) {
    std::string all;
    if (of.is == sort::refused || of.is == sort::failed)
      all = bytes_field(of.is == sort::refused ? "refused" : "failed", of.body.text());
    else if (of.is == sort::erased)
      all = "\"erased\":true";
    else if (of.is == sort::stored || of.is == sort::replaced)
      all = state_json(kind, of.body, of.version);
    if (of.entries > 0)
      add_to_list(all, formatted("\"entries\":{}", of.entries));
    return "\"fields\":{" + all + '}';
  }

  const catalog& all_;
  namer name_of_;
  std::vector<logged_request> found_;
};

} // namespace understudy::web::detail
