// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a thread without work polls for more, or sleeps.
///
/// To wake a sleeping processor can take longer than the work for a command. So in a dense stream
/// of work, a thread polls for a short time before it sleeps. It yields between two polls.
///
/// Short waits earn credit, and polling needs credit. So a thread stops polling in three cases:
///
/// - Its work pauses. So an idle node never polls.
/// - Its polls often end without work.
/// - Another thread keeps the processor for long after a yield. A sleeping thread would have been
///   woken sooner.

#include <understudy/core/time.hpp>

#include <algorithm>
#include <optional>

namespace understudy {

class polling_rule {
public:
  /// `limit` is the maximum time of polling without work; 0: the thread never polls.
  explicit polling_rule(interval limit = {}) : limit_{limit} {}

  /// Call this while the thread has no work. Returns true if it should yield and look again.
  [[nodiscard]] bool polls(instant now) {
    if (!idle_since_) {
      idle_since_ = now;
      is_polling_ = limit_ > interval{0} && credit_ >= credit_needed;
    } else if (is_polling_ && now - *idle_since_ >= limit_) {
      credit_ -= is_pause(now) ? cost_of_long_yield : cost_of_miss;
      is_polling_ = false;
    }
    return is_polling_;
  }

  /// Call this when the thread has work.
  void found_work(instant now) {
    if (!idle_since_)
      return;
    if (is_pause(now))
      credit_ = is_polling_ ? credit_ - cost_of_long_yield : std::min(credit_ + 1, 0);
    else if (now - *idle_since_ <= short_wait * limit_)
      credit_ = std::min(credit_ + 1, credit_max);
    idle_since_.reset();
  }

private:
  // Multiples of the limit. A short wait may exceed the limit, because it includes wake-ups that
  // polling would save.
  static constexpr int short_wait = 3;
  static constexpr int pause = 10;

  // Numbers of short waits.
  static constexpr int credit_needed = 16;
  static constexpr int credit_max = 64;
  static constexpr int cost_of_miss = 8;
  static constexpr int cost_of_long_yield = 1'024;

  [[nodiscard]] bool is_pause(instant now) const { return now - *idle_since_ > pause * limit_; }

  interval limit_;
  std::optional<instant> idle_since_;
  int credit_ = 0;
  bool is_polling_ = false; ///< in the wait that began at `idle_since_`
};

} // namespace understudy
