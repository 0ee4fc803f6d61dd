// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sets the timers of actors: at their event loop, or else at CAF's clock.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/time.hpp>

#include <functional>
#include <utility>

namespace understudy::detail {

class alarm_clock {
public:
  /// Set in the thread of an event loop.
  static inline thread_local alarm_clock* of_thread = nullptr;

  virtual void call_at(instant when, std::function<void()> task) = 0;

protected:
  ~alarm_clock() = default;
};

/// Sends `self` a message at `when`, as `post_to_self_at` does.
template <class Self, class Message> void set_alarm(Self& self, instant when, Message what) {
  if (!alarm_clock::of_thread)
    return post_to_self_at(self, when, std::move(what));
  alarm_clock::of_thread->call_at(
      when, [to = forget_type(self.ctrl()), what] { post_from_outside(to, what); });
}

} // namespace understudy::detail
