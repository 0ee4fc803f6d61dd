// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Formats a node's events as text, and selects the warnings among them.

#include <understudy/core/errors.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstdint>
#include <functional>
#include <ostream>
#include <sstream>
#include <string>
#include <string_view>

namespace understudy {

[[nodiscard]] constexpr std::string_view to_string(node_event::kind what) {
  using enum node_event::kind;
  switch (what) {
  case founded:
    return "founded";
  case entered:
    return "entered";
  case role_changed:
    return "role_changed";
  case leader_changed:
    return "leader_changed";
  case roster_changed:
    return "roster_changed";
  case voters_changed:
    return "voters_changed";
  case settings_differ:
    return "settings_differ";
  case source_changed:
    return "source_changed";
  case copies_changed:
    return "copies_changed";
  case machine_failed:
    return "machine_failed";
  case enter_failed:
    return "enter_failed";
  case node_stopped:
    return "node_stopped";
  case protocol_violation:
    return "protocol_violation";
  case decided:
    return "decided";
  case evicted:
    return "evicted";
  case leaving:
    return "leaving";
  case left:
    return "left";
  case reconciled:
    return "reconciled";
  case storage_full:
    return "storage_full";
  case storage_ready:
    return "storage_ready";
  case diverged:
    return "diverged";
  case snapshot_warning:
    return "snapshot_warning";
  case current_state:
    return "current_state";
  case process_ended:
    return "process_ended";
  case types_doubtful:
    return "types_doubtful";
  case storage_slow:
    return "storage_slow";
  case storage_fast:
    return "storage_fast";
  case machine_resumed:
    return "machine_resumed";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, node_event::kind what) {
  return out << to_string(what);
}

/// Writes an event as `leader_changed alpha at 4: ...`, omitting unset fields.
UNDERSTUDY_SEAM std::ostream& operator<<(std::ostream& out, const node_event& e);

/// Returns true if an operator may have to act on the event.
[[nodiscard]] constexpr bool is_warning(node_event::kind what) {
  using enum node_event::kind;
  return what == settings_differ || what == machine_failed || what == enter_failed
         || what == node_stopped || what == protocol_violation || what == evicted
         || what == storage_full || what == diverged || what == snapshot_warning
         || what == types_doubtful || what == storage_slow;
}

/// Returns the beginning of a node's log lines.
[[nodiscard]] inline std::string log_prefix(const std::string& node_name) {
  return "understudy: node " + node_name + ": ";
}

/// Takes a node's warnings, a line each, without a line end.
using log_sink = std::function<void(std::string_view line)>;

/// Writes a warning to the standard error stream. Drops and counts warnings while the stream is
/// full, so that a node never waits for the reader of its log.
UNDERSTUDY_SEAM void log_to_stderr(std::string_view line);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/observe/events.ipp>
#endif
