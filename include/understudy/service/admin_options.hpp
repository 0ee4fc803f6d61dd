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
#include <understudy/service/router.hpp>
#include <understudy/status/metric.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace understudy {

namespace web {

class io_loop;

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
  ///
  /// The requests of `mailboxes` cannot be offered. If several members are `mailboxes`, write
  /// `orders:order/cancel`. An adopted member also keeps its names without the tag. The second of
  /// two types with one name gets the suffix `_2`, and the second of two such tags gets its
  /// number, as in `stock_5`.
  std::vector<std::string> offers = {};
  /// Decides each call of an offer and each topic of a stream, in place of the port's token. The
  /// port calls it only while the application is ready.
  web::authorizer authorize = {};
};

} // namespace understudy
