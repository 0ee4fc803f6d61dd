// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The limits and the counters of an HTTP server.
///
/// The node reserves open files for its storage: an eighth of the process's limit plus 16, but at
/// most a quarter. With fewer free files than twice that reserve, it refuses HTTP connections,
/// except for probes and the admin port. Below the reserve, it also refuses clients. Other nodes
/// may use an eighth of the reserve.
///
/// Incomplete headers may use 32 MiB a port. That limit, and the limit of all requests and
/// responses, refuse only headers, requests and values above 16 KiB.

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace understudy::web {

struct http_limits {
  /// Maximum number of connections to the HTTP port, without streams. A service with `admin.offers`
  /// defaults to 10,000.
  ///
  /// Further requests receive 503. The default of 10,000 comes from `service_options_from` or
  /// `run_service(argc, argv, ...)`, and also applies to the node program.
  std::size_t connections_max = 10'000;
  /// Advanced: connections that a full port still accepts, for one probe or refusal each.
  std::size_t extra_max = 256;
  /// Maximum number of streaming responses. Further requests receive 503.
  std::size_t streams_max = 2'048;
  /// Maximum size of all requests and responses in memory. Beyond it, large ones receive 503.
  std::size_t buffered_bytes_max = std::size_t{256} << 20;
  /// Maximum size of a request's body.
  ///
  /// The default holds two values in JSON.
  std::size_t body_bytes_max = (2 << 20) + (64 << 10);
  /// Maximum size of the request line and all headers.
  std::size_t header_bytes_max = 64 << 10;
  /// Advanced: maximum size of the request line, or of one header.
  std::size_t line_bytes_max = 8'192;
  /// Advanced: maximum size of a decoded path. The default exceeds any path of the API.
  std::size_t path_bytes_max = 1'024;
  /// Maximum time between two requests of a connection.
  std::chrono::seconds idle_max{30};
  /// Advanced: maximum time to receive a request, from its first byte to its last.
  std::chrono::seconds request_max{30};
  /// Advanced: maximum time to send a response.
  std::chrono::seconds answer_max{30};
  /// Advanced: a socket from this number on is an extra connection. The limit of open files lowers
  /// it.
  std::size_t descriptor_end = SIZE_MAX;

  /// Returns limits that leave descriptors to the node, in a process that can have `files`.
  [[nodiscard]] http_limits for_descriptors(std::size_t files) const {
    auto fitted = *this;
    fitted.connections_max = std::min(connections_max, files / 2 + 1);
    fitted.streams_max = std::min(streams_max, files / 8 + 1);
    fitted.extra_max = std::min(extra_max, files / 32 + 1);
    return fitted;
  }
};

/// The limit for which a server refuses a request.
enum class http_shortage : std::uint8_t { connections = 0, streams = 1, memory = 2 };

/// Counters of the HTTP server. Safe from any thread.
struct http_counters {
  std::array<std::atomic<std::uint64_t>, 6> answers = {};  ///< by the first digit of the status
  std::array<std::atomic<std::uint64_t>, 3> refusals = {}; ///< by `http_shortage`
  std::atomic<std::uint64_t> microseconds = 0;             ///< total time from request to response
  std::atomic<std::uint64_t> open = 0;                     ///< requests
  std::atomic<std::uint64_t> connections = 0;
  const std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();

  [[nodiscard]] std::uint64_t refused_for(http_shortage what) const {
    return refusals[static_cast<std::size_t>(what)];
  }
};

} // namespace understudy::web
