// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Combines an HTTP server with the certificate and the tokens of its port.

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/http_server.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/detail/service/http/port_guard.hpp>
#include <understudy/detail/service/http/port_secrets.hpp>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace understudy::web {

class guarded_port {
public:
  explicit guarded_port(port_options access) : secrets{std::move(access)} {}

  /// Reads the files, and listens unless `place` is empty. `host` is for the URL.
  [[nodiscard]] expected<void> bind(io_loop& loop, const std::string& place,
                                    const http_limits& limits, const std::string& host) {
    url = origin_of(secrets.options().url).value_or("");
    if (auto read = secrets.load(); !read || place.empty())
      return read;
    return protocol::parse_host_and_port(place)
        .and_then([&](const auto& at) { return http_server::bind(loop, at, limits, counters); })
        .transform([&](http_server bound) {
          if (secrets.demands_tls())
            bound.demand_tls([this] { return secrets.certificate(); });
          url = url_of(secrets.options(), bound.address(), host);
          address = host_and_port(bound.address());
          is_loopback_ = protocol::is_loopback(bound.address().host);
          server.emplace(std::move(bound));
        });
  }

  void start(std::optional<admin_rules> rules, http_server::answerer api,
             http_server::trouble_listener trouble, http_server::cluster_source cluster) {
    is_admin_ = rules.has_value();
    guard_.emplace(secrets, std::move(rules)).is_query = is_query;
    guard_->methods_of = methods_of;
    guard_->url = url;
    guard_->is_loopback = is_loopback_;
    guard_->is_exposed = server && !is_loopback_ && !insecure;
    guard_->scrapers = scrapers;
    guard_->is_open = is_open;
    guard_->needs_token = needs_token;
    guard_->origins().takes_cookies = takes_cookies;
    api_ = std::move(api);
    if (!server)
      return;
    server->allow(guard_->origins());
    const bool finds_users = is_admin_ && is_loopback_ && !secrets.demands_token();
    if (const auto why = finds_users && trouble ? security::detail::remark_on_users() : "";
        !why.empty())
      trouble("the admin port needs --admin-token-file" + why, false);
    if (is_admin_)
      server->rank_callers(finds_users, [this](const auto& asked) {
        return static_cast<int>(guard_->right_of(asked));
      });
    server->check_uploads([this](const auto& asked) { return own_answer(asked, true); });
    server->start([this](const auto& asked, http_reply reply) { answer(asked, std::move(reply)); },
                  std::move(trouble), std::move(cluster));
  }

  /// Call it in the thread of the loop, after `start`.
  void answer(const http_request& asked, http_reply reply) {
    if (detail::opens_stream(asked) && awaits_route && awaits_route(asked))
      reply = until_route(asked, std::move(reply));
    if (auto own = own_answer(asked, false))
      return reply(std::move(*own));
    asked.hides_private_text = is_admin_ && guard_->right_of(asked) != access_right::full;
    api_(asked, [this, &asked, reply = std::move(reply)](http_answer result) {
      if (is_admin_ && !asked.hides_private_text)
        result = detail::revealed(std::move(result));
      reply(guard_->revocable(asked, std::move(result)));
    });
  }

  /// Call it after `start`.
  [[nodiscard]] const port_guard& guard() const { return *guard_; }

  port_secrets secrets;
  http_counters counters;
  std::string address; ///< with the actual port
  std::string url;     ///< for browsers, such as https://a.example:8080
  std::optional<http_server> server;

  // Set these functions before `start`. Each may be empty.
  decltype(port_guard::is_query) is_query;
  decltype(port_guard::is_open) is_open;
  decltype(port_guard::needs_token) needs_token;
  decltype(port_guard::methods_of) methods_of;
  decltype(cors_rules::takes_cookies) takes_cookies;
  /// Returns true if a request has no route, but the application may still add one.
  std::function<bool(const http_request&)> awaits_route;
  const port_secrets* scrapers = nullptr; ///< see `port_guard`
  bool insecure = false;                  ///< without a token file, it trusts other computers

private:
  /// Keeps an `EventSource` trying. Its route may take cookies, and the event has no data.
  [[nodiscard]] http_reply until_route(const http_request& asked, http_reply reply) const {
    return [is_named = guard_->origins().names_origin_of(asked),
            reply = std::move(reply)](http_answer got) {
      got = detail::as_retry_event(std::move(got));
      if (is_named && got.is_event_stream())
        got.headers.emplace_back(cors_rules::credentials, "true");
      reply(std::move(got));
    };
  }

  /// An awaited route may need no token, so its callers must try again.
  [[nodiscard]] std::optional<http_answer> own_answer(const http_request& asked, bool is_upload) {
    auto own = guard_->own_answer(asked, is_upload);
    if (own && !is_preflight(asked) && !guard_->check_site(asked, asked.header("Origin"))
        && awaits_route && awaits_route(asked))
      own = error_answer("not_ready", "the application is not ready", may_be_retry(asked));
    if (own)
      ++counters.answers[static_cast<std::size_t>(own->status / 100)];
    return own;
  }

  std::optional<port_guard> guard_;
  http_server::answerer api_;
  bool is_admin_ = false;
  bool is_loopback_ = false;
};

} // namespace understudy::web
