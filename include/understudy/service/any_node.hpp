// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A handle for the calls of a node that do not depend on its state machine.

#include <understudy/node.hpp>

namespace understudy::web {

/// Stands for the unknown state machine of a node. No node runs it.
struct unknown_machine {
  struct nothing {
    using reply = bool;
  };
  using commands = understudy::commands<nothing>;
  static bool apply(const nothing&) { return false; }
};

using any_node = node<unknown_machine>;

} // namespace understudy::web
