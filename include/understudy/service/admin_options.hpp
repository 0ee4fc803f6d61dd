// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options of an `admin_port`.

#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/port_options.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/json/service_description.hpp>
#include <understudy/service/authorize.hpp>
#include <understudy/status/metric.hpp>

#include <concepts>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

namespace web {

class io_loop;

/// Handles a request in the thread of the ports, so it must not block. Any thread may call the
/// reply, and the request is valid until then. An exception or a dropped reply gives status 500.
/// A reply has no effect after its caller has hung up.
using route_handler = std::function<void(const http_request&, http_reply)>;

/// Answers a request of a `route_handler` with the server-sent events of a topic, or of a list of
/// topics. No request can add a topic. Any thread may call it.
class topic_streamer : public std::function<void(std::string, const http_request&, http_reply)> {
public:
  using for_lists = std::function<void(std::vector<std::string>, const http_request&, http_reply)>;

  using function::function;
  topic_streamer() = default;
  topic_streamer(function one, for_lists several = {})
      : function{std::move(one)}, several_{std::move(several)} {}

  using function::operator();

  /// Each event names its topic.
  void operator()(std::same_as<std::vector<std::string>> auto topics, const http_request& asked,
                  http_reply reply) const {
    if (several_) // a dropped reply gives status 500
      several_(std::move(topics), asked, std::move(reply));
  }
  void operator()(std::initializer_list<std::string> topics, const http_request& asked,
                  http_reply reply) const {
    (*this)(std::vector<std::string>(topics), asked, std::move(reply));
  }

private:
  for_lists several_;
};

struct route_options {
  /// The handler authenticates its callers, as a webhook does. So the port demands no token.
  bool checks_callers = false;
  /// A page of another origin may send its cookies, if that origin is listed by its name.
  bool takes_cookies = false;
};

/// Replaces all routes of the second port, for one node.
class own_routes {
public:
  virtual ~own_routes() = default;

  /// Runs in the thread of the loop, where it must also reply. It must not block.
  virtual void answer(const http_request& asked, http_reply reply) = 0;
  /// Reports that the node is about to stop. Any thread may call it.
  virtual void begin_to_drain() = 0;
};

struct route_context {
  std::shared_ptr<const node_body> body; ///< for a `node<M>`
  io_loop& loop;
  http_counters& counters;
  std::function<void(std::vector<certificate_dates>&)> add_port_dates;
  /// Adds those dates, the renewals that the ports have refused, and their invalid token files.
  std::function<void(node_status&)> add_port_certificates = {};
  http_limits limits = {};
};

} // namespace web

struct admin_options {
  /// HOST:PORT for `/admin/*`, `/status`, `/ui` and the probes. Empty: only `admin_port::answer`.
  std::string listen = {};
  web::port_options access = {}; ///< beyond localhost it needs a certificate and tokens
  bool insecure = false;         ///< listens beyond localhost without them

  /// HOST:PORT of a second port, for `/livez`, `/readyz`, `/metrics` and callers. Empty: none.
  std::string probes = {};
  web::port_options probe_access = {};
  web::http_limits probe_limits = {.connections_max = 256, .extra_max = 64};
  /// Makes the routes that the second port serves in place of the probes, beside `/ui`.
  std::function<std::unique_ptr<web::own_routes>(const web::route_context&)> routes = {};

  std::string host = web::host_name(); ///< replaces an address such as 0.0.0.0 in URLs

  // The thread of the ports calls these functions, so they must not block.

  std::function<std::vector<metric>()> metrics = {}; ///< of the application
  std::function<bool()> is_ready = {};               ///< a further condition of readiness
  /// An operator has asked the node to leave. Do that, and call `report_leave`. Empty: the port
  /// drains, and makes the node leave.
  std::function<void()> on_leave = {};
  std::function<void()> on_failure
      = {}; ///< a port no longer accepts connections, or a route is unsafe
  web::event_log log{web::level::warning};

  /// The result of `describe`. Without it, the ports know only the ready-made structures.
  service_description api = {};
  /// The requests that the second port takes as JSON, such as `place`, `stock.get` or
  /// `order/cancel`. It streams the topics of `/topics/news` or `/topics/room/*`.
  std::vector<std::string> offers = {};
  /// Decides each call of an offer and each topic of a stream, in place of the port's token. The
  /// port calls it only while the application is ready.
  web::authorizer authorize = {};
};

} // namespace understudy
