// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/cluster/protocol/switchboard_options.hpp>
#include <understudy/detail/runtime/timing/profiles.hpp>
#include <understudy/options/cluster_key.hpp>
#include <understudy/options/credentials.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// Returns `protocol::version_max`, whose header takes long to compile.
[[nodiscard]] UNDERSTUDY_SEAM std::uint32_t newest_protocol();

/// Options for the TCP connections of a node or client.
struct tcp_options {
  /// HOST:PORT to listen on. Port 0 selects any free port.
  std::string listen = "127.0.0.1:0";
  /// HOST:PORT at which peers reach the node, if it differs from `listen`. Set it behind NAT, or if
  /// the node listens on all addresses. Port 0 stands for the listening port.
  std::string advertise = {};
  /// Enables TLS. Both peers must present a certificate. A node's certificate must contain the
  /// node's name or `cluster_name`.
  std::optional<security::credentials> certificates = {};
  /// A certificate with this name is valid for any node. Empty: each node needs its own name.
  std::string cluster_name = {};
  /// A key that both peers must prove, as an alternative to certificates. An attacker on the
  /// network path can still read and change later traffic.
  std::optional<security::cluster_key> key = {};
  /// Allows listening beyond localhost without certificates or a key. Anyone who can connect can
  /// then act as a member.
  bool insecure = false;
  interval connect_limit = std::chrono::seconds{1}; ///< timeout for connecting; > 0
  /// Maximum protocol version, to behave like the previous release. From `protocol::version_min` to
  /// `newest_protocol()`.
  std::uint32_t protocol_max = newest_protocol();
  /// Limits of connections. They use at most half of the files that the process may open.
  protocol::switchboard_options limits = {};
  /// Maximum processor time for which a thread of the node polls before it sleeps; 0 to 1 ms.
  /// Threads poll only in a dense stream of requests, to lower the latency. 0 turns polling off.
  interval poll_limit = std::chrono::microseconds{100};
  timing times_of = timing::standard; ///< the profile whose times `set_timing` wrote
  /// A key that peers may prove in place of `key`, while the cluster changes its key. This process
  /// opens its own connections with `key`.
  std::optional<security::cluster_key> second_key = {};
};

/// Writes the times of a profile now: see `set_timing` of `node_options`.
inline void set_timing(tcp_options& o, timing to) {
  const detail::profile_change change{to, std::exchange(o.times_of, to)};
  detail::adapt(o.limits.connection, change);
  detail::adapt(o.limits.dialing, change);
  detail::time_setter{o, change}(&tcp_options::connect_limit, 500, 4'000);
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/transport/tcp_options.ipp>
#endif
