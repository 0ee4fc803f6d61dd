// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the routes of the admin port that show and change the data of any service.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/admin/admin_api.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/mail_json.hpp>
#include <understudy/detail/service/json/state_reader.hpp>
#include <understudy/detail/service/json/structure_rules.hpp>
#include <understudy/detail/service/process/history_pages.hpp>
#include <understudy/detail/service/process/json_calls.hpp>
#include <understudy/service/admin_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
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
      {"GET", "/admin/kinds", false, "", to(&data_routes::count_kinds),
       "`member`, `consistency`, `max_age`, `at_least`, `timeout`",
       "counts the names, waiting messages, dead letters and pauses of each kind"},
      {"GET", "/admin/conversions", false, "", to(&data_routes::list_conversions),
       "`member`, `timeout`",
       "counts the states and messages that still need the previous struct of their kind"},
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
      {"PUT", data + "actors/", true, "KIND/NAME", to(&data_routes::set_state),
       "`member`, `if_digest`, `state_version`, `timeout`",
       "replaces the state of a named actor, and returns the old state",
       {.takes = "object", .gives = "OldState"}},
      {"GET", data + "entries/", true, "KIND/NAME", to(&data_routes::show_entries),
       "`member`, `from`, `consistency`, `max_age`, `at_least`, `timeout`",
       "returns the state of a named actor with a page of its entries; `rest` is the next `from`"},
      {"GET", data + "states", false, "", to(&data_routes::show_states),
       "`member`, `prefix`, `after`, `consistency`, `max_age`, `at_least`, `timeout`",
       "returns a page of the states of named actors; an empty page is the last",
       {.gives = "StatePage"}},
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
       "allows a version of the kinds that all hosts know", {.required = {"version"}}},
      {"POST", "/admin/drop-replies", false, "", to(&data_routes::drop_replies),
       "`member`, `from`, `answers_through`, `caller`, `timeout`",
       "deletes a batch of the stored replies of named actors, for `nodectl purge`"},
      {"POST", "/admin/purge", false, "", to(&data_routes::purge), "`through`, `timeout`",
       "deletes the stored replies of commands up to an index, and makes all nodes drop their logs",
       {.required = {"through"}}},
      {"POST", "/admin/compare", false, "", to(&data_routes::compare), "`timeout`",
       "makes all members compare their states at one entry, and returns its index"}};
    // clang-format on
  }

  [[nodiscard]] std::optional<std::uint16_t> first_mailboxes() const {
    return all_.mailboxes.empty() ? std::nullopt : std::optional{all_.mailboxes.front().number};
  }

  /// Streams topics for a route of the application.
  void stream(std::uint16_t member, const streamed_topics& topics, const http_request& asked,
              const http_reply& reply) const {
    const auto found = std::ranges::find(all_.streams, member, &catalog_entry::member);
    if (found == all_.streams.end())
      return reply(error_answer("internal", formatted("the member {} has no topics", member)));
    auto entry = *found;
    entry.is_offered = true;
    node_.stream(entry, topics, asked, reply);
  }

