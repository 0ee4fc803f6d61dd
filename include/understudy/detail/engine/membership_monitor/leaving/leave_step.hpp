// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/node_state.hpp>

#include <string_view>

namespace understudy {

[[nodiscard]] constexpr std::string_view to_string(leave_step step) {
  switch (step) {
  case leave_step::none:
    return "none";
  case leave_step::announce:
    return "announce";
  case leave_step::hand_over:
    return "hand over";
  case leave_step::drain:
    return "drain";
  case leave_step::drop_out:
    return "drop out";
  case leave_step::ended:
    return "ended";
  }
  return "unlisted";
}

} // namespace understudy
