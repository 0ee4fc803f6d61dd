// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>

#include <memory>

namespace understudy {

/// The shared state of a node and its replica, for a new `keeper_actor`.
struct keeper_task {
  std::shared_ptr<node_context> shared = nullptr;
  replica state;
  /// See core/tools/polling_rule.hpp. Only for an actor with its own thread.
  interval poll_limit{0};
};

} // namespace understudy
