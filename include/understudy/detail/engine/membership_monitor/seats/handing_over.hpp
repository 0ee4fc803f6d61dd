// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hands leadership back if this node should not lead (S5).

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// Hands leadership back. A leader that is evicted or stops does so as soon as it can. A listener
/// that won an election does so once all voters are in contact and there is no seat for it.
class hand_back {
public:
  explicit hand_back(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// `planned` is the newest result of plan(). With `must_stay`, only a marked leader hands over.
  void pump(monitor_context s, const std::optional<plan_result>& planned, bool must_stay) {
    if (!s.is_firm()) {
      told_ = {};
      return;
    }
    const auto why = reason(s, planned, must_stay);
    const auto to = why.empty() ? member_id{} : best_successor(s.view, s.self);
    if (!to) {
      told_ = {};
      return;
    }
    if (s.now >= next_) {
      next_ = s.now + options_->seat_retry;
      s.out.tell(transfer_leadership{to});
      if (std::exchange(told_, to) != to)
        s.note(decision::hand_back, to, formatted("leadership goes to {}: {}", s.label(to), why));
    }
    s.out.wake(next_);
  }

private:
  /// Returns the reason to hand back now, or an empty text.
  [[nodiscard]] static std::string
  reason(const monitor_context& s, const std::optional<plan_result>& planned, bool must_stay) {
    const auto& now = *s.view.newest.content;
    const auto* own = find(now, s.self);
    if (own && own->status == standing::evicted)
      return "this node is evicted";
    if (own && own->stopping && detail::is_caught_up(s.view, best_successor(s.view, s.self)))
      return "this node is about to stop";
    if (must_stay || has_vote(now, s.self) || !planned || !is_at_rest(planned->reason))
      return {};
    if (std::ranges::contains(claimants(now), s.self))
      return {}; // this node may still get a seat
    for (auto id : detail::sitting(now))
      if (!detail::is_in_contact(s.view, id))
        return {}; // this voter's seat may become free
    return "this node does not vote, and every voter answers";
  }

  std::shared_ptr<const monitor_inputs> options_;
  member_id told_ = {}; ///< the successor that was named last
  instant next_ = {};
};

} // namespace understudy
