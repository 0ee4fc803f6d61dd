// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>
#include <understudy/parts/node_part.hpp>

#include <cstdint>
#include <functional>

namespace understudy::testing::detail {

/// The membership monitor of an earlier release, for simulated nodes that run beside new ones.
struct earlier_release {
  std::uint32_t protocol = 0; ///< the newest version that the release knows
  node_part monitor = {};     ///< takes the place of the built-in monitor
  /// Writes the status of the monitor of a running node.
  std::function<void(member_id, status_notes&)> report = {};
};

} // namespace understudy::testing::detail
