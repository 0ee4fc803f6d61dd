// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Combines an HTTP server with the certificate and the tokens of its port.

#include <understudy/core/errors.hpp>
#include <understudy/http/http_server.hpp>
#include <understudy/http/io_loop.hpp>
#include <understudy/http/port_guard.hpp>
#include <understudy/http/port_secrets.hpp>
#include <understudy/protocol/endpoint.hpp>

#include <cstddef>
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
        .map([&](http_server bound) {
          if (secrets.demands_tls())
            bound.demand_tls([this] { return secrets.certificate(); });
          url = url_of(secrets.options(), bound.address(), host);
          address = host_and_port(bound.address());
          server.emplace(std::move(bound));
        });
  }

  void start(std::optional<admin_rules> rules, http_server::answerer api,
             http_server::trouble_listener trouble, http_server::cluster_source cluster) {
    guard_.emplace(secrets, std::move(rules)).is_query = is_query;
    guard_->is_open = is_open;
    api_ = std::move(api);
    if (!server)
      return;
    server->allow(guard_->origins());
    server->check_uploads([this](const auto& asked) { return own_answer(asked, true); });
    server->start([this](const auto& asked, http_reply reply) { answer(asked, std::move(reply)); },
                  std::move(trouble), std::move(cluster));
  }

  /// Call it in the thread of the loop, after `start`.
  void answer(const http_request& asked, http_reply reply) {
    if (auto own = own_answer(asked, false))
      return reply(std::move(*own));
    api_(asked, [this, &asked, reply = std::move(reply)](http_answer result) {
      reply(guard_->revocable(asked, std::move(result)));
    });
  }

  port_secrets secrets;
  http_counters counters;
  decltype(port_guard::is_query) is_query; ///< set it before `start`
  decltype(port_guard::is_open) is_open;   ///< set it before `start`
  std::string address;                     ///< with the actual port
  std::string url;                         ///< for browsers, such as https://a.example:8080
  std::optional<http_server> server;

private:
  [[nodiscard]] std::optional<http_answer> own_answer(const http_request& asked, bool is_upload) {
    auto own = guard_->own_answer(asked, is_upload);
    if (own)
      ++counters.answers[static_cast<std::size_t>(own->status / 100)];
    return own;
  }

  std::optional<port_guard> guard_;
  http_server::answerer api_;
};

} // namespace understudy::web
