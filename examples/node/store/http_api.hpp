// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The HTTP API of a node: its routes and their handlers.
///
/// \code
/// http_api api{store, counters};
/// api.answer(request, [](http_answer answer) { ... });
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/observe/stderr_lines.hpp>
#include <understudy/status/readiness.hpp>

#include "../http/error_answer.hpp"
#include "../http/http_message.hpp"
#include "../http/http_parameters.hpp"
#include "../http/http_routes.hpp"
#include "json_bodies.hpp"
#include "metrics.hpp"
#include "service.hpp"
#include "session_token.hpp"
#include "status_json.hpp"
#include "watch_stream.hpp"
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace node_program {

/// Handles the requests to one node, in the thread of its `service`. No function blocks.
class http_api {
public:
  /// Adds the certificates of the program's ports to those of the node, for the metrics.
  using port_dates = std::function<void(std::vector<understudy::certificate_dates>&)>;

  http_api(service& of, http_counters& counters, port_dates ports = {})
      : service_{of}, counters_{counters}, ports_{std::move(ports)} {}

  /// Makes /readyz return 503 from now on, so that load balancers skip this node. Safe from any
  /// thread, as is `draining`.
  void begin_to_drain() { draining_ = true; }
  [[nodiscard]] bool draining() const { return draining_; }

  /// This object must exist until it has called `reply`.
  void answer(const http_request& asked, http_reply reply) {
    ++counters_.open;
    const http_reply counted
        = [this, begun = clock::now(), reply = std::move(reply)](http_answer result) {
            count(result.status, clock::now() - begun);
            reply(std::move(result));
          };
    try {
      const auto found = find_route(routes, asked);
      if (!found)
        return counted(found.error());
      (this->*(*found)->serve)({asked, asked.path.substr((*found)->path.size()), counted});
    } catch (const std::exception& e) { // such as out of memory
      counted(error_answer("internal", e.what()));
    }
  }

  /// Returns the routes as the table in docs/http.md.
  [[nodiscard]] static std::string routes_as_markdown() { return as_markdown(routes); }

private:
  using clock = std::chrono::steady_clock;

  /// The input of a handler. Only `asked` outlives the handler, until the reply.
  struct call {
    const http_request& asked;
    std::string rest; ///< the text after the path of the route
    const http_reply& reply;

    void refuse(const understudy::failure& why) const { reply(error_answer(why)); }

    /// Returns a function that replies with `make(asked, result)`.
    template <class Make> [[nodiscard]] auto reply_with(Make make) const {
      return [&request = asked, to = reply, make](auto result) {
        to(or_internal_error([&] { return make(request, std::move(result)); }));
      };
    }
  };

  using route = http_route<void (http_api::*)(const call&)>;

  static constexpr const char* read_parameters = "`consistency`, `max_age`, `at_least`, `timeout`";
  static const std::array<route, 19> routes;

  void count(int status, clock::duration took) {
    --counters_.open;
    counters_.microseconds += static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count());
    ++counters_.answers[static_cast<std::size_t>(status / 100) % counters_.answers.size()];
  }

  // -- reads --------------------------------------------------------------------------------------

  /// Parses the parameters of a read, and calls `ask(how, limit)` with them.
  template <class Ask> static void read(const call& c, Ask ask) {
    only_parameters(c.asked, {"consistency", "max_age", "at_least", "timeout"})
        .and_then([&] { return freshness_of(c.asked); })
        .and_then([&](const understudy::read_options& how) {
          return limit_of(c.asked).map([&](understudy::interval limit) { ask(how, limit); });
        })
        .or_else([&](const understudy::failure& why) { c.refuse(why); });
  }

  static void add_receipt(http_answer& to, const http_request& asked,
                          const understudy::receipt& from) {
    to.headers.emplace_back("Understudy-Index", std::to_string(from.index.value));
    if (asked.parameter("consistency").value_or("linearizable") != "linearizable") {
      const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(from.age).count();
      const bool known = from.age != understudy::interval::max();
      to.headers.emplace_back("Understudy-Age",
                              known ? detail::short_number(static_cast<double>(ms) / 1'000)
                                    : "unknown");
    }
  }

  static http_answer value_answer(const http_request& asked, answer_of<key_value::lookup> got) {
    if (!got)
      return error_answer(got.error());
    auto answer = got->value.value ? http_answer{.type = "application/octet-stream",
                                                 .body = std::move(*got->value.value)}
                                   : error_answer("key_missing");
    add_receipt(answer, asked, got->receipt);
    return answer;
  }

  void get_value(const call& c) {
    if (auto no = refuse_key(c.rest))
      return c.reply(std::move(*no));
    read(c, [&](const auto& how, auto limit) {
      service_.get({c.rest}, how, limit, c.reply_with(value_answer));
    });
  }

  void watch(const call& c) { watches_.answer(c.asked, c.reply); }

  static http_answer limits_answer(const http_request& asked,
                                   const answer_of<key_value::totals>& got) {
    if (!got)
      return error_answer(got.error());
    http_answer answer{.body = dump(nlohmann::ordered_json{{"keys", got->value.keys},
                                                           {"bytes", got->value.bytes},
                                                           {"keys_max", got->value.keys_max},
                                                           {"bytes_max", got->value.bytes_max}})};
    add_receipt(answer, asked, got->receipt);
    return answer;
  }

  void get_limits(const call& c) {
    read(c, [&](const auto& how, auto limit) {
      service_.size(how, limit, c.reply_with(limits_answer));
    });
  }

  // -- writes -------------------------------------------------------------------------------------

  /// Returns an error response if the key is empty or too long.
  [[nodiscard]] static std::optional<http_answer> refuse_key(const std::string& key) {
    const auto why = key_value::check_key(key);
    if (!why)
      return std::nullopt;
    return error_answer(key.empty() ? "invalid_option" : "too_large", *why);
  }

  /// The meaning of the number in the reply to a write.
  enum class number_kind : std::uint8_t { none, sum, erased, token };

  [[nodiscard]] static number_kind number_kind_of(const table_write& what) {
    return std::holds_alternative<key_value::add>(what)     ? number_kind::sum
           : std::holds_alternative<key_value::clear>(what) ? number_kind::erased
           : std::holds_alternative<key_value::lock>(what)  ? number_kind::token
                                                            : number_kind::none;
  }

  [[nodiscard]] static http_answer
  write_answer(const understudy::answered<key_value::written>& done, number_kind kind) {
    const auto& [verdict_of, number] = done.value;
    http_answer answer;
    if (verdict_of > verdict::created) {
      answer = error_answer(to_string(verdict_of));
    } else {
      nlohmann::ordered_json body{{"result", to_string(verdict_of)},
                                  {"index", done.receipt.index.value},
                                  {"copies", done.receipt.copies}};
      if (kind == number_kind::sum)
        body["value"] = number;
      if (kind == number_kind::erased)
        body["erased"] = number;
      if (kind == number_kind::token)
        body["token"] = std::to_string(number); // may be too large for a double
      answer = {.status = verdict_of == verdict::created ? 201 : 200, .body = dump(body)};
    }
    answer.headers.emplace_back("Understudy-Index", std::to_string(done.receipt.index.value));
    return answer;
  }

  void submit(const call& c, const table_write& what) {
    std::vector<std::string> known{"timeout"};
    if (std::visit([](const auto& command) { return requires { command.ttl; }; }, what))
      known.emplace_back("ttl");
    const bool retry = may_be_retry(c.asked);
    const auto limit = only_parameters(c.asked, known).and_then([&] { return limit_of(c.asked); });
    const auto name = limit.and_then([&](understudy::interval) {
      // The status is costly, and only a write in a session needs it.
      return write_name_of(c.asked, retry ? service_.status().cluster : understudy::cluster_id{});
    });
    if (!name)
      return c.reply(error_answer(name.error(), retry));
    const auto make = [retry, kind = number_kind_of(what)](const http_request&, const auto& done) {
      return done ? write_answer(*done, kind) : error_answer(done.error(), retry);
    };
    service_.submit(what, *name, *limit, c.reply_with(make));
  }

  /// Validates and submits a write that was read from a request.
  template <class Command> void submit_read(const call& c, understudy::expected<Command> what) {
    if (!what)
      return c.refuse(what.error());
    if constexpr (requires { what->key; })
      if (auto no = refuse_key(what->key))
        return c.reply(std::move(*no));
    if constexpr (requires { what->value; })
      if (auto bad = key_value::check(*what))
        return c.reply(error_answer("too_large", *bad));
    submit(c, std::move(*what));
  }

  void put_value(const call& c) {
    if (!c.asked.parameter("ttl"))
      return submit_read<key_value::put>(c, key_value::put{c.rest, c.asked.body});
    submit_read(c, ttl_of(c.asked).map(
                       [&](auto ttl) { return key_value::put_for{c.rest, c.asked.body, ttl}; }));
  }

  void erase_value(const call& c) { submit_read<key_value::erase>(c, key_value::erase{c.rest}); }
  void compare_and_set(const call& c) { submit_read(c, read_compare_and_set(c.asked.body)); }
  void add(const call& c) { submit_read(c, read_add(c.asked.body)); }
  void put_limits(const call& c) { submit_read(c, read_limit(c.asked.body)); }

  void clear(const call& c) {
    submit_read(c, read_only_text(c.asked.body, "prefix").map([](std::string prefix) {
      return key_value::clear{std::move(prefix)};
    }));
  }

  void touch(const call& c) {
    const auto with_ttl = [&](const std::string& key) {
      return ttl_of(c.asked).map([&](auto ttl) { return key_value::touch{key, ttl}; });
    };
    submit_read(c, read_only_text(c.asked.body, "key").and_then(with_ttl));
  }

  /// Without a session of the caller, all callers of this node would share a lock.
  template <class Command>
  void submit_in_session(const call& c, understudy::expected<Command> what) {
    if (!c.asked.header("Understudy-Session"))
      return c.reply(error_answer(
          "invalid_option",
          "a lock needs the header Understudy-Session; POST /sessions opens a session"));
    submit_read(c, std::move(what));
  }

  void lock(const call& c) {
    submit_in_session(c, ttl_of(c.asked).map(
                             [&](auto ttl) { return key_value::lock{c.rest, c.asked.body, ttl}; }));
  }

  void unlock(const call& c) { submit_in_session<key_value::unlock>(c, key_value::unlock{c.rest}); }

  // -- sessions -----------------------------------------------------------------------------------

  [[nodiscard]] static understudy::expected<understudy::interval>
  only_limit(const http_request& asked) {
    return only_parameters(asked, {"timeout"}).and_then([&] { return limit_of(asked); });
  }

  [[nodiscard]] http_answer session_answer(const answer_of<understudy::session_id>& opened) const {
    if (!opened)
      return error_answer(opened.error());
    const auto cluster = service_.status().cluster;
    if (const auto known = check_known(cluster); !known)
      return error_answer(known.error()); // the session has no token, and expires
    const auto token = session_token(cluster, opened->value);
    const auto index = opened->receipt.index.value;
    http_answer answer{.status = 201,
                       .body = dump(nlohmann::ordered_json{{"session", token}, {"index", index}})};
    answer.headers.emplace_back("Location", "/sessions/" + token);
    answer.headers.emplace_back("Understudy-Index", std::to_string(index));
    return answer;
  }

  void open_session(const call& c) {
    const auto limit = only_limit(c.asked);
    if (!limit)
      return c.refuse(limit.error());
    const auto make = [this](const http_request&, const auto& got) { return session_answer(got); };
    service_.open_session(*limit, c.reply_with(make));
  }

  void close_session(const call& c) {
    const auto session = session_of(c.rest, service_.status().cluster);
    const auto limit = session.and_then([&](auto) { return only_limit(c.asked); });
    if (!limit)
      return c.refuse(limit.error());
    const auto make = [](const http_request&, const understudy::expected<void>& closed) {
      return closed ? http_answer{.status = 204, .type = {}} : error_answer(closed.error());
    };
    service_.close_session(*session, *limit, c.reply_with(make));
  }

  // -- state --------------------------------------------------------------------------------------

  void get_status(const call& c) {
    c.reply({.body = dump(status_as_json(service_.status(), draining_))});
  }

  void get_metrics(const call& c) {
    const auto make = [this](const http_request&, const auto& table) { return metrics(table); };
    // A local read also works on a node that is cut off. The short timeout keeps a stuck table from
    // blocking the scrape.
    service_.size({.consistency = understudy::consistency::local}, std::chrono::milliseconds{100},
                  c.reply_with(make));
  }

  [[nodiscard]] http_answer metrics(const answer_of<key_value::totals>& table) const {
    metrics_view view{.status = service_.status(), .http = &counters_, .draining = draining_};
    if (ports_)
      ports_(view.status.certificates);
    if (table)
      view.table = table->value;
    view.uptime_seconds = std::chrono::duration<double>(clock::now() - counters_.begun).count();
    view.resident_bytes = resident_bytes();
    view.log_lines_dropped = understudy::stderr_lines().dropped();
    return {.type = "text/plain; version=0.0.4", .body = metrics_as_text(view)};
  }

  [[nodiscard]] static double resident_bytes() {
    std::ifstream pages{"/proc/self/statm"};
    double size = 0;
    double resident = 0;
    return pages >> size >> resident ? resident * static_cast<double>(::sysconf(_SC_PAGESIZE)) : 0;
  }

  void get_live(const call& c) { c.reply(live_answer(service_.status())); }
  void get_ready(const call& c) { c.reply(ready_answer(service_.status())); }

  [[nodiscard]] static http_answer live_answer(const understudy::node_status& now) {
    if (now.trouble.code != understudy::errc::none)
      return error_answer("not_ready",
                          std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail);
    return {.body = dump(nlohmann::ordered_json{{"live", true}})};
  }

  [[nodiscard]] http_answer ready_answer(const understudy::node_status& now) const {
    if (draining_)
      return error_answer("draining", "the node is about to stop");
    using enum understudy::readiness;
    const auto state = readiness_of(now);
    if (state == ready)
      return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
    if (state == failed)
      return live_answer(now);
    std::string why = state == stopping ? "the node is stopping"
                      : state == catching_up && (now.cluster || now.catch_up.is_active())
                          ? "the node is still catching up"
                      : !now.cluster ? now.why_not_voter
                      : !now.leader  ? "this node knows no leader"
                                     : "this node cannot reach the leader";
    if (const auto progress = progress_of(now); !progress.empty())
      why += "; " + progress;
    return error_answer("not_ready", why);
  }

  void list_routes(const call& c) { c.reply(list_of(routes)); }

  service& service_;
  watch_streams watches_{service_};
  http_counters& counters_;
  port_dates ports_;
  std::atomic<bool> draining_ = false;
};

inline const std::array<http_api::route, 19> http_api::routes{{
    {"GET", "/kv/", true, "KEY", &http_api::get_value, read_parameters,
     "returns the value of a key"},
    {"PUT", "/kv/", true, "KEY", &http_api::put_value, "`ttl`, `timeout`",
     "sets a key to the body; `ttl` needs table version 3"},
    {"DELETE", "/kv/", true, "KEY", &http_api::erase_value, "`timeout`", "deletes a key"},
    {"POST", "/cas", false, "", &http_api::compare_and_set, "`timeout`",
     R"(`{"key": K, "expected": V, "value": W}`: sets K to W if its value is V; )"
     "V null: if K does not exist"},
    {"POST", "/add", false, "", &http_api::add, "`timeout`",
     R"(`{"key": K, "by": N}`: adds N to a decimal 64-bit integer; )"
     "a missing key counts as 0"},
    {"POST", "/clear", false, "", &http_api::clear, "`timeout`",
     R"(`{"prefix": P}`: deletes all keys that begin with P; needs table version 2)"},
    {"POST", "/touch", false, "", &http_api::touch, "`ttl`, `timeout`",
     R"(`{"key": K}`: restarts the time to live of a key; needs table version 3)"},
    {"PUT", "/locks/", true, "KEY", &http_api::lock, "`ttl`, `timeout`",
     "creates a key that ends with the caller's session; needs table version 3"},
    {"DELETE", "/locks/", true, "KEY", &http_api::unlock, "`timeout`",
     "deletes a lock that the caller's session holds"},
    {"GET", "/watch", false, "", &http_api::watch, "`prefix`, `from`",
     "streams the changes of keys as server-sent events"},
    {"POST", "/sessions", false, "", &http_api::open_session, "`timeout`",
     "opens a session, in which retried writes are applied only once"},
    {"DELETE", "/sessions/", true, "SESSION", &http_api::close_session, "`timeout`",
     "closes a session"},
    {"GET", "/limits", false, "", &http_api::get_limits, read_parameters,
     "returns the size of the table and its limits"},
    {"PUT", "/limits", false, "", &http_api::put_limits, "`timeout`",
     R"(`{"keys_max": N, "bytes_max": N}`: sets the limits of the table)"},
    {"GET", "/status", false, "", &http_api::get_status, "",
     "returns the state of this node and its view of the cluster"},
    {"GET", "/metrics", false, "", &http_api::get_metrics, "", "returns metrics for Prometheus"},
    {"GET", "/livez", false, "", &http_api::get_live, "",
     "returns 200 unless the node or its table has stopped for good; then restart the process"},
    {"GET", "/readyz", false, "", &http_api::get_ready, "",
     "returns 200 if the node is a member, has caught up, reaches a leader and is not stopping"},
    {"GET", "/", false, "", &http_api::list_routes, "", "returns this list"},
}};

} // namespace node_program
