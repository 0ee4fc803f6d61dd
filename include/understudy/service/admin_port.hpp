// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves probes, metrics, the live page and the admin API for a node of any state machine.
///
/// \code
///   auto port = admin_port::open({.listen = "127.0.0.1:9080"}).value();
///   port.prepare(options);
///   port.serve(spawn_node<shop>(system, options).value());
/// \endcode
///
/// `run_service` does this for you. docs/developing/services.md is the manual.

#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/node.hpp>
#include <understudy/service/admin_options.hpp>

#include <cstdint>
#include <memory>
#include <string>

namespace understudy {

/// Has one thread for both ports. It is a handle of its node, so destroy it before the actor
/// system. Its destructor waits for the open requests, but only two seconds for a route or the
/// hook. Call its functions from one thread.
class admin_port {
public:
  /// Fails if an option or one of its files is invalid.
  [[nodiscard]] static expected<void> check(const admin_options& options);

  /// Listens at once. Until `serve`, it reports that the node is starting.
  [[nodiscard]] static expected<admin_port> open(admin_options options);

  admin_port(admin_port&&) noexcept;
  ~admin_port();

  /// Makes a node report its events and its loading to this port, and sets the URLs of its page.
  void prepare(node_options& of) const;

  /// Begins to serve a node.
  template <state_machine M> void serve(const node<M>& of) {
    serve_body(of.body().shared_from_this(), detail::outline_of<M>());
  }
  /// Releases the node, for a process that starts another node.
  void detach() { serve_body(nullptr, {}); }

  /// Adds a route to the second port, until the next `serve` or `detach`. A `path` that ends with
  /// `*` is a prefix. The probes and the offered requests go first, and then the earliest route.
  /// Beyond loopback, a route needs a token file or `checks_callers`, or the port calls
  /// `on_failure`.
  void route(std::string method, std::string path, web::route_handler handler,
             web::route_options options = {});
  /// Returns the streams of the `topics` in the member with this number; 0: the state machine.
  [[nodiscard]] web::topic_streamer topic_streamer(std::uint16_t member = 0) const;
  /// Destroys the handlers of all routes.
  void drop_routes();

  /// Handles a request that the application's own server has received, with the tokens of `access`.
  /// Any thread may call it, and the `more` of a response. The callbacks must not block. Destroy
  /// all responses before this object. All routes except the probes need tokens or `insecure`.
  void answer(web::http_request asked, web::http_reply reply) const;

  /// These return HOST:PORT with the actual port, or an empty text.
  [[nodiscard]] std::string address() const;
  [[nodiscard]] std::string probe_address() const;

  /// Makes `/readyz` fail. With `for_good`, the second port also closes each connection after its
  /// next response.
  void begin_to_drain(bool for_good = true);
  /// Closes the second port, which serves the probes and HTTP callers.
  void close_probes();

  /// Replies to the operators that have asked the node to leave.
  void report_leave(const expected<leave_result>& how);

  /// Reads the certificates and the tokens again, and logs the results. An invalid file adds
  /// nothing. Returns false if the ports have no files. The port also does this by itself when a
  /// file changes.
  bool reload();

private:
  struct parts;

  explicit admin_port(std::unique_ptr<parts> all);
  void serve_body(std::shared_ptr<const node_body> of, const service_description& outline);

  std::unique_ptr<parts> parts_;
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/process/admin_port.ipp>
#endif
