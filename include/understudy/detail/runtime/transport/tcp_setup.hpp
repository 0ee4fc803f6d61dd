// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks `tcp_options`, and derives the addresses and limits of connections from them.

#include <understudy/api/network_opener.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/switchboard_options.hpp>
#include <understudy/detail/cluster/protocol/versions.hpp>
#include <understudy/detail/runtime/timing/profiles.hpp>
#include <understudy/options/tcp_options.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

namespace understudy::detail {

/// Limits connections to half of the files that the process can open, and the extra connections of
/// nodes to a quarter. The rest stays free for the log.
inline void leave_room_for_files(protocol::switchboard_options& limits, std::size_t files) {
  limits.connections_max = std::min(limits.connections_max, std::max<std::size_t>(files / 2, 1));
  limits.strangers_max
      = std::min(limits.strangers_max, std::max<std::size_t>(limits.connections_max / 2, 1));
}

/// Returns `o` with the times of a profile.
[[nodiscard]] inline tcp_options adapted(tcp_options o, timing to) {
  if (to != timing::standard) // a client has no profile beside that of its options
    set_timing(o, to);
  return o;
}

/// Returns the limits of connections, and everything that a peer must prove.
[[nodiscard]] inline protocol::switchboard_inputs limits_of(const tcp_options& o,
                                                            const std::string& service = {}) {
  protocol::switchboard_inputs limits{o.limits};
  limits.certificates = o.certificates;
  limits.trust = {.key = o.key,
                  .require_certificate = o.certificates.has_value(),
                  .cluster_name = o.cluster_name,
                  .service = service,
                  .second_key = o.second_key};
  return limits;
}

/// The address to listen on, and the address that other nodes connect to.
struct tcp_places {
  protocol::endpoint listen;
  protocol::endpoint advertise;
};

[[nodiscard]] inline expected<tcp_places> places_of(const tcp_options& o) {
  if (o.second_key && !o.key)
    return fail(errc::invalid_option, "second_key needs key");
  auto listen = protocol::parse_host_and_port(o.listen);
  if (!listen)
    return fail(errc::invalid_option, "listen: " + listen.error().detail);
  auto advertise = *listen;
  if (!o.advertise.empty()) {
    auto said = protocol::parse_host_and_port(o.advertise);
    if (!said)
      return fail(errc::invalid_option, "advertise: " + said.error().detail);
    advertise = std::move(*said);
  }
  if (protocol::is_any_address(advertise.host))
    return fail(errc::invalid_option,
                "advertise: set the address at which other nodes can reach " + o.listen);
  if (!protocol::is_loopback(listen->host) && !o.certificates && !o.key && !o.insecure)
    return fail(errc::invalid_option, "listen: " + o.listen
                                          + " is reachable from other hosts; set certificates or "
                                            "key, or set insecure to let any host act as a member");
  std::string wrong;
  for (const auto& text : complaints(limits_of(o)))
    wrong += "; " + text;
  if (o.connect_limit <= interval{0})
    wrong += "; connect_limit must be positive";
  if (o.poll_limit < interval{0} || o.poll_limit > std::chrono::milliseconds{1})
    wrong += formatted("; poll_limit must be from 0 to 1 ms, and is {} ns", o.poll_limit.count());
  if (o.protocol_max < protocol::version_min || o.protocol_max > protocol::version_max)
    wrong += formatted("; protocol_max must be from {} to {}, and is {}", protocol::version_min,
                       protocol::version_max, o.protocol_max);
  if (!wrong.empty())
    return fail(errc::invalid_option, "network: " + wrong.substr(2));
  return tcp_places{std::move(*listen), std::move(advertise)};
}

[[nodiscard]] inline protocol::hello hello_of(const tcp_options& o, const network_wish& wish) {
  return {.protocol_max = o.protocol_max,
          .machine_version = wish.machine_version,
          .role = wish.is_client ? protocol::peer_role::client : protocol::peer_role::node,
          .id = wish.id,
          .start = wish.start,
          .name = wish.name};
}

} // namespace understudy::detail
