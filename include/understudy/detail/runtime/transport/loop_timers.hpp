// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the timers of an event loop's actors in that loop. CAF's clock would wake its own thread
/// twice for each timer.

#include <understudy/core/time.hpp>
#include <understudy/detail/runtime/actors/shell/alarm_clock.hpp>
#include <understudy/detail/runtime/transport/loop_signal.hpp>

#include <sys/timerfd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <utility>

namespace understudy::detail {

/// Use it only in the thread of the loop.
class loop_timers final : public alarm_clock {
public:
  explicit loop_timers(caf::io::network::default_multiplexer& loop)
      : signal_{loop, ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC), [this] { ring(); }} {}

  void call_at(instant when, std::function<void()> task) override {
    if (const auto added = tasks_.emplace(when, std::move(task)); added == tasks_.begin())
      arm();
  }

  void stop() { signal_.passivate(); }

private:
  void ring() {
    for (const auto now = instant::clock::now(); !tasks_.empty() && tasks_.begin()->first <= now;)
      tasks_.extract(tasks_.begin()).mapped()();
    arm();
  }

  /// Also clears the expiry, so the file needs no read. The time 0 turns the timer off.
  void arm() {
    constexpr std::chrono::seconds second{1};
    const auto at = tasks_.empty()
                        ? interval{0}
                        : std::max<interval>(tasks_.begin()->first.time_since_epoch(), interval{1});
    const ::itimerspec once{.it_interval = {}, .it_value = {at / second, (at % second).count()}};
    ::timerfd_settime(signal_.fd(), TFD_TIMER_ABSTIME, &once, nullptr);
  }

  std::multimap<instant, std::function<void()>> tasks_;
  loop_signal signal_;
};

} // namespace understudy::detail
