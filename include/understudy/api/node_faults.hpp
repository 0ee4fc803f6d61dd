// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Simulates process faults for one of many nodes in a process, for tests and demos.

#include <understudy/detail/runtime/api/node_body.hpp>

namespace understudy::testing {

/// Terminates a node's actors immediately, like `kill -9`, and discards their queued messages.
/// Other nodes detect the termination. Every open call gets a result: a command in flight fails
/// with `outcome_unknown`.
template <class Node> void crash(const Node& node) {
  node.body().crash();
}

/// Pauses a node permanently, as `kill -STOP` would. It neither handles nor sends messages. Calls
/// to it wait until it is stopped or crashed.
template <class Node> void freeze(const Node& node) {
  node.body().freeze();
}

} // namespace understudy::testing
