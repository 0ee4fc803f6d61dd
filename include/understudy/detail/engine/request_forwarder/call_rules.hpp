// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// States which phases and flags an open call may have. The simulator checks these rules.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/engine/request_forwarder/call.hpp>

#include <variant>

namespace understudy::detail {

/// Returns true if a call may change its phase in this way. A new call is `held`.
[[nodiscard]] constexpr bool may_enter(call_phase next, call_phase from) {
  using enum call_phase;
  switch (next) {
  case held:
    return true;
  case sent:
  case proposed:
  case reading:
    return from == held;
  case asking:
    return from == held || from == sent || from == reading || from == asking;
  case paused:
    return from != paused && from != parked && from != waiting;
  case parked:
    return from == held || from == paused || from == sent || from == proposed;
  case waiting:
    return from == held || from == parked;
  }
  return false;
}

/// Only this function changes the phase of a call.
inline void enter(call& c, call_phase next) {
  UNDERSTUDY_ASSERT(may_enter(next, c.phase), "a call takes its phases in a legal order");
  c.phase = next;
}

/// Returns the rule that the fields of an open call break, or null.
[[nodiscard]] inline const char* broken_rule(const call& c) {
  using enum call_phase;
  const auto* written = std::get_if<command>(&c.body);
  const bool is_query = !is_write(c.body);
  const bool has_number = written && written->session;
  if (c.from.peer() && (c.offline || c.http || c.lane != call_lane::plain))
    return "a peer's call has no flag of this process";
  if (((c.from.is_own() || c.offline) && !written)
      || (c.from.is_internal() && (written || is_query)))
    return "an own or offline call is a command, and an internal call concerns a session";
  if ((c.crowded || c.settling || c.phase == parked) && !c.from.is_own())
    return "only an own command is crowded, settled or parked";
  if ((c.doubtful && is_query) || (c.reads_here && !is_query) || (c.settling && !c.doubtful))
    return "only a write is in doubt, only such a write is settled, and only a query reads here";
  if (is_query ? c.phase == proposed : c.phase == reading || c.phase == asking)
    return "a write goes to the log, and a query to the replica";
  if (c.phase == waiting && (!written || c.doubtful || c.flight.bytes > 0))
    return "only a command without an effect or a share of the window waits in the line";
  if (c.from.is_own() && has_number == (c.phase == waiting))
    return "an own command has a number exactly if it has left the line";
  if ((c.phase == sent && !c.at)
      || (c.from.is_last_hop() && (c.phase == sent || c.phase == paused)))
    return "a sent call has a target, and a forwarded call has one attempt at this node";
  return c.due > c.deadline ? "a call is due by its deadline" : nullptr;
}

} // namespace understudy::detail
