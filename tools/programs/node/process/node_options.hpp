// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts the program's options to those of a service.

#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/security/cluster_key.hpp>
#include <understudy/security/credentials.hpp>
#include <understudy/service.hpp>
#include <understudy/transport/tcp_network.hpp>

#include "../store/key_value.hpp"
#include "../store/service.hpp"
#include "command_line.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace node_program {

[[nodiscard]] inline understudy::interval seconds(double s) {
  return std::chrono::duration_cast<understudy::interval>(std::chrono::duration<double>{s});
}

/// The certificates and the cluster key that authenticate nodes to each other.
struct trust {
  std::optional<understudy::security::credentials> certificates = {};
  std::optional<understudy::security::cluster_key> key = {};
};

/// Reads the certificate and key files. A failure names the invalid file.
[[nodiscard]] inline understudy::expected<trust> read_trust(const program_options& from) {
  trust made;
  if (!from.certificate.empty()) {
    auto read = understudy::security::credentials::load(
        {.certificate = from.certificate, .key = from.key, .authority = from.authority});
    if (!read)
      return tl::unexpected<understudy::failure>{std::move(read.error())};
    made.certificates = std::move(*read);
  }
  if (!from.cluster_key.empty()) {
    auto read = understudy::security::cluster_key::load(from.cluster_key);
    if (!read)
      return tl::unexpected<understudy::failure>{std::move(read.error())};
    made.key = std::move(*read);
  }
  return made;
}

[[nodiscard]] inline understudy::tcp_options make_tcp_options(const program_options& from,
                                                              const trust& trusted) {
  understudy::tcp_options made{.listen = from.listen,
                               .advertise = from.advertise,
                               .certificates = trusted.certificates,
                               .cluster_name = from.cluster_name,
                               .key = trusted.key,
                               .insecure = from.insecure};
  if (from.no_polling)
    made.poll_limit = {};
  made.limits.refused_means_ended = !from.tolerate_refusals;
  return made;
}

/// Returns the node's options. `from` must be valid, as checked by `complaints`.
[[nodiscard]] inline understudy::expected<understudy::node_options>
make_node_options(const program_options& from, const trust& trusted) {
  understudy::node_options made{.name = from.name,
                                .found = from.found,
                                .expect = static_cast<std::uint32_t>(from.expect),
                                .directory = from.data,
                                .rejoin = true};
  made.zone = from.zone;
  made.listener = from.listener;
  made.monitor.lag_max = seconds(from.lag_max);
  made.timing = understudy::timing_named(from.timing).value_or(made.timing);
  made.rules.max_voters = static_cast<std::uint32_t>(from.max_voters);
  made.rules.min_voters = std::min(made.rules.min_voters, made.rules.max_voters);
  made.rules.command_bytes_max = key_value::command_bytes_max;
  made.forwarder.wait_for_window = true; // all callers without a session share the node's window
  made.watch_reserve_bytes = watch_backlog_bytes;
  if (from.leave_limit > 0)
    made.monitor.leave_limit = seconds(from.leave_limit);
  if (from.listen.empty())
    return made;
  for (const auto& place : from.seeds) {
    auto seed = understudy::tcp_seed(place);
    if (!seed)
      return tl::unexpected<understudy::failure>{std::move(seed.error())};
    made.seeds.push_back(std::move(*seed));
  }
  made.network = understudy::over_tcp(make_tcp_options(from, trusted));
  return made;
}

/// Reads the certificates of the node. `from` must be valid.
[[nodiscard]] inline understudy::expected<understudy::service_options>
make_service_options(const program_options& from) {
  const auto trusted = read_trust(from);
  auto node = trusted.and_then([&](const trust& read) { return make_node_options(from, read); });
  if (!node)
    return tl::unexpected{std::move(node.error())};
  const http_limits limits{.connections_max = static_cast<std::size_t>(from.http_connections)};
  return understudy::service_options{.node = std::move(*node),
                                     .tcp = make_tcp_options(from, *trusted),
                                     .admin = {.listen = from.admin,
                                               .access = from.admin_port,
                                               .insecure = from.insecure,
                                               .probes = from.http,
                                               .probe_access = from.http_port,
                                               .probe_limits = limits,
                                               .host = advertised_host(from)},
                                     .restore = from.restore,
                                     .recover = from.recover,
                                     .drain = seconds(from.drain),
                                     .leave_on_stop = from.leave_on_stop,
                                     .leave_limit = seconds(from.leave_limit),
                                     .log_level = level_named(from.log_level).value_or(level::info),
                                     .directory_option = "--data",
                                     .restore_option = "--restore"};
}

} // namespace node_program
