// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstdint>
#include <string>

namespace understudy {

/// The id and address of a node. A `node` converts to it.
struct contact {
  member_id id = {};
  std::string address = {};
};

/// The threads of a node's actors. `actors/shell/workplace.hpp` has the details.
enum class placement : std::uint8_t {
  /// Each actor has its own thread, so elections and deadlines never wait for the application's
  /// actors.
  detached_core = 0,
  /// Everything shares the actor system's threads. For many nodes in a process, and for tests on
  /// CAF's deterministic scheduler.
  scheduled = 1,
  /// Everything that passes commands on runs in the thread that serves the sockets. The state
  /// machine, callbacks and disks have other threads. Without a network, this is `detached_core`.
  event_loop = 2,
};

[[nodiscard]] constexpr const char* enumerators(placement) {
  return "detached_core scheduled event_loop";
}

} // namespace understudy
