// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the routes of the admin port that show and change the data of any service.

#include <understudy/admin/admin_api.hpp>
#include <understudy/json/catalog.hpp>
#include <understudy/json/mail_json.hpp>
#include <understudy/service/admin_options.hpp>
#include <understudy/service/history_pages.hpp>
#include <understudy/service/json_calls.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Runs in the thread of the loop. `port_guard` keeps read tokens away from `admin_data_path`.
class data_routes {
public:
  data_routes(catalog all, json_calls& node, admin_service& admin, const machine_kind& kind,
              const admin_options& options)
      : all_{std::move(all)}, node_{node}, admin_{admin}, history_{all_, kind.name_of},
        options_{options} {}

  [[nodiscard]] std::vector<admin_api::route> routes() {
    const auto to = [this](void (data_routes::*serve)(const http_request&, const http_reply&)) {
      return [this, serve](admin_api&, const http_request& asked, const http_reply& reply) {
        (this->*serve)(asked, reply);
      };
    };
    const std::string data{admin_data_path};
    // clang-format off
    return {
      {"GET", "/admin/api", false, "", to(&data_routes::list), "",
       "returns the described commands, queries and messages"},
      {"POST", data + "call/", true, "REQUEST", to(&data_routes::call),
       "`consistency`, `max_age`, `at_least`, `timeout`",
       "sends a command or a query",
       {.takes = "object", .returns = {"Understudy-Index", "Understudy-Age"}}},
      {"POST", data + "actors/", true, "KIND/NAME/MESSAGE", to(&data_routes::tell),
       "`member`, `delay`, `wait`, `consistency`, `max_age`, `at_least`, `timeout`",
       "sends a message or a query to a named actor",
       {.takes = "object", .statuses = {200, 202, 304},
        .headers = {"Idempotency-Key", "If-None-Match"},
        .returns = {"ETag", "Understudy-Index", "Understudy-Age"}}},
      {"GET", data + "actors/", true, "KIND/NAME", to(&data_routes::show_actor),
       "`member`, `consistency`, `max_age`, `at_least`, `timeout`",
       "returns the state, the host, the timers and the waiting messages of a named actor"},
      {"GET", data + "aside", false, "", to(&data_routes::show_aside),
       "`member`, `after`, `consistency`, `max_age`, `at_least`, `timeout`",
       "returns a page of the messages that are set aside"},
      {"GET", data + "history", false, "", to(&data_routes::show_history),
       "`from`, `to`, `request`, `actor`, `all`, `timeout`",
       "returns a page of the commands since this node's newest snapshot"},
      {"GET", data + "topics/", true, "TOPIC", to(&data_routes::follow), "`member`, `after`",
       "streams the events of a topic", {.gives = "events", .headers = {"Last-Event-ID"}}},
      {"POST", "/admin/raise-kinds", false, "", to(&data_routes::raise_kinds),
       "`member`, `version`, `timeout`",
       "allows a version of the kinds that all hosts know", {.required = {"version"}}}};
    // clang-format on
  }

  /// Streams topics for a route of the application.
  void stream(std::uint16_t member, const streamed_topics& topics, const http_request& asked,
              const http_reply& reply) const {
    const auto found = std::ranges::find(all_.streams, member, &catalog_entry::member);
    if (found == all_.streams.end())
      return reply(
          error_answer("internal", "the member " + std::to_string(member) + " has no topics"));
    auto entry = *found;
    entry.is_offered = true;
    node_.stream(entry, topics, asked, reply);
  }

private:
  /// Returns the path after the first segment below `admin_data_path`.
  [[nodiscard]] static std::string rest_of(const http_request& asked) {
    return asked.path.substr(asked.path.find('/', admin_data_path.size()) + 1);
  }

  void list(const http_request&, const http_reply& reply) { reply({.body = all_.as_json()}); }

  void call(const http_request& asked, const http_reply& reply) {
    const auto entry = all_.find(rest_of(asked));
    if (entry && entry->needs_actor())
      return reply(error_answer("invalid_option",
                                entry->name + " needs the name of its actor: use nodectl send"));
    if (admits(entry, asked, reply))
      node_.call(*entry, asked, reply);
  }

