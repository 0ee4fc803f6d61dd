// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/recovered_state.hpp>

#include <cstdint>
#include <functional>

namespace understudy::testing {

/// Optional callbacks from a run to its creator.
struct simulation_hooks {
  /// Returns true if a node whose leave timed out may end now. If unset, it ends at once.
  std::function<bool(member_id)> may_end = {};

  /// Returns the newest state machine version that a starting node knows, given the content of its
  /// disk. If unset, the version is 1.
  std::function<std::uint32_t(member_id, const recovered_state&)> build = {};
};

} // namespace understudy::testing
