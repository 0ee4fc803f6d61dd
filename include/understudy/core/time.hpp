// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines local time, durations and replicated time.
///
/// The driver passes an `instant` to a component with every message. It comes from the monotonic
/// clock of this process or of the simulator, and has no meaning on another node.
///
/// The leader stamps a `log_time` on each entry, so every node reads the same value. Only this time
/// may affect replicated state, such as session expiry (C9). A `calendar_time` reaches a
/// state machine only through the log: see raft_core/calendar_keeper.hpp.

#include <algorithm>
#include <chrono>
#include <compare>
#include <concepts>
#include <cstdint>
#include <ratio>

namespace understudy {

/// A moment on this process's monotonic clock.
using instant = std::chrono::steady_clock::time_point;

/// A length of time.
using interval = std::chrono::nanoseconds;

/// A date with a time of day, as `std::chrono::system_clock` shows it.
using calendar_time = std::chrono::sys_time<interval>;

namespace detail {

/// The longest time that a call takes. Its sum with an `instant` cannot overflow.
inline constexpr interval century = std::chrono::years{100};

} // namespace detail

/// A parameter that takes a duration in any unit, and shortens it to a century. An `interval` would
/// overflow beyond 292 years, as with `std::chrono::hours::max()`.
class any_interval {
public:
  constexpr any_interval() = default;

  template <class Rep, class Period>
    requires std::convertible_to<std::chrono::duration<Rep, Period>, interval>
  constexpr any_interval(std::chrono::duration<Rep, Period> length) {
    const std::chrono::duration<long double, std::nano> wide = length;
    value_ = wide >= interval::max()   ? interval::max()
             : wide <= interval::min() ? interval::min()
                                       : interval{length};
  }

  /// For a class of the application that converts to an `interval`.
  template <class T>
    requires std::convertible_to<const T&, interval>
  constexpr any_interval(const T& length) : any_interval{static_cast<interval>(length)} {}

  constexpr operator interval() const {
    return std::clamp(value_, -detail::century, detail::century);
  }

  /// Returns the nearest `interval`, even beyond a century.
  [[nodiscard]] constexpr interval nearest() const { return value_; }

private:
  interval value_{0};
};

/// A parameter that takes either a duration, or a `std::chrono::sys_time` in any unit.
class delay_or_date {
public:
  constexpr delay_or_date() = default;

  template <class T>
    requires std::convertible_to<const T&, any_interval>
  constexpr delay_or_date(const T& length) : delay_{any_interval{length}} {}

  /// A date before 1970 has passed too, and one after 2170 counts as that year.
  template <class Unit>
  constexpr delay_or_date(std::chrono::sys_time<Unit> date)
      : date_{std::max(any_interval{date.time_since_epoch()}.nearest(), interval{1})} {}

  [[nodiscard]] constexpr interval delay() const { return delay_; }

  /// Returns the time from 1970 to the date, or 0 for a delay.
  [[nodiscard]] constexpr interval date() const { return date_; }

private:
  interval delay_{0};
  interval date_{0};
};

/// Returns the end of a caller's timeout, which is at most a century away.
[[nodiscard]] constexpr instant end_of_wait(instant now, interval timeout) {
  return now + std::clamp<interval>(timeout, {}, detail::century);
}

/// Replicated time: the total time for which the cluster has had a leader since its founding.
///
/// It never jumps and never goes back. It pauses while no leader runs.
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
