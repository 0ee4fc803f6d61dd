// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the requests of `admin_table` over HTTP, and validates their parameters.

#include <understudy/core/errors.hpp>
#include <understudy/detail/service/admin/admin_call.hpp>
#include <understudy/detail/service/admin/admin_service.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/detail/service/admin/admin_types.hpp>
#include <understudy/detail/service/admin/member_names.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/openapi.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

/// Handles the requests of operators. It runs in the thread of its service, and never blocks.
class admin_api {
public:
  using route = http_route<std::function<void(admin_api&, const http_request&, const http_reply&)>>;

  /// It also serves and lists the routes in `more`.
  explicit admin_api(admin_service& of, const std::vector<route>& more = {})
      : service_{of}, routes_{make_routes(more)} {}

  /// Executes any request. `port_guard` checks its token and origin first. This object must exist
  /// until it has called `to`. An error has its whole text, unless the request
  /// `hides_private_text`.
  void answer(const http_request& asked, const http_reply& to) {
    const http_reply reply = [to, hides = asked.hides_private_text](http_answer got) {
      to(hides ? std::move(got) : detail::revealed(std::move(got)));
    };
    const auto found = find_route(routes_, asked);
    found ? (*found)->serve(*this, asked, reply) : reply(found.error());
  }

  /// Returns the routes as the table in docs/reference/admin.md.
  [[nodiscard]] static std::string routes_as_markdown() { return as_markdown(make_routes({})); }

private:
  template <class T> using or_refusal = std::expected<T, http_answer>;

  [[nodiscard]] static std::vector<route> make_routes(const std::vector<route>& more) {
    std::vector<route> all;
    for (const auto& row : admin_table())
      all.push_back(route_of(row));
    all.insert(all.end(), more.begin(), more.end());
    all.push_back({"GET", "/openapi.json", false, "", &admin_api::describe_routes, "",
                   "returns these routes as an OpenAPI document"});
    all.push_back({"GET",
                   "/",
                   false,
                   "",
                   &admin_api::list_routes,
                   "",
                   "returns this list",
                   {.gives = "text"}});
    return all;
  }

  [[nodiscard]] static route route_of(const admin_request& row) {
    route made{.method = row.method, .path = row.path(), .help = row.help};
    made.serve = [&row](admin_api& api, const http_request& asked, const http_reply& reply) {
      api.serve(row, asked, reply);
    };
    made.shape.takes = row.takes_settings ? "Settings" : "";
    made.shape.gives = row.gives;
    for (const auto& parameter : row.parameters)
      if (parameter.is_required())
        made.shape.required.emplace_back(parameter.name);
    for (const auto& name : parameter_names(row))
      made.parameters += (made.parameters.empty() ? "`" : ", `") + name + '`';
    return made;
  }

  void list_routes(const http_request&, const http_reply& reply) { reply(list_of(routes_)); }

  void describe_routes(const http_request&, const http_reply& reply) {
    reply(openapi_answer("understudy admin API", routes_, admin_types()));
  }

  void serve(const admin_request& row, const http_request& asked, const http_reply& reply) {
    const auto limit = check_names(row, asked).and_then([&] { return limit_of(asked); });
    if (!limit)
      return reply(refusal(limit.error()));
    auto now = service_.status();
    auto arguments = arguments_of(row, asked, now);
    if (!arguments)
      return reply(arguments.error());
    const auto respond = [this, reply](expected<http_answer> served) {
      reply(served ? std::move(*served) : refusal(served.error()));
    };
    row.serve({row, service_, asked, std::move(now), *limit, std::move(*arguments), respond});
  }

  [[nodiscard]] static std::vector<std::string> parameter_names(const admin_request& row) {
    std::vector<std::string> names;
    for (const auto& parameter : row.parameters)
      names.emplace_back(parameter.name);
    if (row.takes_timeout)
      names.emplace_back("timeout");
    return names;
  }

  /// Fails if a parameter is unknown, or is repeated although its kind has one value.
  [[nodiscard]] static expected<void> check_names(const admin_request& row,
                                                  const http_request& asked) {
    http_request single{.query = asked.query};
    for (const auto& parameter : row.parameters)
      if (parameter.kind == parameter_kind::members)
        std::erase_if(single.query, [&](const name_value& p) { return p.first == parameter.name; });
    return only_parameters(single, parameter_names(row));
  }

  /// Parses the query. A required parameter that is missing fails like an empty parameter.
  [[nodiscard]] static or_refusal<std::vector<admin_argument>>
  arguments_of(const admin_request& row, const http_request& asked, const node_status& now) {
    auto query = asked.query;
    for (const auto& parameter : row.parameters)
      if (parameter.is_required() && !asked.parameter(parameter.name))
        query.emplace_back(parameter.name, "");
    std::vector<admin_argument> all;
    for (const auto& [name, text] : query) {
      const auto parameter = std::ranges::find(row.parameters, name, &admin_parameter::name);
      if (parameter == row.parameters.end())
        continue; // `timeout`
      const auto argument = parse(*parameter, text, now);
      if (!argument)
        return std::unexpected{argument.error()};
      all.push_back(*argument);
    }
    return all;
  }

  [[nodiscard]] static or_refusal<admin_argument>
  parse(const admin_parameter& parameter, const std::string& text, const node_status& now) {
    const std::string name = parameter.name;
    const auto invalid = [](const std::string& why) {
      return std::unexpected{error_answer("invalid_option", why)};
    };
    if (parameter.kind == parameter_kind::text)
      return admin_argument{.name = parameter.name, .text = text};
    if (parameter.kind == parameter_kind::flag) {
      const auto flag = flag_of(name, text);
      if (!flag)
        return invalid(flag.error().detail);
      return admin_argument{.name = parameter.name, .flag = *flag};
    }
    if (parameter.kind == parameter_kind::number) {
      const auto number = positive_number_of(name, text);
      if (!number)
        return invalid(number.error().detail);
      return admin_argument{.name = parameter.name, .number = *number};
    }
    if (text.empty() && parameter.kind != parameter_kind::members)
      return invalid("the parameter '" + name + "' is missing; it must be a name or an id");
    return member_called(text, now).transform(
        [&](member_id who) { return admin_argument{.name = parameter.name, .member = who}; });
  }

  /// Returns an error response with member names instead of ids, and with the leader if known.
  [[nodiscard]] http_answer refusal(failure why) const {
    const auto now = service_.status();
    const auto leader = member_as_json(why.leader, now);
    if (why.code == errc::not_leader && why.detail.empty())
      why.public_text = why.detail
          = why.leader ? "only the leader can reply; the leader is "
                             + with_names(std::to_string(why.leader.value), now)
                       : "only the leader can reply, and this node knows no leader";
    why.detail = with_names(why.detail, now);
    why.public_text = with_names(why.public_text, now);
    auto answer = error_answer(why);
    if (!leader.is_null()) {
      auto body = nlohmann::ordered_json::parse(answer.body);
      body["leader"] = leader;
      answer.body = dump(body);
    }
    return answer;
  }

  admin_service& service_;
  const std::vector<route> routes_;
};

} // namespace understudy::web

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/admin/admin_table.ipp>
#endif
