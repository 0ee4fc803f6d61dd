// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the requests of `admin_options::offers` on the second port, and their OpenAPI document.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/openapi.hpp>
#include <understudy/detail/service/http/session_routes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/schema.hpp>
#include <understudy/detail/service/process/caller_gate.hpp>
#include <understudy/detail/service/process/json_calls.hpp>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// It never changes, so any thread may call it.
class offered_routes {
public:
  explicit offered_routes(std::vector<catalog_entry> offers) : offers_{std::move(offers)} {
    for (const auto& one : offers_)
      if (!one.is_retired)
        routes_.push_back(one.is == sort::stream ? stream_route_of(one) : route_of(one));
    const catalog_entry* const none = nullptr;
    if (std::ranges::contains(offers_, sort::command, &catalog_entry::is))
      routes_.insert(routes_.end(),
                     {http_sessions::opening_route(none), http_sessions::keeping_route(none),
                      http_sessions::closing_route(none)});
    if (offers_.empty())
      return;
    routes_.push_back({.method = "GET",
                       .path = "/openapi.json",
                       .help = "returns these routes as an OpenAPI document"});
    routes_.push_back(
        {.method = "GET", .path = "/", .help = "returns this list", .shape = {.gives = "text"}});
  }
  offered_routes(const offered_routes&) = delete;
  offered_routes& operator=(const offered_routes&) = delete;

  [[nodiscard]] bool empty() const { return offers_.empty(); }

  [[nodiscard]] bool is_query(const http_request& asked) const {
    const auto* found = asked.method == "POST" ? route_for(asked) : nullptr;
    return found && found->serve && found->serve->is == sort::query;
  }

  /// Returns the paths of all routes, with `{NAME}` for the name of an actor.
  [[nodiscard]] std::vector<std::string> paths() const {
    std::vector<std::string> all;
    for (const auto& one : routes_)
      all.push_back(one.path);
    return all;
  }

  /// Returns the item of `paths` that a request with any method matches; empty if there is none.
  [[nodiscard]] std::string_view path_of(const http_request& asked) const {
    const auto* found = route_for(asked);
    return found ? found->path : std::string_view{};
  }

  /// Returns true for the path of a command, a query, a message or a stream.
  [[nodiscard]] bool is_offer(const http_request& asked) const {
    const auto* found = route_for(asked);
    return found && found->serve;
  }

  /// Returns the methods of the routes with the path of a request.
  [[nodiscard]] std::string methods_of(const http_request& asked) const {
    const auto* found = route_for(asked);
    if (!found)
      return {};
    return found->method == "GET" ? "GET, HEAD" : found->method == "POST" ? "POST" : "PUT, DELETE";
  }

  /// Returns false, and keeps `reply`, if no route has the path. `gate` may be null.
  bool answer(json_calls& node, const http_request& asked, http_reply& reply,
              caller_gate* gate = nullptr) const {
    if (empty())
      return false;
    auto to = actor_in(asked);
    const auto message = std::ranges::find(offers_, to.request, &catalog_entry::name);
    const auto found
        = message == offers_.end() ? find_route(routes_, asked) : find_route(any_message_, asked);
    if (!found && found.error().status == 404)
      return false;
    if (!found)
      reply(found.error());
    else if (message != offers_.end() && message->is_retired)
      reply(error_answer("retired", "the message " + message->name + " is retired",
                         may_be_retry(asked)));
    else if (gate && message != offers_.end())
      call_if_admitted(node, *message, to.address, asked, std::move(reply), *gate);
    else if (message != offers_.end())
      node.call_actor(*message, std::move(to.address), asked, message->encode(asked.body),
                      call_parameters{asked}, std::move(reply));
    else if ((*found)->serve && (*found)->serve->is == sort::stream)
      stream(node, *(*found)->serve, asked, std::move(reply), gate);
    else if (gate && (*found)->serve)
      call_if_admitted(node, *(*found)->serve, {}, asked, std::move(reply), *gate);
    else if ((*found)->serve)
      node.call(*(*found)->serve, asked, std::move(reply));
    else if ((*found)->method != "GET")
      http_sessions::answer(node, asked, reply);
    else
      reply(asked.path == "/" ? list_of(routes_) : document());
    return true;
  }

private:
  using sort = catalog_entry::sort;
  using route = http_route<const catalog_entry*>;
  using json = openapi::json;

  static constexpr std::string_view actors = "/actors/";
  static constexpr const char* list_hint = "; also takes one topic, so repeat it: also=A&also=B";

