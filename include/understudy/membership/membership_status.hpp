// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/membership/leave_step.hpp>
#include <understudy/membership/plan_result.hpp>

#include <cstdint>
#include <optional>
#include <ostream>
#include <string_view>

namespace understudy {

/// The membership state of a node.
enum class membership : std::uint8_t {
  founding = 0, ///< started with `found` set, and has not founded a cluster yet
  entering = 1, ///< asks for admission, or catches up to the entry that admitted it
  member = 2,   ///< is in a committed roster
  failed = 3,   ///< cannot found or enter, or was evicted; a restart may succeed
};

[[nodiscard]] constexpr std::string_view to_string(membership state) {
  switch (state) {
  case membership::founding:
    return "founding";
  case membership::entering:
    return "entering";
  case membership::member:
    return "member";
  case membership::failed:
    return "failed";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, membership m) {
  return out << to_string(m);
}

/// The status of the membership monitor.
struct membership_status {
  membership state = membership::entering;
  failure obstacle = {}; ///< the reason why the node has failed or still waits
  leave_step leaving = leave_step::none;
  std::optional<plan_result> plan = {}; ///< the newest plan; only on the leader
};

} // namespace understudy
