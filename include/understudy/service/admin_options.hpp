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
  /// HOST:PORT of the admin port, which serves `/admin/*`, `/status`, `/ui`, the probes and the
  /// metrics.
  ///
  /// Empty: only `admin_port::answer` serves them.
  std::string listen = {};
  web::port_options access = {}; ///< beyond localhost it needs a certificate and tokens
  /// Lets the admin port listen beyond localhost without TLS and tokens. `--insecure` also sets it.
  bool insecure = false;

  /// HOST:PORT of the HTTP port, which serves `/livez`, `/readyz`, `/metrics` and your callers. See
  /// `docs/developing/json.md#offer-requests`.
  ///
  /// Empty: no such port. The node program defaults to `127.0.0.1:8080`.
  std::string probes = {};
  /// The same options as in `admin.access`, for the HTTP port.
  ///
  /// Here `read_token_file` needs `token_file`.
  web::port_options probe_access = {};
  web::http_limits probe_limits = {.connections_max = 256, .extra_max = 64};
  /// Advanced: makes the routes that the HTTP port serves in place of the probes, beside `/ui`, as
  /// in the node program. Prefer `service::route`.
  std::function<std::unique_ptr<web::own_routes>(const web::route_context&)> routes = {};

  /// Advanced: the name that replaces an address such as 0.0.0.0 in URLs.
  std::string host = web::host_name();

  // The thread of the ports calls these functions, so they must not block.

  /// Returns your own metrics. It must not block. See `docs/developing/services.md#add-a-metric`.
  std::function<std::vector<metric>()> metrics = {};
  /// A further condition of readiness. It must not block. See
  /// `docs/reference/services.md#readiness`.
  std::function<bool()> is_ready = {};
  /// Advanced: only for your own `admin_port`. An operator has asked the node to leave. Do that,
  /// and call `report_leave`. Empty: the port drains, and makes the node leave.
  std::function<void()> on_leave = {};
  /// Advanced: only for your own `admin_port`. Called when a port no longer accepts connections, or
  /// refuses an unsafe route.
  std::function<void()> on_failure = {};
  /// Advanced: only for your own `admin_port`. The log of the ports, with its level.
  web::event_log log{web::level::warning};

  /// The result of `describe`, which maps your types to JSON. See docs/developing/json.md.
  ///
  /// Without it, the ports know only the ready-made structures.
  service_description api = {};
  /// The commands, queries, messages and topics that the HTTP port serves.
  ///
  /// It takes requests such as `place`, `stock.get` or `order/cancel` as JSON, and streams the
  /// topics of `/topics/news` or `/topics/room/*`.
  ///
  /// The requests of `mailboxes` cannot be offered. If several members are `mailboxes`, write
  /// `orders:order/cancel`. An adopted member also keeps its names without the tag. The second of
  /// two types with one name gets the suffix `_2`, and the second of two such tags gets its
  /// number, as in `stock_5`.
  std::vector<std::string> offers = {};
  /// Allows or refuses each offered call, in place of the port's token. See
  /// `docs/reference/services.md#the-hook-for-callers`.
  ///
  /// It also decides each topic of a stream. The port calls it only while the application is ready.
  web::authorizer authorize = {};
};

} // namespace understudy
