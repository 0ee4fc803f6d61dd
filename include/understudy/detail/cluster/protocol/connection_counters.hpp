// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstddef>
#include <cstdint>

namespace understudy {

/// Statistics of a node's connections to other processes, since its start.
struct connection_counters {
  std::size_t open = 0;             ///< currently open, accepted or dialed
  std::uint64_t accepted = 0;       ///< opened by peers
  std::uint64_t dialed = 0;         ///< opened by this node
  std::uint64_t refused = 0;        ///< closed immediately because there were too many
  std::uint64_t faulty = 0;         ///< closed because the peer misbehaved or was silent
  std::uint64_t dropped = 0;        ///< messages dropped for lack of a connection or queue space
  std::uint64_t sent_bytes = 0;     ///< wire bytes passed to the operating system
  std::uint64_t received_bytes = 0; ///< wire bytes read from the operating system

  friend bool operator==(const connection_counters&, const connection_counters&) = default;
};

} // namespace understudy
