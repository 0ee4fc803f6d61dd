// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Measures the time in which a process stood still, such as at a breakpoint.

#include <understudy/core/time.hpp>

#include <utility>

namespace understudy::structures::detail {

/// Its owner runs in a thread of the library, and calls `look` at `wake_time` or earlier.
class pause_watch {
public:
  /// The first `step` of each pause counts as running, so the limits of a slow process still end.
  explicit pause_watch(interval step) : step_{step} {}

  /// Returns `instant::max()` before the first look.
  [[nodiscard]] instant wake_time() const { return due_; }

  /// Returns the time by which this look is late, or 0 if that is at most one step.
  [[nodiscard]] interval look(instant now) {
    const auto due = std::exchange(due_, now + step_);
    return due < now - step_ ? now - due : interval{0};
  }

private:
  interval step_;
  instant due_ = instant::max();
};

} // namespace understudy::structures::detail
