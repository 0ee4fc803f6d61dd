// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The admin API: its routes and their handlers. It has its own port.

#include <understudy/core/errors.hpp>
#include <understudy/membership/whatif.hpp>

#include "admin_events.hpp"
#include "admin_json.hpp"
#include "admin_service.hpp"
#include "admin_table.hpp"
#include "error_answer.hpp"
#include "http_message.hpp"
#include "http_parameters.hpp"
#include "http_routes.hpp"
#include "member_names.hpp"
#include "status_json.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// Handles the requests of operators. Safe from any thread.
class admin_api {
public:
  explicit admin_api(admin_service& of) : service_{of} {}

  /// Executes any request. `port_guard` checks its token and origin first.
  [[nodiscard]] http_answer answer(const http_request& asked) {
    return answer_by(routes, *this, asked);
  }

  /// Returns the routes as the table in docs/operating.md.
  [[nodiscard]] static std::string routes_as_markdown() { return as_markdown(routes); }

private:
  using route = http_route<admin_api>;
  using member_id = understudy::member_id;
  using interval = understudy::interval;
  template <class T> using expected = understudy::expected<T>;

  static std::vector<route> make_routes();
  static inline const std::vector<route> routes = make_routes();

  // -- state --------------------------------------------------------------------------------------

  http_answer get_status(const http_request& asked, const std::string&) {
    if (const auto good = only_parameters(asked, {}); !good)
      return refusal(good.error());
    return {.body = dump(status_as_json(service_.status(), service_.draining()))};
  }

  http_answer get_journal(const http_request& asked, const std::string&) {
    const auto limit = only_limit(asked);
    const auto lines = limit.and_then([&](interval most) { return service_.journal(most); });
    if (!lines)
      return refusal(lines.error());
    return {.body = dump({{"lines", journal_as_json(*lines, service_.status())}})};
  }

  http_answer get_events(const http_request& asked, const std::string&) {
    if (const auto good = only_parameters(asked, {"follow"}); !good)
      return refusal(good.error());
    const auto follow = asked.parameter("follow").value_or("false");
    if (follow == "true")
      return event_stream(service_.events());
    if (follow != "false")
      return error_answer("invalid_option",
                          "follow must be true or false, but is '" + follow.substr(0, 80) + "'");
    return {.body = dump({{"events", service_.events().after(0)}})};
  }

  http_answer get_settings(const http_request& asked, const std::string&) {
    const auto rules
        = only_limit(asked).and_then([&](interval most) { return service_.settings(most); });
    if (!rules)
      return refusal(rules.error());
    return {.body = dump(settings_as_json(*rules))};
  }

  // -- this node ----------------------------------------------------------------------------------

  http_answer leave(const http_request& asked, const std::string&) {
    const auto gone = only_parameters(asked, {}).and_then([&] { return service_.leave(); });
    if (!gone)
      return refusal(gone.error());
    if (gone->how == understudy::leave_outcome::timed_out)
      return error_answer("not_left", with_names(gone->detail, service_.status()));
    return {.body = dump({{"done", "leave"},
                          {"name", service_.status().name},
                          {"last_member", gone->how == understudy::leave_outcome::last_member},
                          {"kept_seat", gone->how == understudy::leave_outcome::kept_seat}})};
  }

  http_answer take_snapshot(const http_request& asked, const std::string&) {
    const auto stored
        = only_limit(asked).and_then([&](interval most) { return service_.snapshot(most); });
    if (!stored)
      return refusal(stored.error());
    return {
        .body
        = dump({{"done", "snapshot"}, {"name", service_.status().name}, {"index", stored->value}})};
  }

  http_answer get_remains(const http_request& asked, const std::string&) {
    return as_file(
        only_limit(asked).and_then([&](interval most) { return service_.remains(most); }));
  }

  http_answer get_backup(const http_request& asked, const std::string&) {
    return as_file(
        only_limit(asked).and_then([&](interval most) { return service_.backup(most); }));
  }

  [[nodiscard]] http_answer as_file(const expected<understudy::bytes>& image) const {
    if (!image)
      return refusal(image.error());
    return {.type = "application/octet-stream", .body = std::string{image->text()}};
  }

  // -- admin requests -----------------------------------------------------------------------------

