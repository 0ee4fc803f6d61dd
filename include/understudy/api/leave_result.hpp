// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/node_state.hpp>

#include <string>

namespace understudy {

/// The result of `node::leave` and `node::shut_down`.
struct leave_result {
  leave_outcome how = leave_outcome::left;
  std::string detail = {}; ///< the unfinished step, if leaving timed out
};

} // namespace understudy
