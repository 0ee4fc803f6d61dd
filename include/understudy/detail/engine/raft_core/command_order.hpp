// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the commands of a node or client from overtaking each other in the log.
///
/// The leader appends an ordered command only if each lower number of its session is settled:
///
/// - This leader has appended that number, so the log decides it first.
/// - Or it is less than the `answered_below` of an appended command. The session table then refuses
///   a late copy.
/// - Or the sender knows its final result, and leaves it out of `request::follows`.
///
/// A new leader knows of no number, so each sender begins again with its oldest open command.

#include <understudy/core/settings.hpp>
#include <understudy/detail/base/core/log/entry.hpp>

#include <algorithm>
#include <unordered_map>

namespace understudy::detail {

/// The ordered commands that a leader has appended in its term.
class command_order {
public:
  /// Returns true if `c` may be the next entry, and then counts it as appended. `rules` are the
  /// newest in the log. The session table would leave a command beyond their window undecided.
  [[nodiscard]] bool admits(const command& c, request_number follows, const settings& rules) {
    if (next_.size() / 2 > rules.sessions_max)
      next_.clear(); // most have ended, and the other senders repeat their open commands
    auto& next = next_[c.session];
    if (follows > std::max(next, c.answered_below)
        || c.number - c.answered_below >= rules.session_window)
      return false;
    next = std::max(next, c.number.next());
    return true;
  }

private:
  std::unordered_map<session_id, request_number> next_; ///< all lower numbers are settled
};

} // namespace understudy::detail
