// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/options/credentials.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace understudy::protocol {

/// Limits of a node's connections.
struct switchboard_options {
  connection_options connection = {};
  dialing_options dialing = {};
  /// Maximum number of connections. Nodes may open `strangers_max` more, so that clients cannot
  /// lock them out.
  ///
  /// It must be positive.
  std::size_t connections_max = 4'096;
  /// Advanced: maximum number of unidentified connections; > 0. The oldest is closed first (T4).
  std::size_t strangers_max = 128;
  /// A node that refuses connections counts as dead at once. The flag turns this off. See
  /// `docs/operating/networks.md#a-proxy-refuses-connections`.
  ///
  /// This applies to a node that was connected. Set it to false behind a proxy that refuses
  /// connections for its hosts. Then a node without a directory counts as gone only after a long
  /// silence.
  ///
  /// Flags: `--tolerate-refusals`.
  bool refused_means_ended = true;
};

/// The limits of a node's connections, and the credentials from `tcp_options`.
struct switchboard_inputs : switchboard_options {
  trust_options trust = {};
  /// Each connection uses the certificates that are current when it begins.
  std::optional<security::credentials> certificates = {};
};

/// Returns the errors in the options; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const switchboard_inputs& o) {
  auto found = complaints(o.connection);
  const auto require = [&](bool good, const char* text) {
    if (!good)
      found.emplace_back(text);
  };
  require(o.dialing.retry > interval{0}, "retry must be positive");
  require(o.dialing.retry_max >= o.dialing.retry, "retry_max must be at least retry");
  require(o.dialing.rest_after > interval{0}, "rest_after must be positive");
  require(o.connections_max > 0, "connections_max must be positive");
  require(o.strangers_max > 0, "strangers_max must be positive");
  require(!o.trust.require_certificate || o.certificates,
          "require_certificate needs certificates to be set");
  return found;
}

} // namespace understudy::protocol