private:
  /// Returns the path after the first segment below `admin_data_path`.
  [[nodiscard]] static std::string rest_of(const http_request& asked) {
    return asked.path.substr(asked.path.find('/', admin_data_path.size()) + 1);
  }

  [[nodiscard]] static http_request without(std::string_view parameter, http_request asked) {
    std::erase_if(asked.query, [&](const name_value& one) { return one.first == parameter; });
    return asked;
  }

  void list(const http_request&, const http_reply& reply) { reply({.body = all_.as_json()}); }

  void call(const http_request& asked, const http_reply& reply) {
    const auto entry = all_.find(rest_of(asked));
    if (entry && entry->needs_actor())
      return reply(error_answer("invalid_option",
                                entry->name + " needs the name of its actor: use nodectl send"));
    if (!admits(entry, asked, reply))
      return;
    const auto own_name = std::string_view{entry->name}.substr(entry->name.find('.') + 1);
    if (entry->structure != "mailboxes"
        || !is_among(own_name, {"erase_aside", "erase_many", "erase_actors", "list_requests",
                                "list_delayed"}))
      return node_.call(*entry, asked, reply);
    node_.call(*entry, asked, [this, reply](http_answer got) {
      reply(got.status != 200 ? got : or_internal_error([&] {
        got.body = mail_json(all_, parse_json_tree(got.body).value()) + '\n';
        return got;
      }));
    });
  }

  void tell(const http_request& asked, const http_reply& reply) {
    auto to = message_path::in(rest_of(asked));
    if (to.request.empty())
      return reply(error_answer("invalid_option", "the path must end with KIND/NAME/MESSAGE"));
    call_parameters parameters{asked};
    const auto member = parameters.text("member");
    if (const auto entry = all_.find(member ? *member + ':' + to.request : to.request);
        admits(entry, asked, reply))
      node_.call_actor(*entry, std::move(to.address), asked, entry->encode(asked.body), parameters,
                       reply);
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
    if (entry->structure == "mailboxes" && entry->name.ends_with("set_state"))
      return refuse("invalid_option", "set_state accepts any bytes: use nodectl set-state");
    if (!entry->for_operators)
      return refuse("invalid_option",
                    "only hosts and the holders of leases may send " + entry->name);
    if (entry->is == catalog_entry::sort::query)
      return true;
    if (!allows_changes(asked, reply))
      return false;
    // Other bodies may have secrets, or data that must be erasable.
    if (!entry->encode(asked.body))
      return true;
    if (const auto request = entry->logged_as(rest_of(asked)); entry->structure != "mailboxes")
      log(request, formatted("{} bytes", asked.body.size()));
    else if (entry->name.ends_with("_many"))
      log_list(request, asked.body);
    else
      log(request, asked.body);
    return true;
  }

  /// Replies if it returns false.
  bool allows_changes(const http_request& asked, const http_reply& reply) const {
    const bool is_allowed = !options_.access.token_file.empty() || options_.insecure;
    if (!is_allowed)
      reply(error_answer("forbidden",
                         "a command can bypass the rules of the application, so the "
                         "service needs --admin-token-file or --insecure",
                         may_be_retry(asked)));
    return is_allowed;
  }

  void count_kinds(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("count_kinds", {}, asked, reply);
  }

  void list_conversions(const http_request& asked, const http_reply& reply) {
    std::string structs;
    for (const auto& one : all_.kinds)
      if (const auto since = one.types->struct_since; since > 0)
        add_to_list(structs, '{' + bytes_field("kind", one.name)
                                 + ",\"since\":" + std::to_string(since) + '}');
    ask_mailboxes("list_conversions", {}, asked, reply, "\"structs\":[" + structs + ']');
  }

  /// `member` is empty for the only `mailboxes`.
  [[nodiscard]] std::uint32_t kinds_version(const std::string& member) const {
    for (const auto& one : admin_.status().measures.usage)
      if (one.resource == "kinds_version"
          && (member.empty() || one.member.substr(one.member.rfind(':') + 1) == member))
        return static_cast<std::uint32_t>(one.used);
    return UINT32_MAX;
  }

  void show_actor(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("inspect_name", {{"name", rest_of(asked)}}, asked, reply);
  }

  void show_entries(const http_request& asked, const http_reply& reply) {
    const auto from = from_base64(asked.parameter("from").value_or(""));
    if (!from)
      return reply(error_answer("invalid_option", "from must be the `rest` of an earlier page"));
    ask_mailboxes("read_entries", {{"name", rest_of(asked)}}, without("from", asked), reply,
                  "\"ranges\":[{" + bytes_field("from", *from) + ",\"size\":4096}]");
  }

  void show_states(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("list_states",
                  {{"prefix", asked.parameter("prefix").value_or("")},
                   {"after", asked.parameter("after").value_or("")}},
                  asked, reply);
  }

  void set_state(const http_request& asked, const http_reply& reply) {
    if (!allows_changes(asked, reply))
      return;
    std::vector<name_value> fields{{"name", rest_of(asked)}};
    const auto digest = asked.parameter("if_digest");
    if (digest)
      fields.emplace_back("if_digest", *digest);
    const auto given = asked.parameter("state_version");
    const auto version = given ? parse_number<std::uint32_t>(*given)
                               : kinds_version(asked.parameter("member").value_or(""));
    if (!version)
      return reply(error_answer("invalid_option", "state_version must be a version of the kinds"));
    const auto state = read_state(all_, rest_of(asked), asked.body, digest == "0", *version);
    if (!state)
      return reply(error_answer(state.error(), may_be_retry(asked)));
    // The state may have secrets, or data that must be erasable.
    log("set-state", formatted("{}, {} bytes", rest_of(asked), asked.body.size()));
    const bool has_entries = !state->kept.empty()
                             || (!state->entries.empty() && admin_.status().protocol_version >= 13);
    ask_mailboxes(has_entries ? "set_entries" : "set_state", fields,
                  without("state_version", asked), reply, state->as_json(has_entries),
                  state->newest);
  }

  void show_aside(const http_request& asked, const http_reply& reply) {
    ask_mailboxes("list_aside", {{"after", value_of(asked, "after").value_or("0")}}, asked, reply);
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
    ask_outcomes(filter.from, [this, filter, limit, reply,
                               now = admin_.status()](const known_outcomes& outcomes) {
      admin_.remains(limit, [this, filter, reply, now, outcomes](expected<remains> data) {
        auto read = [this, filter, now, outcomes, data = std::move(data)] {
          auto page = data.and_then(
              [&](const remains& kept) { return history_.read(kept, now, filter, outcomes); });
          return page ? http_answer{.body = std::move(*page)} : error_answer(page.error());
        };
        admin_.read_files(std::move(read), reply);
      });
    });
  }

  /// Asks the members with `mailboxes` from `position` on. The timeout is short, because the
  /// history must also work while the state machine hangs.
  void ask_outcomes(log_index from, const std::function<void(const known_outcomes&)>& then,
                    known_outcomes found = {}, std::size_t position = 0) {
    if (position == all_.mailboxes.size())
      return then(found);
    const auto entry = request_of(all_.mailboxes[position], "list_void_results");
    if (!entry) // a type that derives from `mailboxes` can list other queries
      return ask_outcomes(from, then, std::move(found), position + 1);
    const http_request asked{.query = {{"consistency", "local"}, {"timeout", "1"}},
                             .body = "{\"after\":" + std::to_string(from.value - 1) + '}'};
    node_.call(*entry, asked, [this, from, then, found, position](const http_answer& got) {
      auto more = found;
      more.add(got);
      ask_outcomes(from, then, std::move(more), position + 1);
    });
  }

  /// It bypasses no rule of the application, so it needs only the rights of `use-version`.
  void raise_kinds(const http_request& asked, const http_reply& reply) {
    const auto version = asked.parameter("version").value_or("");
    log("raise-kinds", version);
    ask_mailboxes("raise_version", {{"version", version}}, asked, reply);
  }

  /// A dispute needs the log, so both steps of a purge wait for its end.
  [[nodiscard]] expected<void> check_no_dispute() const {
    if (understudy::detail::awaits_decision(admin_.status().verdict))
      return fail_publicly(errc::rejected, understudy::detail::dispute_text);
    return {};
  }

  void drop_replies(const http_request& asked, const http_reply& reply) {
    if (const auto good = check_no_dispute(); !good)
      return reply(error_answer(good.error()));
    const name_value from{"from", value_of(asked, "from").value_or("0")};
    if (const auto caller = asked.parameter("caller"))
      return ask_mailboxes("drop_replies_of", {from, {"caller", *caller}}, asked, reply);
    ask_mailboxes("drop_replies",
                  {from, {"answers_through", value_of(asked, "answers_through").value_or("0")}},
                  asked, reply);
  }

  void purge(const http_request& asked, const http_reply& reply) {
    call_parameters parameters{asked};
    const auto through = parse_number<std::uint64_t>(parameters.text("through").value_or(""));
    const auto limit = parameters.limit();
    if (!through)
      parameters.refuse("the parameter through must be an index of the log");
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error()));
    if (const auto good = check_no_dispute(); !good)
      return reply(error_answer(good.error()));
    log("purge", std::to_string(*through));
    append("purge", understudy::detail::purge_history{{*through}}, limit, reply);
  }

  void compare(const http_request& asked, const http_reply& reply) {
    call_parameters parameters{asked};
    const auto limit = parameters.limit();
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error()));
    append("compare", understudy::detail::compare_states{}, limit, reply);
  }

  void append(const std::string& name, const request_body& what, interval limit,
              const http_reply& reply) {
    node_.send(what, limit, [name, reply](const expected<understudy::reply>& got) {
      if (got)
        reply({.body = dump({{"done", name}, {"index", got->index.value}})});
      else
        reply(error_answer(got.error()));
    });
  }

  [[nodiscard]] expected<catalog_entry> request_of(const catalog::named_member& boxes,
                                                   const char* name) const {
    return all_.find(boxes.name + (boxes.name.empty() ? "" : ".") + name);
  }

  /// Sends a request with the fields in `texts` and `json`. The other parameters are those of any
  /// call.
  void ask_mailboxes(const char* request, const std::vector<name_value>& texts, http_request asked,
                     const http_reply& reply, std::string json = {},
                     const std::string& newest_field = {}) {
    const auto entry = all_.find_mailboxes(asked.parameter("member").value_or(""))
                           .and_then([&](const auto& boxes) { return request_of(boxes, request); });
    if (!entry)
      return reply(error_answer(entry.error()));
    std::erase_if(asked.query, [&](const name_value& one) {
      return one.first == "member" || std::ranges::contains(texts, one.first, &name_value::first);
    });
    for (const auto& [name, text] : texts)
      add_to_list(json, bytes_field(name, text));
    asked.body = '{' + json + '}';
    // The reply to `set_state` has no name.
    const auto* kind = texts.empty() ? nullptr : all_.kind_of(texts.front().second);
    node_.call(
        *entry, asked,
        [this, reply, kind](const http_answer& got) {
          reply(got.status != 200 ? got : or_internal_error([&] {
            return http_answer{
                .body = mail_json(all_, parse_json_tree(got.body).value()["reply"], kind) + '\n'};
          }));
        },
        newest_field);
  }

  void log(const std::string& request, const std::string& fields) const {
    options_.log.line(level::warning, "operator_command",
                      {{"request", request}, {"fields", fields}});
  }

  /// Continues after a comma in further lines, because the log would cut off most ids.
  void log_list(const std::string& request, std::string_view fields) const {
    while (!fields.empty()) {
      const auto comma = fields.find(',', log_value_bytes_max - 100);
      const auto size = std::min(comma, fields.size() - 1) + 1;
      log(request, std::string{fields.substr(0, size)});
      fields.remove_prefix(size);
    }
  }

  const catalog all_;
  json_calls& node_;
  admin_service& admin_;
  history_pages history_;
  const admin_options& options_;
};

} // namespace understudy::web::detail
