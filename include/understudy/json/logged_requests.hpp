// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the command of a log entry, and the messages and commands that it carries.

#include <understudy/core/bytes.hpp>
#include <understudy/json/catalog.hpp>
#include <understudy/json/logged_mail.hpp>
#include <understudy/json/mail_json.hpp>
#include <understudy/wire/members.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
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

  /// Returns an empty request if the bytes are unreadable.
  template <class Request> [[nodiscard]] static Request decoded(const bytes& request) {
    const auto parts = wire::split_request(request.view()).value_or(wire::request_parts{});
    return wire::decode<Request>(parts.body).value_or(Request{});
  }

  void add_command(const bytes& command, const std::string& sender) {
    const auto part = wire::split_address(command);
    const auto* type = type_of(part.body, part.member, all_.requests);
    logged_request whole{.name = type ? type->alias() : name_of_(command),
                         .sender = sender,
                         .fields = std::bind_front(fields_of, type, part.body)};
    const auto before = found_.size();
    if (type && type->structure == "mailboxes") {
      whole.is_routine = !type->for_operators;
      open_mail(whole, part.body);
    }
    if (found_.size() == before)
      found_.push_back(std::move(whole));
  }

  /// Adds the contents of a command of `mailboxes`, or names its actor.
  void open_mail(logged_request& whole, const bytes& body) {
    namespace mail = logged_mail;
    if (whole.is_called("letter")) {
      add_letter(decoded<mail::letter>(body), whole.sender);
    } else if (whole.is_called("send") || whole.is_called("send_keyed")) {
      const auto batch = whole.is_called("send") ? decoded<mail::send>(body)
                                                 : decoded<mail::send_keyed>(body).batch;
      for (const auto& one : batch.items)
        add_letter(one.what, whole.sender);
    } else if (whole.is_called("erase_names")) {
      const auto what = decoded<mail::erase_names>(body);
      whole.actor = what.kind + (what.kind.empty() ? "" : "/") + what.name;
      whole.actor_is_prefix = what.is_prefix;
    } else if (whole.is_called("finish")) {
      add_results<mail::result>(body);
    } else if (whole.is_called("finish_timed")) {
      add_results<mail::timed_result>(body);
    } else if (whole.is_called("finish_submitting") && whole.sender.empty()) {
      add_results<mail::submitting_result>(body);
    }
  }

  void add_letter(const logged_mail::letter& what, const std::string& sender) {
    const auto* kind = all_.kind_of(what.to);
    const auto* type = kind ? type_of(what.body.data, {}, kind->requests) : nullptr;
    found_.push_back({.name = type ? type->name : "message",
                      .actor = what.to,
                      .sender = sender,
                      .fields = std::bind_front(fields_of, type, what.body.data)});
  }

  template <class Result> void add_results(const bytes& body) {
    for (const auto& one : decoded<std::vector<Result>>(body))
      add_result(one);
  }

  void add_result(const logged_mail::submitting_result& r) {
    for (const auto& one : r.carried())
      add_command(one, r.timed.plain.actor);
    add_result(r.timed);
  }

  void add_result(const logged_mail::timed_result& r) {
    add_result(r.plain);
    for (const auto& one : r.timers)
      if (one.body)
        add_letter({r.plain.actor, *one.body}, r.plain.actor);
  }

  void add_result(const logged_mail::result& r) {
    found_.push_back({.name = "result",
                      .actor = r.actor,
                      .fields = std::bind_front(result_fields, all_.kind_of(r.actor), r)});
    for (const auto& one : r.letters)
      add_letter(one, r.actor);
  }

  [[nodiscard]] static std::string result_fields(const catalog::kind* kind,
                                                 const logged_mail::result& r) {
    using enum logged_mail::ending;
    std::string all;
    if (r.how != handled)
      all = bytes_field(r.how == refused ? "refused" : "failed", r.reply.text());
    else if (r.erases)
      all = "\"erased\":true";
    else if (r.state)
      all = state_json(kind, r.state->data);
    return "\"fields\":{" + all + '}';
  }

  const catalog& all_;
  namer name_of_;
  std::vector<logged_request> found_;
};

} // namespace understudy::web::detail
