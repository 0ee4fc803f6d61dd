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
  /// HOST:PORT for other nodes and clients. Port 0 selects a free port.
  ///
  /// In a service, an empty address means no network. That is the default of the node program.
  std::string listen = "127.0.0.1:0";
  /// HOST:PORT at which peers reach the node. Set it behind NAT, or if the node listens on all
  /// addresses.
  ///
  /// Port 0 stands for the listening port.
  std::string advertise = {};
  /// PEM files for TLS between nodes. In C++, use `security::credentials::load`. See
  /// `docs/operating/access.md#between-nodes`.
  ///
  /// Both peers must present a certificate. A node's certificate must contain the node's name or
  /// `cluster_name`.
  ///
  /// Flags: `--certificate`, `--key`, `--authority`.
  std::optional<security::credentials> certificates = {};
  /// A certificate with this name is valid for any node.
  ///
  /// Empty: each node needs its own name.
  std::string cluster_name = {};
  /// File with a shared key that authenticates peers, but does not encrypt traffic. In C++, use
  /// `security::cluster_key::load`.
  ///
  /// It is an alternative to certificates. An attacker on the network path can still read and
  /// change later traffic.
  ///
  /// Flags: `--cluster-key`.
  std::optional<security::cluster_key> key = {};
  /// Listens beyond localhost without certificates or a key, so anyone who connects can act as a
  /// member.
  bool insecure = false;
  /// Advanced: timeout for connecting; > 0.
  interval connect_limit = std::chrono::seconds{1};
  /// Advanced: maximum protocol version, to behave like the previous release. From
  /// `protocol::version_min` to `newest_protocol()`.
  std::uint32_t protocol_max = newest_protocol();
  /// Limits of connections. They use at most half of the files that the process may open.
  protocol::switchboard_options limits = {};
  /// Time for which a busy thread polls before it sleeps, which lowers the latency. The flag turns
  /// polling off.
  ///
  /// From 0 (off) to 1 ms of processor time. Threads poll only in a dense stream of requests, and
  /// can then occupy two processors.
  ///
  /// Flags: `--no-polling`.
  interval poll_limit = std::chrono::microseconds{100};
  /// Advanced: the profile whose times these options have. `set_timing` records it, to recognize
  /// the times that you changed.
  timing times_of = timing::standard;
  /// A key that the node also accepts while you change the key. See
  /// `docs/operating/access.md#change-the-cluster-key`.
  ///
  /// This process opens its own connections with `key`.
  ///
  /// Flags: `--second-cluster-key`.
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
