// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/call_slot.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <mutex>
#include <span>
#include <vector>

namespace understudy {

/// Carries calls from the application's threads to the request forwarder. Only the first waiting
/// call needs a message to that actor, which then takes all of them. Thread-safe.
class call_intake {
public:
  /// Raises the maximum number of waiting calls to at least `calls`.
  void allow(std::size_t calls) {
    const std::lock_guard lock{mutex_};
    waiting_max_ = std::max(waiting_max_, calls);
  }

  enum class result : std::uint8_t {
    first, ///< the actor has to be notified
    added,
    full,
    closed
  };

  /// Moves in all of `calls`, unless the intake is full or closed.
  [[nodiscard]] result add(std::span<outside_call> calls) {
    const std::lock_guard lock{mutex_};
    if (closed_ || waiting_.size() >= waiting_max_)
      return closed_ ? result::closed : result::full;
    const bool is_first = waiting_.empty();
    std::ranges::move(calls, std::back_inserter(waiting_));
    return is_first ? result::first : result::added;
  }

  /// Exchanges the waiting calls for the memory of `empty`.
  void take(std::vector<outside_call>& empty) {
    const std::lock_guard lock{mutex_};
    waiting_.swap(empty);
  }

  /// Ends all waiting calls with `stopped`, and takes no more.
  void close() {
    std::vector<outside_call> abandoned; // outlives the lock
    const std::lock_guard lock{mutex_};
    closed_ = true;
    waiting_.swap(abandoned);
  }

private:
  std::mutex mutex_;
  std::vector<outside_call> waiting_;
  std::size_t waiting_max_ = 16'384;
  bool closed_ = false;
};

} // namespace understudy
