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
/// - Its work pauses. A few heartbeats and their replies earn too little credit.
/// - Its polls often end without work.
/// - Another thread keeps the processor for long after a yield. A sleeping thread would have been
///   woken sooner.

#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace understudy {

class polling_rule {
public:
  /// `limit` is the maximum processor time for the polls of one wait; 0: the thread never polls.
  explicit polling_rule(interval limit = {}) : limit_{limit} {}

  /// Call this while the thread has no work. Returns true if it should yield and look again.
  [[nodiscard]] bool polls(instant now) {
    if (!wait_) {
      wait_
          = {.since = now, .looked = now, .left = credit_ >= credit_needed ? limit_ : interval{0}};
    } else if (is_polling() && !has_lost_processor(now)) {
      // The rest of a longer yield was the time of other threads.
      wait_->left -= std::min(now - std::exchange(wait_->looked, now), poll_time_max);
      credit_ -= is_polling() ? 0 : cost_of_miss;
    }
    return is_polling();
  }

  /// Call this when the thread has work.
  void found_work(instant now) {
    if (!wait_)
      return;
    const auto waited = now - wait_->since;
    if (is_polling() ? !has_lost_processor(now) : waited <= short_wait * limit_)
      credit_ = std::min(credit_ + 1, credit_max);
    else if (waited > pause)
      credit_ = std::min(credit_ + 1, 0);
    wait_.reset();
  }

private:
  struct wait {
    instant since;
    instant looked; ///< time of the last poll
    interval left;  ///< processor time for further polls
  };

  /// Processor time that one poll counts at most.
  static constexpr interval poll_time_max = std::chrono::microseconds{5};
  /// Time without work that ends a stream. A busy thread keeps a processor for longer than this.
  static constexpr interval pause = std::chrono::milliseconds{1};
  /// A wait counts as short up to this multiple of the limit, because it includes wake-ups that
  /// polling would save.
  static constexpr int short_wait = 3;

  // Numbers of short waits.
  static constexpr int credit_needed = 16;
  static constexpr int credit_max = 64;
  static constexpr int cost_of_miss = 4;
  static constexpr int cost_of_long_yield = 512;

  [[nodiscard]] bool is_polling() const { return wait_->left > interval{0}; }

  /// Returns true and ends the polling if the last yield took as long as a pause.
  bool has_lost_processor(instant now) {
    if (now - wait_->looked <= pause)
      return false;
    credit_ -= cost_of_long_yield;
    wait_->left = {};
    return true;
  }

  interval limit_;
  std::optional<wait> wait_; ///< set while the thread has no work
  int credit_ = 0;
};

} // namespace understudy
