// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Removes marked members from the roster once they have no vote (M17).
///
/// The leader removes an evicted member immediately. A leaving member removes itself when it has
/// answered its open requests. The leader removes it only if it can no longer do so.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// Removes marked members, one at a time.
class dropper {
public:
  explicit dropper(std::shared_ptr<const monitor_inputs> options) : options_{std::move(options)} {}

  /// Takes the core's result of a change.
  void taken(const change_taken& what, instant now) {
    slot_.taken(what, now + options_->seat_retry);
  }

  void pump(monitor_context s) {
    if (!s.is_firm() || !slot_.is_free(s.view, s.now, s.out))
      return;
    for (const auto& m : s.view.newest.content->members) {
      if (m.id == s.self || has_vote(*s.view.newest.content, m.id))
        continue;
      const auto why = why_drop(m, s);
      if (!why)
        continue;
      s.out.tell(change_roster{.what = drop_member{m.id}, .id = slot_.begin(s.tickets)});
      return s.note(decision::drop, m.id, s.label(m.id) + " " + *why);
    }
  }

  [[nodiscard]] bool is_busy(const core_view& view) const { return slot_.is_open(view); }

private:
  [[nodiscard]] std::optional<std::string> why_drop(const member& who, monitor_context& s) const {
    if (who.status == standing::evicted)
      return "was evicted, and has no vote";
    if (who.status != standing::leaving)
      return std::nullopt;
    if (s.signs.is_gone(who, s.now))
      return "was leaving, and its process has ended";
    if (is_replaced(*options_, s, who))
      return "was leaving, and another node has replaced it";
    if (const auto overdue = overdue_at(*options_, s, who); s.now < overdue)
      s.out.wake(overdue);
    const auto since = s.signs.leaving_since(who.id);
    if (!since)
      return std::nullopt;
    const auto evict_after = s.view.committed.content->rules.evict_after();
    const auto due
        = std::max(*since + 2 * options_->leave_limit, s.signs.last(who.id) + evict_after);
    if (s.now >= due)
      return "has been leaving for " + in_ms(s.now - *since) + ", and is silent";
    s.out.wake(due);
    return std::nullopt;
  }

  std::shared_ptr<const monitor_inputs> options_;
  change_slot slot_ = {};
};

} // namespace understudy
