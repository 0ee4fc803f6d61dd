// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Measures how fast a line advances, and how long its HTTP callers wait before they hang up.

#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/core/tools/flow_factors.hpp>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace understudy::detail {

class line_forecast {
public:
  /// Records the turn of a call that has waited `since`.
  void note_turn(instant since, instant now) {
    if (newer_.time >= factors::pace_span)
      older_ = std::exchange(newer_, {});
    const auto gap = now - std::max(since, std::exchange(turn_at_, now));
    newer_ = {newer_.turns + 1, newer_.time + gap, std::max(newer_.longest, gap)};
  }

  /// Returns the time for `count` turns. It leaves out the longest gap, which may be a stall.
  [[nodiscard]] interval time_for(std::size_t count) const {
    const auto time = older_.time + newer_.time - std::max(older_.longest, newer_.longest);
    return time / std::max<std::int64_t>(older_.turns + newer_.turns - 1, 1)
           * static_cast<std::int64_t>(count);
  }

  /// Only hang-ups renew the limit of the wait, and refusals prevent them. So that limit ends.
  void note_end(const http_caller& who, instant since, bool was_served) {
    const auto waited = who.has_left() ? who.left_after->load() : interval{0};
    if (waited >= factors::patience_min)
      excess_ += factors::replies_per_hang_up;
    else if (was_served && excess_ > 0)
      --excess_;
    if (excess_ < factors::hang_ups_min * factors::replies_per_hang_up)
      return;
    excess_ = 0;
    wait_max_ = scaled(waited, factors::last_chance);
    until_ = std::max(until_, since + waited + factors::patience_memory);
  }

  /// Returns the longest time that an HTTP call may take, which is limited while many hang up.
  [[nodiscard]] interval wait_max(instant now) const {
    return now < until_ ? wait_max_ : interval::max();
  }

  /// Returns true if a new HTTP call would wait too long for `ahead` others and a further `delay`.
  [[nodiscard]] bool turns_away(std::size_t ahead, interval delay, instant now) const {
    return ahead > 0 && scaled(time_for(ahead + 1), 1 + factors::noise) + delay > wait_max(now);
  }

private:
  struct span {
    std::int64_t turns = 0;
    interval time{0};
    interval longest{0};
  };

  span older_, newer_;
  instant turn_at_ = instant::min();
  int excess_ = 0; ///< the replies that would outweigh the recent hang-ups
  interval wait_max_{0};
  instant until_ = instant::min();
};

} // namespace understudy::detail