  [[nodiscard]] static message_path actor_in(const http_request& asked) {
    return asked.path.starts_with(actors) ? message_path::in(asked.path.substr(actors.size()))
                                          : message_path{};
  }

  /// Returns the first route with the path of a request, or null.
  [[nodiscard]] const route* route_for(const http_request& asked) const {
    const auto to = actor_in(asked);
    for (const auto& one : routes_)
      if ((one.prefix ? asked.path.starts_with(one.path) : asked.path == one.path)
          || (one.serve && one.serve->name == to.request))
        return &one;
    return nullptr;
  }

  /// `address` is `KIND/NAME`, or empty for a command or a query of the state machine.
  static void call_if_admitted(json_calls& node, const catalog_entry& entry,
                               const std::string& address, const http_request& asked,
                               http_reply reply, caller_gate& gate) {
    auto made = entry.encode(asked.body);
    if (!made)
      return reply(error_answer(made.error(), may_be_retry(asked)));
    auto encoded = made->data;
    auto then = [&node, &entry, address = std::string{address}, &asked, body = std::move(*made)](
                    understudy::detail::admitted_caller caller, http_reply to) mutable {
      if (entry.needs_actor())
        node.call_actor(entry, std::move(address), asked, std::move(body), call_parameters{asked},
                        std::move(to), std::move(caller));
      else
        node.call(entry, asked, std::move(to));
    };
    gate.admit_call({.request = asked,
                     .offer = entry.alias(),
                     .name = address.substr(address.find('/') + 1),
                     .delay = entry.is == sort::message
                                  ? call_parameters{asked}.pause("delay", json_calls::delay_max)
                                  : interval{0},
                     .type = entry.type,
                     .encoded = std::move(encoded)},
                    std::move(then), std::move(reply));
  }

  /// The topics of one member share their numbers, so one cursor serves them.
  void stream(json_calls& node, const catalog_entry& entry, const http_request& asked,
              http_reply reply, caller_gate* gate) const {
    streamed_topics topics{{asked.path.substr(topics_path.size())}};
    std::vector<name_value> doubts; // a topic, and the hint for the case that it does not exist
    doubt_pattern(topics.names[0], doubts);
    http_request rest;
    for (const auto& [name, value] : asked.query) {
      if (gate && name == "access_token") // an `EventSource` cannot send a header
        continue;
      if (name != "also") {
        rest.query.emplace_back(name, value);
        continue;
      }
      topics.are_named = true;
      if (value.empty())
        continue;
      const auto* offer = offer_of(value);
      const auto label = "the topic '" + understudy::detail::cut_text(value, 80) + "' ";
      if (!offer)
        return reply(error_answer("no_such_route", formatted("{}is not offered{}", label,
                                                             is_list(value) ? list_hint : "")));
      if (offer->serve->member != entry.member)
        return reply(
            error_answer("invalid_option", label + "is in another member: open a second stream"));
      topics.names.push_back(value);
      doubt_pattern(value, doubts);
      if (is_list(value))
        doubts.emplace_back(value, list_hint);
    }
    if (const auto good = only_parameters(rest, {"after", "also", "lastEventId"}); !good)
      return reply(error_answer(good.error()));
    const std::set<std::string> distinct{topics.names.begin(), topics.names.end()};
    constexpr auto topics_max = understudy::detail::subscription_terms::topics_max;
    if (distinct.size() > topics_max) // the stream refuses that
      return node.stream(entry, std::move(topics), asked, std::move(reply));
    doubts.resize(std::min(doubts.size(), topics_max));
    const auto then = [&node, &entry, topics, doubts, &asked](http_reply to) {
      open(node, entry, topics, doubts, asked, std::move(to));
    };
    if (!gate)
      return then(std::move(reply));
    caller_gate::topic_list all;
    for (const auto& name : distinct)
      all.emplace_back(offer_of(name)->serve->name, name);
    gate->admit_stream(asked, all, then, reply);
  }

  /// Opens the stream, unless one of the doubtful topics does not exist.
  static void open(json_calls& node, const catalog_entry& entry, streamed_topics topics,
                   std::vector<name_value> doubts, const http_request& asked, http_reply reply) {
    if (doubts.empty())
      return node.stream(entry, std::move(topics), asked, std::move(reply));
    const auto doubt = doubts.back();
    doubts.pop_back();
    node.check_topic(entry.member, doubt.first, [=, &node, &entry](bool is_missing) {
      if (is_missing)
        return reply(
            error_answer("invalid_option",
                         formatted("the topic '{}' does not exist{}",
                                   understudy::detail::cut_text(doubt.first, 80), doubt.second)));
      open(node, entry, topics, doubts, asked, reply);
    });
  }