  void tell(const http_request& asked, const http_reply& reply) {
    auto to = message_path::in(rest_of(asked));
    if (to.request.empty())
      return reply(error_answer("invalid_option", "the path must end with KIND/NAME/MESSAGE"));
    call_parameters parameters{asked};
    const auto member = parameters.text("member");
    if (const auto entry = all_.find(member ? *member + ':' + to.request : to.request);
        admits(entry, asked, reply))
      node_.call_actor(*entry, std::move(to.address), asked, parameters, reply);
  }

  /// Logs a change that may proceed. Otherwise it replies, and returns false.
  bool admits(const expected<catalog_entry>& entry, const http_request& asked,
              const http_reply& reply) const {
    const auto refuse = [&](const char* error, std::string why) {
      reply(error_answer(error, std::move(why), may_be_retry(asked)));
      return false;
    };
    if (!entry)
      return refuse("undecodable", entry.error().detail);
    if (!entry->for_operators)
      return refuse("invalid_option",
                    "only hosts and the holders of leases may send " + entry->name);
    if (entry->is == catalog_entry::sort::query)
      return true;
    if (options_.access.token_file.empty() && !options_.insecure)
      return refuse("forbidden", "a command can bypass the rules of the application, so the "
                                 "service needs --admin-token-file or --insecure");
    // Other bodies may have secrets, or data that must be erasable.
    if (entry->encode(asked.body))
      log(rest_of(asked), entry->structure == "mailboxes"
                              ? asked.body
                              : std::to_string(asked.body.size()) + " bytes");
    return true;
  }

  void show_actor(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("describe_name", "name", rest_of(asked), asked, reply);
  }

  void show_aside(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("list_aside", "after", value_of(asked, "after").value_or("0"), asked, reply);
  }

  void follow(const http_request& asked, const http_reply& reply) {
    const auto entry = only_parameters(asked, {"member", "after", "lastEventId"}).and_then([&] {
      return all_.find_topics(asked.parameter("member").value_or(""));
    });
    entry ? node_.stream(*entry, {{rest_of(asked)}}, asked, reply)
          : reply(error_answer(entry.error()));
  }

  void show_history(const http_request& asked, const http_reply& reply) {
    call_parameters parameters{asked};
    const history_filter filter{parameters};
    const auto limit = parameters.limit();
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error()));
    admin_.remains(limit, [this, filter, reply, now = admin_.status()](expected<remains> data) {
      auto read = [this, filter, now, data = std::move(data)] {
        auto page
            = data.and_then([&](const remains& kept) { return history_.read(kept, now, filter); });
        return page ? http_answer{.body = std::move(*page)} : error_answer(page.error());
      };
      admin_.read_files(std::move(read), reply);
    });
  }

  /// It bypasses no rule of the application, so it needs only the rights of `use-version`.
  void raise_kinds(const http_request& asked, const http_reply& reply) {
    const auto version = asked.parameter("version").value_or("");
    log("raise-kinds", version);
    ask_mailboxes("raise_version", "version", version, asked, reply);
  }

  /// Sends a request with one field. The other parameters are those of any call.
  void ask_mailboxes(const char* request, const char* field, const std::string& value,
                     http_request asked, const http_reply& reply) {
    const auto entry
        = all_.find_mailboxes(asked.parameter("member").value_or(""))
              .and_then([&](const catalog::named_member& boxes) {
                return all_.find(boxes.name + (boxes.name.empty() ? "" : ".") + request);
              });
    if (!entry)
      return reply(error_answer(entry.error()));
    std::erase_if(asked.query,
                  [&](const auto& one) { return one.first == "member" || one.first == field; });
    asked.body = '{' + bytes_field(field, value) + '}';
    node_.call(*entry, asked, [this, reply](const http_answer& got) {
      reply(got.status != 200 ? got : or_internal_error([&] {
        return http_answer{.body
                           = mail_json(all_, parse_json_tree(got.body).value()["reply"]) + '\n'};
      }));
    });
  }

  void log(const std::string& request, const std::string& fields) const {
    options_.log.line(level::warning, "operator_command",
                      {{"request", request}, {"fields", fields}});
  }

  const catalog all_;
  json_calls& node_;
  admin_service& admin_;
  history_pages history_;
  const admin_options& options_;
};

} // namespace understudy::web::detail