  /// Returns the route for a row of `admin_table`.
  [[nodiscard]] static route route_of(const admin_row& row) {
    const auto serve = [&row](admin_api& api, const http_request& asked, const std::string&) {
      return api.execute(row, asked);
    };
    return {.method = "POST",
            .path = row.path(),
            .serve = serve,
            .parameters = '`' + std::string{row.argument.parameter} + "`, `timeout`",
            .help = row.route_help};
  }

  http_answer execute(const admin_row& row, const http_request& asked) {
    const auto limit = only_limit(asked, row.argument.parameter);
    if (!limit)
      return refusal(limit.error());
    const auto before = service_.status(); // an evicted member may have no name afterwards
    const auto value = value_of(row.argument, asked, before);
    if (!value)
      return value.error();
    const auto done = service_.execute(row.request(*value), *limit);
    if (!done)
      return refusal(done.error());
    return {.body = dump({{"done", row.name},
                          {row.argument.parameter, value_as_json(*value, before)},
                          {"index", done->value}})};
  }

  /// Parses the argument of an admin request. The value is empty if a successor is left out.
  [[nodiscard]] tl::expected<admin_value, http_answer>
  value_of(const admin_argument& argument, const http_request& asked,
           const understudy::node_status& now) const {
    if (argument.kind == argument_kind::number) {
      const auto number = positive_number_of(asked, argument.parameter);
      if (!number)
        return tl::unexpected{refusal(number.error())};
      return admin_value{.number = *number};
    }
    if (argument.kind == argument_kind::successor && !asked.parameter(argument.parameter))
      return admin_value{};
    return member_of(asked, argument.parameter, now).map([](member_id who) {
      return admin_value{.member = who};
    });
  }

  /// Returns the number or the member in `value`, or the current leader if `value` is empty.
  [[nodiscard]] nlohmann::ordered_json value_as_json(admin_value value,
                                                     const understudy::node_status& before) const {
    if (value.number != 0)
      return value.number;
    if (value.member)
      return member_as_json(value.member, before);
    const auto now = service_.status();
    return member_as_json(now.leader, now);
  }

  http_answer put_settings(const http_request& asked, const std::string&) {
    const auto limit = only_limit(asked);
    if (!limit)
      return refusal(limit.error());
    const auto rules = service_.settings(*limit).and_then(
        [&](const understudy::settings& now) { return read_settings(asked.body, now); });
    if (!rules)
      return refusal(rules.error());
    const auto done = service_.change(*rules, *limit);
    if (!done)
      return refusal(done.error());
    return {.body = dump({{"done", "settings"},
                          {"index", done->value},
                          {"settings", settings_as_json(*rules)}})};
  }

  // -- predictions --------------------------------------------------------------------------------

  http_answer get_plan(const http_request& asked, const std::string&) {
    const auto now = service_.status();
    std::vector<understudy::supposed> what;
    auto rest = asked;
    std::erase_if(rest.query, [](const name_value& p) { // these two can be repeated
      return p.first == "dies" || p.first == "leaves";
    });
    const auto limit = only_limit(rest, "dies", "leaves");
    if (!limit)
      return refusal(limit.error());
    for (const auto& [name, value] : asked.query)
      if (name == "dies" || name == "leaves") {
        const auto who = member_called(value, now);
        if (!who)
          return who.error();
        what.push_back({*who, name == "dies" ? understudy::fate::dies : understudy::fate::leaves});
      }
    const auto seen = service_.plan_if(what, *limit);
    if (!seen)
      return refusal(seen.error());
    return {.body = dump(forecast_as_json(*seen, now))};
  }

  http_answer get_safe_to_stop(const http_request& asked, const std::string&) {
    const auto limit = only_limit(asked, "member");
    if (!limit)
      return refusal(limit.error());
    const auto now = service_.status();
    const auto who = member_of(asked, "member", now);
    if (!who)
      return who.error();
    const auto safe = service_.safe_to_stop(*who, *limit);
    if (!safe)
      return refusal(safe.error());
    nlohmann::ordered_json body{{"member", member_as_json(*who, now)}, {"safe", *safe}};
    if (!*safe)
      body["why"] = why_not_safe(*who, *limit);
    return {.body = dump(body)};
  }

