// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <optional>

namespace understudy {

/// Tracks one change that was sent to the core. The next change waits until the view shows it.
/// After a refusal the slot stays blocked for a while, to avoid a busy loop.
class change_slot {
public:
  [[nodiscard]] bool is_free(const core_view& view, instant now, outbox& out) const {
    const bool is_held = now < hold_until_ && (!base_ || *base_ == view.newest.index);
    if (is_held)
      out.wake(hold_until_);
    return !is_held && !is_open(view);
  }

  /// Returns true while the core has not replied to the change, or the view does not show it.
  [[nodiscard]] bool is_open(const core_view& view) const {
    return asked_ || view.newest.index < expected_;
  }

  /// Returns the ticket for the next change. If the change requires the configuration `base`, a
  /// newer configuration ends the pause after a refusal.
  [[nodiscard]] ticket begin(ticket_sequence& tickets, std::optional<log_index> base = {}) {
    base_ = base;
    hold_until_ = {};
    return asked_ = tickets.next();
  }

  /// Takes the core's result of a change. Returns true if it is the change of this slot.
  bool taken(const change_taken& what, instant hold_until) {
    if (!asked_ || what.id != asked_)
      return false;
    asked_ = {};
    if (what.index)
      expected_ = *what.index;
    else
      hold_until_ = hold_until;
    return true;
  }

private:
  ticket asked_ = {};
  std::optional<log_index> base_ = {}; ///< the configuration that the last change required
  log_index expected_ = {};            ///< log index of the last change
  instant hold_until_ = {};            ///< earliest retry after a refusal
};

} // namespace understudy
