// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Simulates process faults for one of many nodes in a process, for tests and demos.

#include <understudy/actors/node_body.hpp>

namespace understudy::testing {

/// Ends a node as `kill -9` would. It sends no goodbye, and its waiting messages are lost. Its
/// peers detect that its actors have ended. Callers in this process still get a result, which is
/// `outcome_unknown` for a command in flight.
template <class Node> void crash(const Node& node) {
  node.body().crash();
}

/// Pauses a node permanently, as `kill -STOP` would. It neither handles nor sends messages. Calls
/// to it wait until it is stopped or crashed.
template <class Node> void freeze(const Node& node) {
  node.body().freeze();
}

} // namespace understudy::testing