  [[nodiscard]] const route* offer_of(std::string_view topic) const {
    return route_for({.path = std::string{topics_path}.append(topic)});
  }

  void doubt_pattern(const std::string& topic, std::vector<name_value>& doubts) const {
    if (topic.ends_with('*')
        && std::ranges::contains(offers_, std::string{topics_path} + topic, &catalog_entry::name))
      doubts.emplace_back(topic,
                          "; a stream takes no pattern, so name each topic: A?also=B&also=C");
  }

  /// Returns true if a name has commas, and all parts between them are offered topics.
  [[nodiscard]] bool is_list(const std::string& topic) const {
    for (std::string_view rest = topic; !rest.empty();)
      if (!offer_of(cut_at(rest, ',')))
        return false;
    return topic.find(',') != std::string::npos;
  }

  [[nodiscard]] static route stream_route_of(const catalog_entry& entry) {
    const bool is_prefix = entry.name.ends_with('*');
    return {.method = "GET",
            .path = entry.name.substr(0, entry.name.size() - (is_prefix ? 1 : 0)),
            .prefix = is_prefix,
            .rest = is_prefix ? "NAME" : "",
            .serve = &entry,
            .parameters = "`after`, `also`",
            .help = "streams the events of the topic",
            .shape = {.gives = "events", .headers = {"Last-Event-ID"}}};
  }

  [[nodiscard]] static route route_of(const catalog_entry& entry) {
    route made{.method = "POST",
               .path = "/call/" + entry.name,
               .serve = &entry,
               .parameters = "`timeout`",
               .shape = {.returns = {"Understudy-Index"}}};
    if (entry.needs_actor())
      made.path
          = std::string{actors} + std::string{entry.name}.insert(entry.name.find('/'), "/{NAME}");
    if (entry.is == sort::command) {
      made.help = "applies the command; a session makes retries safe";
      made.shape.headers = {"Understudy-Session", "Understudy-Number", "Understudy-Answered-Below"};
    } else if (entry.is == sort::query) {
      made.help = "runs the query";
      made.parameters += ", `consistency`, `max_age`, `at_least`";
      made.shape.returns.emplace_back("Understudy-Age");
    } else {
      made.help = "sends the message; `Idempotency-Key` makes retries safe; with `delay`, it waits "
                  "only until the message is accepted";
      made.shape.headers = {"Idempotency-Key"};
      made.parameters += ", `delay`";
      made.shape.statuses = {200, 202};
    }
    if (entry.answer) {
      made.help = "runs the query; with `wait`, until its `ETag` differs from `If-None-Match`";
      made.parameters += ", `wait`";
      made.shape.statuses = {200, 304};
      made.shape.headers = {"If-None-Match"};
      made.shape.returns.emplace_back("ETag");
    }
    return made;
  }

  [[nodiscard]] http_answer document() const {
    auto all = json::parse(
        openapi_answer("understudy service", routes_, {http_sessions::opened_type()}).body);
    schema_maker schemas;
    for (const auto& one : routes_)
      if (one.serve && one.serve->is != sort::stream)
        add_types(all["paths"][one.path]["post"], *one.serve, schemas);
    all["components"]["schemas"].update(schemas.components);
    return {.body = dump(all)};
  }

  static void add_types(json& operation, const catalog_entry& entry, schema_maker& schemas) {
    json response{{"type", "object"}, {"properties", json::object()}};
    if (entry.reply) {
      schemas.add_property(response, "reply", *entry.reply);
      response["properties"]["reply_bytes"] = openapi::schema_of("base64");
    }
    operation["operationId"] = entry.name;
    operation["requestBody"]["content"]["application/json"]["schema"]
        = schemas.schema_of(*entry.fields);
    operation["responses"]["200"]["content"]["application/json"]["schema"] = std::move(response);
    if (entry.needs_actor())
      operation["parameters"].push_back({{"name", "NAME"},
                                         {"in", "path"},
                                         {"required", true},
                                         {"schema", openapi::schema_of("string")}});
  }

  const std::vector<catalog_entry> offers_;
  std::vector<route> routes_;
  const std::vector<route> any_message_{{"POST", std::string{actors}, true}};
};

} // namespace understudy::web::detail
