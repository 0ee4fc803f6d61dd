// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An HTTP server that calls a function for each request.
///
/// Boost.Beast is slow to compile. So only the engine includes the headers in `beast/`.
///
/// A request of HTTP/1.1 needs one `Host`, and a body needs one `Content-Length` or
/// `Transfer-Encoding: chunked`. After an invalid header or length, the server replies 400 and
/// closes the connection. It discards the body of a request without a valid token for up to 30 s.
/// After the drain, it closes connections that are idle for half a second.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/service/http/cors_rules.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/http/http_message.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace understudy::security {
class tls_context;
} // namespace understudy::security

namespace understudy::web {

/// Returns true for the requests of supervisors, which a full server still answers.
[[nodiscard]] inline bool is_probe(const http_request& asked) {
  return (asked.method == "GET" || asked.method == "HEAD")
         && (asked.path == "/livez" || asked.path == "/readyz" || asked.path == "/metrics");
}

/// Accepts connections from `start` to `close`. All callbacks run in the thread of the loop, and
/// all responses and parts must be passed in that thread. Call the functions from another thread.
class http_server {
public:
  using answerer = std::function<void(const http_request&, http_reply)>;

  /// Receives the reason if the server refuses requests or cannot accept connections. The server
  /// continues unless `for_good` is set.
  using trouble_listener = std::function<void(const std::string& why, bool for_good)>;

  /// Returns the certificate for a new connection, never null.
  using certificate_source = std::function<std::shared_ptr<const security::tls_context>()>;

  /// Returns the refusal of a request whose body has yet to be read, or nothing to read the body.
  using upload_check = std::function<std::optional<http_answer>(const http_request&)>;

  /// Returns a number that rises with the rights of a caller. A caller without any has 0.
  using caller_rank = std::function<int(const http_request&)>;

  /// Returns the cluster that the responses name.
  using cluster_source = std::function<cluster_id()>;

  /// Listens on the port. Connections wait until `start`.
  [[nodiscard]] static expected<http_server> bind(io_loop& loop, const protocol::endpoint& at,
                                                  const http_limits& limits,
                                                  http_counters& counters);

  http_server(http_server&&) noexcept;
  ~http_server();

  /// Returns the address with the actual port, even if port 0 was requested.
  [[nodiscard]] protocol::endpoint address() const;

  /// Makes all connections use TLS. Call it before `start`.
  void demand_tls(certificate_source from);

  /// Adds the headers of CORS to all responses, also to refusals. Call it before `start`.
  void allow(cors_rules origins);

  /// Checks each request with a body, before the body uses memory. Call it before `start`.
  void check_uploads(upload_check check);

  /// Lets a caller take the connection of a caller with a lower rank, if the port is full. With
  /// `finds_users`, the server sets `is_of_other_user`. Call it before `start`.
  void rank_callers(bool finds_users, caller_rank rank);

  void start(answerer answer, trouble_listener trouble = {}, cluster_source cluster = {});

  /// Ends all streams, and closes each connection after its next response.
  void begin_to_drain();

  /// Drains, and closes the port and the idle connections. New connections are refused when this
  /// returns.
  void close();

  /// Closes the port, and waits until the last connection has ended. An open request keeps its
  /// connection, so first stop the node that it may wait for. The application has two seconds to
  /// reply.
  void join();

private:
  class acceptor;
  explicit http_server(std::shared_ptr<acceptor> port);
  std::shared_ptr<acceptor> port_;
  bool is_closed_ = false;
};

} // namespace understudy::web

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/http/http_server.ipp>
#endif
