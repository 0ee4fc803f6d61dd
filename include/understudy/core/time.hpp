// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines local time, durations and replicated time.
///
/// The driver passes an `instant` to a component with every message. It comes from the monotonic
/// clock of this process or of the simulator, and has no meaning on another node.
///
/// The leader stamps a `log_time` on each entry, so every node reads the same value. Only this time
/// may affect replicated state, such as session expiry (C9). No component reads a wall clock.

#include <algorithm>
#include <chrono>
#include <compare>
#include <cstdint>

namespace understudy {

/// A moment on this process's monotonic clock.
using instant = std::chrono::steady_clock::time_point;

/// A length of time.
using interval = std::chrono::nanoseconds;

/// Returns the end of a caller's timeout. Shortens it to a century, so that the sum cannot
/// overflow.
[[nodiscard]] constexpr instant end_of_wait(instant now, interval timeout) {
  return now + std::clamp<interval>(timeout, {}, std::chrono::years{100});
}

/// Replicated time: the total time for which the cluster has had a leader since its founding.
///
/// It never jumps and never goes back. It pauses while there is no leader.
struct log_time {
  interval since_founding{0};

  friend constexpr auto operator<=>(log_time, log_time) = default;
  friend constexpr log_time operator+(log_time a, interval b) { return {a.since_founding + b}; }
  friend constexpr interval operator-(log_time a, log_time b) {
    return a.since_founding - b.since_founding;
  }

  template <class Archive> void save(Archive& archive) const {
    archive(static_cast<std::int64_t>(since_founding.count()));
  }
  template <class Archive> void load(Archive& archive) {
    std::int64_t count = 0;
    archive(count);
    since_founding = interval{count};
  }
};

} // namespace understudy
