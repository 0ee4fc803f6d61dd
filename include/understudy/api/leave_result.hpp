// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/node_state.hpp>

#include <string>

namespace understudy {

/// The result of `node::leave`, `node::step_aside` and `node::shut_down`.
struct leave_result {
  leave_outcome how = leave_outcome::left;
  std::string detail = {};   ///< the unfinished step, if leaving timed out
  bool without_seat = false; ///< with `kept_seat`: the node has stepped aside, and has no vote
  /// The harm that the stop may do to the other members, and the remedy; empty: none is known.
  std::string warning = {};
};

} // namespace understudy
