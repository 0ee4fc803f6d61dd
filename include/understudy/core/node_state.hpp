// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstdint>

namespace understudy {

/// The role of a node in the cluster.
enum class role : std::uint8_t {
  joining = 0,            ///< has not entered, or does not know yet that it has
  listener = 1,           ///< in the roster, without a vote
  temporary_listener = 2, ///< a listener that becomes a voter when the count is odd again
  follower = 3,
  candidate = 4,
  leader = 5,
};

/// The subject of a line in the journal.
enum class decision : std::uint8_t {
  plan = 0,          ///< the plan for the voters has changed
  eviction = 1,      ///< a member is marked as evicted
  drop = 2,          ///< a departed member is removed from the roster
  passed_over = 3,   ///< a member lags or is out of reach, so the next in line gets the seat
  hand_back = 4,     ///< leadership goes to a voter
  instruction = 5,   ///< an operator or a leaving node sent an admin request
  leave = 6,         ///< a step of this node's own leave
  reinstatement = 7, ///< a marked voter gets its rank back
  move = 8,          ///< a member has another address
};

/// The way in which a node ends when its process has to stop.
enum class stop_kind : std::uint8_t {
  leave = 0,      ///< `node::leave`
  shut_down = 1,  ///< `node::shut_down`
  step_aside = 2, ///< `node::step_aside`
};

[[nodiscard]] constexpr const char* enumerators(stop_kind) {
  return "leave shut_down step_aside";
}

/// The step that a leaving node has reached. A node that only stops skips `drop_out`, and
/// `announce` too unless it steps aside.
enum class leave_step : std::uint8_t {
  none = 0,      ///< the node stays
  announce = 1,  ///< waiting for the mark to commit, and in a stop for the leader's decision
  hand_over = 2, ///< passing on leadership, and the seat if the node leaves
  drain = 3,     ///< waiting for the replies to open requests
  drop_out = 4,  ///< waiting for the removal from the roster
  ended = 5,
};

/// The result of a leave.
enum class leave_outcome : std::uint8_t {
  left = 0,        ///< it has passed on its seat, answered its calls and left the roster
  last_member = 1, ///< it only stops: no member would be left in the cluster
  timed_out = 2,   ///< the time limit passed; `detail` names the unfinished step
  kept_seat = 3,   ///< it only stops: a durable node resumes its place when it starts again
};

[[nodiscard]] constexpr const char* enumerators(leave_outcome) {
  return "left last_member timed_out kept_seat";
}

} // namespace understudy