  /// Returns a human-readable reason. The cluster may have changed since `safe_to_stop` replied.
  std::string why_not_safe(member_id who, interval limit) {
    const auto then = service_.plan_if({{who, understudy::fate::leaves}}, limit);
    if (!then)
      return "the reason is unknown";
    if (!then->majority)
      return "too few of the remaining voters reply";
    if (std::ranges::find(then->voters, who) != then->voters.end())
      return "no other member can take its seat";
    if (!then->complete)
      return "a seat would stay empty";
    return "it was unsafe a moment ago, but is safe now; try again";
  }

  http_answer list_routes(const http_request&, const std::string&) { return list_of(routes); }

  // -- helpers ------------------------------------------------------------------------------------

  /// Returns `timeout`. Fails if there is a parameter that is not among `others`.
  template <class... Names>
  [[nodiscard]] static expected<interval> only_limit(const http_request& asked, Names... others) {
    return only_parameters(asked, {others..., "timeout"}).and_then([&] { return limit_of(asked); });
  }

  [[nodiscard]] static tl::expected<member_id, http_answer>
  member_of(const http_request& asked, const std::string& name,
            const understudy::node_status& now) {
    const auto text = asked.parameter(name);
    if (!text || text->empty())
      return tl::unexpected{error_answer(
          "invalid_option", "the parameter '" + name + "' is missing; it must be a name or an id")};
    return member_called(*text, now);
  }

  /// Returns an error response with member names instead of ids, and with the leader if known.
  [[nodiscard]] http_answer refusal(understudy::failure why) const {
    const auto now = service_.status();
    const auto leader = member_as_json(why.leader, now);
    if (why.code == understudy::errc::not_leader && why.detail.empty())
      why.detail = why.leader ? "only the leader can reply; the leader is "
                                    + with_names(std::to_string(why.leader.value), now)
                              : "only the leader can reply, and this node knows no leader";
    why.detail = with_names(why.detail, now);
    auto answer = error_answer(why);
    if (!leader.is_null()) {
      auto body = nlohmann::ordered_json::parse(answer.body);
      body["leader"] = leader;
      answer.body = dump(body);
    }
    return answer;
  }

  admin_service& service_;
};

inline std::vector<admin_api::route> admin_api::make_routes() {
  std::vector<route> all{
      {"GET", "/admin/status", false, "", &admin_api::get_status, "",
       "returns the state of this node and its view of the cluster, as `/status` does"},
      {"GET", "/admin/journal", false, "", &admin_api::get_journal, "`timeout`",
       "returns this node's newest decisions about seats with their reasons, oldest first"},
      {"GET", "/admin/events", false, "", &admin_api::get_events, "`follow`",
       "returns this node's newest events, oldest first; `follow=true` streams them and all later "
       "ones"},
      {"POST", "/admin/leave", false, "", &admin_api::leave, "",
       "drains this node, removes it from the cluster for good and stops it; replies when it has "
       "left"},
      {"POST", "/admin/snapshot", false, "", &admin_api::take_snapshot, "`timeout`",
       "stores a snapshot of this node's table; replies when it is stored"},
      {"GET", "/admin/backup", false, "", &admin_api::get_backup, "`timeout`",
       "returns a backup with all writes that were acknowledged before the request"},
      {"GET", "/admin/remains", false, "", &admin_api::get_remains, "`timeout`",
       "returns all data of this node as a file for `nodectl recover` and `node --recover`"},
  };
  for (const auto& row : admin_table)
    all.push_back(route_of(row));
  const std::vector<route> rest{
      {"GET", "/admin/settings", false, "", &admin_api::get_settings, "`timeout`",
       "returns the settings of the cluster, as known to this node"},
      {"PUT", "/admin/settings", false, "", &admin_api::put_settings, "`timeout`",
       R"(`{"max_voters": N, ...}`: changes the given settings in the whole cluster)"},
      {"GET", "/admin/plan", false, "", &admin_api::get_plan, "`dies`, `leaves`, `timeout`",
       "predicts the voters if all these members die or leave; both parameters can be repeated"},
      {"GET", "/admin/safe-to-stop", false, "", &admin_api::get_safe_to_stop, "`member`, `timeout`",
       "reports whether the other members would keep a majority and fill every seat"},
      {"GET", "/", false, "", &admin_api::list_routes, "", "returns this list"},
  };
  all.insert(all.end(), rest.begin(), rest.end());
  return all;
}

} // namespace node_program
