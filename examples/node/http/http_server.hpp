// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An HTTP server that calls a function for each request.
///
/// Only http_server.cpp includes the HTTP library, so it is compiled once for the node program and
/// its tests.

#include <understudy/core/errors.hpp>
#include <understudy/protocol/endpoint.hpp>

#include "../store/metrics.hpp"
#include "http_message.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::security {
class tls_context;
} // namespace understudy::security

namespace node_program {

struct http_limits {
  std::size_t connections_max = 64; ///< served at a time; further connections wait
  std::size_t waiting_max = 256;    ///< waiting connections; further requests receive 503
  std::size_t streams_max = 2'048;  ///< responses that stream; further requests receive 503
  std::size_t reserve = 4;          ///< extra threads for the paths in `urgent`
  std::vector<std::string_view> urgent = {"/livez", "/readyz", "/metrics"};
  std::size_t body_bytes_max = (2 << 20) + (64 << 10); ///< two values in JSON
  std::size_t header_bytes_max = 64 << 10;             ///< request line and headers together
  std::size_t path_bytes_max = 1'024;                  ///< decoded; longer than any path of the API
  std::chrono::seconds idle_max{30};                   ///< between two requests of a connection
  std::chrono::seconds request_max{30};                ///< from its first byte to its last
  std::chrono::seconds answer_max{30};                 ///< maximum time to send a response
  std::size_t requests_max = 10'000; ///< requests after which a connection is closed
};

/// Accepts connections from `start` to `close`. Calls `answer` for each request, from several
/// threads at once.
class http_server {
public:
  using answerer = std::function<http_answer(const http_request&)>;

  /// Receives the reason if the server cannot accept connections. The server retries unless
  /// `for_good` is set.
  using trouble_listener = std::function<void(const std::string& why, bool for_good)>;

  /// Returns the certificate for a new connection, never null.
  using certificate_source
      = std::function<std::shared_ptr<const understudy::security::tls_context>()>;

  /// Listens on the port. Connections wait until `start`.
  [[nodiscard]] static understudy::expected<http_server>
  bind(const understudy::protocol::endpoint& at, const http_limits& limits,
       http_counters& counters);

  http_server(http_server&&) noexcept;
  http_server& operator=(http_server&&) noexcept;
  ~http_server();

  /// Returns the address with the actual port, even if port 0 was requested.
  [[nodiscard]] understudy::protocol::endpoint address() const;

  /// Makes all connections use TLS. Call it before `start`.
  void demand_tls(certificate_source from);

  void start(answerer answer, trouble_listener trouble = {});

  /// Closes each connection after its next response, and idle connections immediately.
  void begin_to_drain();

  /// Closes the port and drains open connections. New connections are refused when this returns.
  void close();

  /// Waits until the last connection has ended. An open request keeps its connection, so first stop
  /// the node that it may wait for.
  void join();

private:
  struct parts;
  explicit http_server(std::unique_ptr<parts> all);
  std::unique_ptr<parts> parts_;
};

} // namespace node_program
