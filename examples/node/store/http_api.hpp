// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The HTTP API of a node: its routes and their handlers.
///
/// \code
/// http_api api{store, counters};
/// const auto answer = api.answer({.method = "GET", .path = "/kv/greeting"});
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
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace node_program {

/// Handles the requests to one node. Safe from any thread.
class http_api {
public:
  /// Adds the certificates of the program's ports to those of the node, for the metrics.
  using port_dates = std::function<void(std::vector<understudy::certificate_dates>&)>;

  http_api(service& of, http_counters& counters, port_dates ports = {})
      : service_{of}, counters_{counters}, ports_{std::move(ports)} {}

  /// Makes /readyz return 503 from now on, so that load balancers skip this node.
  void begin_to_drain() { draining_ = true; }
  [[nodiscard]] bool draining() const { return draining_; }

  [[nodiscard]] http_answer answer(const http_request& asked) {
    const auto begun = std::chrono::steady_clock::now();
    ++counters_.open;
    auto result = answer_by(routes, *this, asked);
    --counters_.open;
    const auto took = std::chrono::steady_clock::now() - begun;
    counters_.microseconds += static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count());
    ++counters_.answers[static_cast<std::size_t>(result.status / 100) % counters_.answers.size()];
    return result;
  }

  /// Returns the routes as the table in docs/operating.md.
  [[nodiscard]] static std::string routes_as_markdown() { return as_markdown(routes); }

private:
  using route = http_route<http_api>;

  static constexpr const char* read_parameters = "`consistency`, `max_age`, `at_least`, `timeout`";
  static const std::array<route, 19> routes;

  // -- reads --------------------------------------------------------------------------------------

  /// Parses the parameters of a read, and calls `ask(how, limit)` with them.
  template <class Ask>
  [[nodiscard]] auto read(const http_request& asked, Ask ask)
      -> decltype(ask(understudy::read_options{}, understudy::interval{})) {
    if (auto good = only_parameters(asked, {"consistency", "max_age", "at_least", "timeout"});
        !good)
      return tl::unexpected{std::move(good.error())};
    return freshness_of(asked).and_then([&](const understudy::read_options& how) {
      return limit_of(asked).and_then([&](understudy::interval limit) { return ask(how, limit); });
    });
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

  http_answer get_value(const http_request& asked, const std::string& key) {
    if (auto no = refuse_key(key))
      return std::move(*no);
    auto got
        = read(asked, [&](const auto& how, auto limit) { return service_.get({key}, how, limit); });
    if (!got)
      return error_answer(got.error());
    auto answer = got->value.value ? http_answer{.type = "application/octet-stream",
                                                 .body = std::move(*got->value.value)}
                                   : error_answer("key_missing");
    add_receipt(answer, asked, got->receipt);
    return answer;
  }

  http_answer watch(const http_request& asked, const std::string&) {
    return watch_stream(asked, service_);
  }

  http_answer get_limits(const http_request& asked, const std::string&) {
    const auto got
        = read(asked, [&](const auto& how, auto limit) { return service_.size(how, limit); });
    if (!got)
      return error_answer(got.error());
    http_answer answer{.body = dump(nlohmann::ordered_json{{"keys", got->value.keys},
                                                           {"bytes", got->value.bytes},
                                                           {"keys_max", got->value.keys_max},
                                                           {"bytes_max", got->value.bytes_max}})};
    add_receipt(answer, asked, got->receipt);
    return answer;
  }

  // -- writes -------------------------------------------------------------------------------------

  /// Returns an error response if the key is empty or too long.
  [[nodiscard]] static std::optional<http_answer> refuse_key(const std::string& key) {
    const auto why = key_value::check_key(key);
    if (!why)
      return std::nullopt;
    return error_answer(key.empty() ? "invalid_option" : "too_large", *why);
  }

  [[nodiscard]] http_answer submit(const http_request& asked, const table_write& what) {
    std::vector<std::string> known{"timeout"};
    if (std::visit([](const auto& c) { return requires { c.ttl; }; }, what))
      known.emplace_back("ttl");
    const auto done = only_parameters(asked, known)
                          .and_then([&] { return limit_of(asked); })
                          .and_then([&](understudy::interval limit) {
                            return write_name_of(asked, service_.status().cluster)
                                .and_then([&](const std::optional<write_name>& name) {
                                  return service_.submit(what, name, limit);
                                });
                          });
    if (!done)
      return error_answer(done.error(), may_be_retry(asked));
    const auto& [verdict_of, number] = done->value;
    http_answer answer;
    if (verdict_of > verdict::created) {
      answer = error_answer(to_string(verdict_of));
    } else {
      nlohmann::ordered_json body{{"result", to_string(verdict_of)},
                                  {"index", done->receipt.index.value},
                                  {"copies", done->receipt.copies}};
      if (std::holds_alternative<key_value::add>(what))
        body["value"] = number;
      if (std::holds_alternative<key_value::clear>(what))
        body["erased"] = number;
      if (std::holds_alternative<key_value::lock>(what))
        body["token"] = std::to_string(number); // may be too large for a double
      answer = {.status = verdict_of == verdict::created ? 201 : 200, .body = dump(body)};
    }
    answer.headers.emplace_back("Understudy-Index", std::to_string(done->receipt.index.value));
    return answer;
  }

  http_answer put_value(const http_request& asked, const std::string& key) {
    if (!asked.parameter("ttl"))
      return submit_read<key_value::put>(asked, key_value::put{key, asked.body});
    return submit_read(asked, ttl_of(asked).map([&](auto ttl) {
      return key_value::put_for{key, asked.body, ttl};
    }));
  }

  http_answer erase_value(const http_request& asked, const std::string& key) {
    if (auto no = refuse_key(key))
      return std::move(*no);
    return submit(asked, key_value::erase{key});
  }

  /// Validates and submits a write that was read from a request.
  template <class Command>
  [[nodiscard]] http_answer submit_read(const http_request& asked,
                                        understudy::expected<Command> what) {
    if (!what)
      return error_answer(what.error());
    if constexpr (requires { what->key; })
      if (auto no = refuse_key(what->key))
        return std::move(*no);
    if constexpr (requires { what->value; })
      if (auto bad = key_value::check(*what))
        return error_answer("too_large", *bad);
    return submit(asked, std::move(*what));
  }
  http_answer compare_and_set(const http_request& asked, const std::string&) {
    return submit_read(asked, read_compare_and_set(asked.body));
  }
  http_answer add(const http_request& asked, const std::string&) {
    return submit_read(asked, read_add(asked.body));
  }
  http_answer clear(const http_request& asked, const std::string&) {
    return submit_read(asked, read_only_text(asked.body, "prefix").map([](std::string prefix) {
      return key_value::clear{std::move(prefix)};
    }));
  }

  http_answer touch(const http_request& asked, const std::string&) {
    const auto with_ttl = [&](const std::string& key) {
      return ttl_of(asked).map([&](auto ttl) { return key_value::touch{key, ttl}; });
    };
    return submit_read(asked, read_only_text(asked.body, "key").and_then(with_ttl));
  }

  /// Without a session of the caller, all callers of this node would share a lock.
  template <class Command>
  [[nodiscard]] http_answer submit_in_session(const http_request& asked,
                                              understudy::expected<Command> what) {
    if (!asked.header("Understudy-Session"))
      return error_answer(
          "invalid_option",
          "a lock needs the header Understudy-Session; POST /sessions opens a session");
    return submit_read(asked, std::move(what));
  }

  http_answer lock(const http_request& asked, const std::string& key) {
    return submit_in_session(
        asked, ttl_of(asked).map([&](auto ttl) { return key_value::lock{key, asked.body, ttl}; }));
  }

  http_answer unlock(const http_request& asked, const std::string& key) {
    return submit_in_session<key_value::unlock>(asked, key_value::unlock{key});
  }
  http_answer put_limits(const http_request& asked, const std::string&) {
    return submit_read(asked, read_limit(asked.body));
  }

  // -- sessions -----------------------------------------------------------------------------------

  http_answer open_session(const http_request& asked, const std::string&) {
    const auto opened
        = only_parameters(asked, {"timeout"})
              .and_then([&] { return limit_of(asked); })
              .and_then([&](understudy::interval limit) { return service_.open_session(limit); });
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

  http_answer close_session(const http_request& asked, const std::string& token) {
    const auto session = session_of(token, service_.status().cluster);
    if (!session)
      return error_answer(session.error());
    const auto closed = only_parameters(asked, {"timeout"})
                            .and_then([&] { return limit_of(asked); })
                            .and_then([&](understudy::interval limit) {
                              return service_.close_session(*session, limit);
                            });
    return closed ? http_answer{.status = 204, .type = {}} : error_answer(closed.error());
  }

  // -- state --------------------------------------------------------------------------------------

  http_answer get_status(const http_request&, const std::string&) {
    return {.body = dump(status_as_json(service_.status(), draining_))};
  }

  http_answer get_metrics(const http_request&, const std::string&) {
    metrics_view view{.status = service_.status(), .http = &counters_, .draining = draining_};
    if (ports_)
      ports_(view.status.certificates);
    // A local read also works on a node that is cut off. The short timeout keeps a stuck table from
    // blocking the scrape.
    if (const auto table = service_.size({.consistency = understudy::consistency::local},
                                         std::chrono::milliseconds{100}))
      view.table = table->value;
    view.uptime_seconds
        = std::chrono::duration<double>(std::chrono::steady_clock::now() - counters_.begun).count();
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

  http_answer get_live(const http_request&, const std::string&) {
    const auto now = service_.status();
    if (now.trouble.code != understudy::errc::none)
      return error_answer("not_ready",
                          std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail);
    return {.body = dump(nlohmann::ordered_json{{"live", true}})};
  }

  http_answer get_ready(const http_request&, const std::string&) {
    const auto now = service_.status();
    if (draining_)
      return error_answer("draining", "the node is about to stop");
    using enum understudy::readiness;
    const auto state = readiness_of(now);
    if (state == ready)
      return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
    if (state == failed)
      return get_live({}, {});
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

  http_answer list_routes(const http_request&, const std::string&) { return list_of(routes); }

  service& service_;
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
