// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The admin API: its routes and their handlers. It has its own port.

#include <understudy/core/errors.hpp>
#include <understudy/membership/whatif.hpp>

#include "admin_events.hpp"
#include "admin_json.hpp"
#include "admin_service.hpp"
#include "error_answer.hpp"
#include "http_message.hpp"
#include "http_parameters.hpp"
#include "http_routes.hpp"
#include "member_names.hpp"
#include "settings_json.hpp"
#include "status_json.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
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
  using outcome = expected<understudy::log_index>;
  using order = outcome (admin_service::*)(member_id, interval);

  static const std::array<route, 17> routes;

  // -- state
  // ----------------------------------------------------------------------------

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

  // -- this node
  // -----------------------------------------------------------------------------------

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

  // -- admin requests
  // --------------------------------------------------------------------------------------

  http_answer evict(const http_request& asked, const std::string&) {
    return give(asked, "evict", &admin_service::evict);
  }
  http_answer pin(const http_request& asked, const std::string&) {
    return give(asked, "pin", &admin_service::pin);
  }
  http_answer unpin(const http_request& asked, const std::string&) {
    return give(asked, "unpin", &admin_service::unpin);
  }

  /// Executes an admin request for the member that the parameter `member` names.
  http_answer give(const http_request& asked, std::string_view name, order what) {
    const auto limit = only_limit(asked, "member");
    if (!limit)
      return refusal(limit.error());
    const auto now = service_.status();
    const auto who = member_of(asked, now);
    if (!who)
      return who.error();
    return told(name, *who, now, (service_.*what)(*who, *limit));
  }

  http_answer transfer(const http_request& asked, const std::string&) {
    if (asked.parameter("member"))
      return give(asked, "transfer", &admin_service::transfer);
    const auto done = only_limit(asked, "member").and_then([&](interval most) {
      return service_.transfer({}, most);
    });
    const auto now = service_.status();
    return told("transfer", now.leader, now, done);
  }

  http_answer use_version(const http_request& asked, const std::string&) {
    const auto limit = only_limit(asked, "version");
    if (!limit)
      return refusal(limit.error());
    const auto version = version_of(asked);
    if (!version)
      return refusal(version.error());
    const auto done = service_.use_version(*version, *limit);
    if (!done)
      return refusal(done.error());
    return {.body = dump({{"done", "use-version"}, {"version", *version}, {"index", done->value}})};
  }

  [[nodiscard]] static expected<std::uint32_t> version_of(const http_request& asked) {
    const auto number = detail::number_of("version", asked.parameter("version").value_or(""));
    if (!number)
      return tl::unexpected{number.error()};
    if (*number == 0 || !std::in_range<std::uint32_t>(*number))
      return understudy::fail(understudy::errc::invalid_option,
                              "version must be from 1 to 4294967295, but is "
                                  + std::to_string(*number));
    return static_cast<std::uint32_t>(*number);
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

  // -- predictions
  // -----------------------------------------------------------------------------------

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
    const auto who = member_of(asked, now);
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

  // -- helpers
  // --------------------------------------------------------------------

  /// Returns `timeout`. Fails if there is a parameter that is not among `others`.
  template <class... Names>
  [[nodiscard]] static expected<interval> only_limit(const http_request& asked, Names... others) {
    return only_parameters(asked, {others..., "timeout"}).and_then([&] { return limit_of(asked); });
  }

  [[nodiscard]] static tl::expected<member_id, http_answer>
  member_of(const http_request& asked, const understudy::node_status& now) {
    const auto text = asked.parameter("member");
    if (!text || text->empty())
      return tl::unexpected{error_answer(
          "invalid_option", "the parameter 'member' is missing; it must be a name or an id")};
    return member_called(*text, now);
  }

  [[nodiscard]] http_answer told(std::string_view name, member_id who,
                                 const understudy::node_status& now, const outcome& done) const {
    if (!done)
      return refusal(done.error());
    return {.body
            = dump({{"done", name}, {"member", member_as_json(who, now)}, {"index", done->value}})};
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

inline const std::array<admin_api::route, 17> admin_api::routes{{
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
    {"POST", "/admin/evict", false, "", &admin_api::evict, "`member`, `timeout`",
     "evicts a member for good"},
    {"POST", "/admin/pin", false, "", &admin_api::pin, "`member`, `timeout`",
     "keeps a member a listener"},
    {"POST", "/admin/unpin", false, "", &admin_api::unpin, "`member`, `timeout`",
     "lets a pinned member have a seat again"},
    {"POST", "/admin/transfer", false, "", &admin_api::transfer, "`member`, `timeout`",
     "hands leadership to a voter; without `member`, to the voter with the most entries"},
    {"POST", "/admin/use-version", false, "", &admin_api::use_version, "`version`, `timeout`",
     "makes the cluster use a newer table version for good; fails if a member does not support it"},
    {"GET", "/admin/settings", false, "", &admin_api::get_settings, "`timeout`",
     "returns the settings of the cluster, as known to this node"},
    {"PUT", "/admin/settings", false, "", &admin_api::put_settings, "`timeout`",
     R"(`{"max_voters": N, ...}`: changes the given settings in the whole cluster)"},
    {"GET", "/admin/plan", false, "", &admin_api::get_plan, "`dies`, `leaves`, `timeout`",
     "predicts the voters if all these members die or leave; both parameters can be repeated"},
    {"GET", "/admin/safe-to-stop", false, "", &admin_api::get_safe_to_stop, "`member`, `timeout`",
     "reports whether the other members would keep a majority and fill every seat"},
    {"GET", "/", false, "", &admin_api::list_routes, "", "returns this list"},
}};

} // namespace node_program
