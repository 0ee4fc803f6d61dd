// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the options of a service from CAF's configuration.

#include <understudy/core/seam.hpp>
#include <understudy/http/port_checks.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/transport/config_options.hpp>
#include <understudy/transport/option_group.hpp>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

template <class Visit>
void each_port_option(const std::string& port, web::port_options& o, Visit& option) {
  option(port + "-certificate", o.certificate, "PEM file with the certificate of this port");
  option(port + "-key", o.key, "PEM file with the key of that certificate");
  option(port + "-token-file", o.token_file, "file with the tokens that this port accepts");
}

template <class Visit>
void each_service_option(service_options& o, std::string& level, Visit& option) {
  option("admin", o.admin.listen, "HOST:PORT for nodectl, the live page, probes and metrics");
  each_port_option("admin", o.admin.access, option);
  option("admin-read-token-file", o.admin.access.read_token_file,
         "file with tokens that only read");
  option("admin-url", o.admin.access.url, "URL at which browsers reach the admin port");
  option("admin-allow-origin", o.admin.access.allowed_origins, "web pages that may use that port");
  option("probes", o.admin.probes, "HOST:PORT for only /livez, /readyz and /metrics");
  each_port_option("probes", o.admin.probe_access, option);
  option("restore", o.restore, "backup from which an empty directory founds a cluster");
  option("recover", o.recover, "backup or remains from which this start founds a cluster");
  option("verify", o.verify, "only check that this backup can be restored");
  option("drain", o.drain, "time for which /readyz fails before the node stops");
  option("stop-limit", o.stop_limit, "time for the application's actors and threads to end");
  option("leave-on-stop", o.leave_on_stop, "leave at a signal, even with a directory");
  option("leave-limit", o.leave_limit, "time to leave the cluster; 0s: never leave at a signal");
  option("log-level", level, "debug, info, warning or error");
}

inline void check_service_options(const service_options& o, std::vector<std::string>& found) {
  for (const auto& [name, time] :
       {std::pair{"drain", o.drain}, {"stop-limit", o.stop_limit}, {"leave-limit", o.leave_limit}})
    if (time < interval{0} || time > std::chrono::hours{1})
      found.push_back(option_name(name) + " must be from 0 to 1 hour");
  if (o.restore.empty())
    return;
  if (o.node.found || !o.recover.empty())
    found.emplace_back("understudy.restore founds a new cluster, so remove found and recover");
  if (!o.node.seeds.empty() && o.node.expect == 0)
    found.emplace_back(
        "understudy.restore with seeds needs expect, so that only one node restores");
  if (o.node.directory.empty())
    found.emplace_back(
        "understudy.restore needs a directory, or each restart would return to the backup");
}

} // namespace detail

UNDERSTUDY_SEAM void add_service_options(caf::actor_system_config& config) {
  add_options(config);
  detail::option_declarer declare{config};
  service_options all;
  std::string level;
  detail::each_service_option(all, level, declare);
}

UNDERSTUDY_SEAM expected<service_options>
service_options_from(const caf::actor_system_config& config, service_options defaults) {
  auto& o = defaults;
  detail::option_reader reader{config};
  std::string level;
  detail::each_service_option(o, level, reader);
  auto found = reader.complaints();
  if (const auto named = web::level_named(level))
    o.log_level = *named;
  else if (!level.empty())
    found.push_back("understudy.log-level must be debug, info, warning or error, and is "
                    + web::in_quotes(level));
  if (found.empty() && o.verify.empty()) {
    if (!o.recover.empty() || !o.restore.empty())
      o.node.recover.emplace(); // such a node needs no seed
    o.node.rejoin = o.rejoin;
    auto node = node_options_from(config, std::move(o.node), o.tcp);
    if (!node)
      return tl::unexpected{std::move(node.error())};
    o.node = std::move(*node);
    o.rejoin = o.node.rejoin;
    o.node.recover.reset();
    o.admin.insecure = o.admin.insecure || o.tcp.insecure;
    if (o.admin.host == web::host_name())
      o.admin.host = web::host_in(o.tcp.advertise.empty() ? o.tcp.listen : o.tcp.advertise);
    detail::check_service_options(o, found);
  }
  return detail::one_failure(found).map([&] { return std::move(o); });
}

} // namespace understudy
