// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/options/cluster_key.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace understudy::protocol {

/// Maximum size of a hello. Its name has up to 255 bytes.
inline constexpr std::size_t hello_bytes_max = 512;

/// Everything that the peer must prove.
struct trust_options {
  std::optional<security::cluster_key> key = {}; ///< the key that both peers must have
  bool require_certificate = false; ///< the driver must have called `connection::certified`
  /// A certificate for this DNS name is valid for all nodes of the cluster. Empty: each node needs
  /// a certificate with its own name.
  std::string cluster_name = {};
  std::string service = {}; ///< the name that both peers must send; empty: any
  std::optional<security::cluster_key> second_key
      = {};                            ///< an opener may prove it in place of `key`
  std::vector<std::string> kinds = {}; ///< if both peers have some, they must share one
};

/// Limits of a connection.
struct connection_options {
  /// Advanced: time for a peer to identify itself; > 0.
  interval hello_patience = std::chrono::seconds{2};
  /// Advanced: silence before a ping; > 0. At most half of `silence_max` applies.
  interval probe_after = std::chrono::milliseconds{500};
  /// Time of silence after which a connection is closed.
  ///
  /// It must be positive.
  interval silence_max = std::chrono::seconds{1};
  /// Maximum size of a message, and therefore of a call. Give all nodes the same value. See
  /// `docs/reference/guarantees.md#the-size-of-a-call`.
  ///
  /// It limits the body of a frame.
  std::size_t body_bytes_max = std::size_t{8} << 20;
  /// Maximum size of a connection's send queue.
  ///
  /// It must be positive.
  std::size_t queue_bytes_max = std::size_t{16} << 20;
  /// Size of the unread replies at which a client is disconnected.
  ///
  /// It is at least `queue_bytes_max`. The limit does not apply to nodes.
  std::size_t unread_bytes_max = std::size_t{64} << 20;
  /// Time after which a peer is disconnected if it reads nothing while its replies fill half of the
  /// send queue.
  ///
  /// It is at least `silence_max`. With more than half of `queue_bytes_max` in replies, the node
  /// also reads no requests.
  interval stall_max = std::chrono::seconds{10};
  /// Advanced: maximum size of one write; > 0.
  std::size_t write_bytes = std::size_t{256} << 10;
};

/// The limits of a connection, and what its peer must prove.
struct connection_inputs : connection_options {
  trust_options trust = {};
};

/// Returns the errors in the options; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const connection_options& o) {
  std::vector<std::string> found;
  const auto require = [&](bool good, const char* text) {
    if (!good)
      found.emplace_back(text);
  };
  require(o.hello_patience > interval{0}, "hello_patience must be positive");
  require(o.probe_after > interval{0}, "probe_after must be positive");
  require(o.silence_max > interval{0}, "silence_max must be positive");
  require(o.stall_max >= o.silence_max, "stall_max must be at least silence_max");
  require(o.body_bytes_max >= hello_bytes_max,
          "body_bytes_max must be at least 512, the maximum size of a hello");
  require(o.queue_bytes_max > 0, "queue_bytes_max must be positive");
  require(o.unread_bytes_max >= o.queue_bytes_max,
          "unread_bytes_max must be at least queue_bytes_max");
  require(o.write_bytes > 0, "write_bytes must be positive");
  return found;
}

/// Limits of attempts to connect.
struct dialing_options {
  /// Advanced: wait after the first failed attempt. It doubles with each further failure; > 0.
  interval retry = std::chrono::milliseconds{20};
  /// Advanced: maximum wait between attempts to connect; >= `retry`.
  interval retry_max = std::chrono::milliseconds{500};
  /// Advanced: time without messages after which attempts to connect end; > 0.
  interval rest_after = std::chrono::seconds{10};
  /// Advanced: time for which a node that resumes waits for the voters, and for its former address,
  /// to accept a connection. They may detect that its directory is a copy.
  interval start_patience = std::chrono::milliseconds{300};
};

} // namespace understudy::protocol
