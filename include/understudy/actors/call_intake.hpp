// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/call_slot.hpp>
#include <understudy/core/errors.hpp>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <mutex>
#include <span>
#include <vector>

namespace understudy {

/// Carries calls from the application's threads to the request forwarder. Only the first waiting
/// call needs a message to that actor, which then takes all of them. Thread-safe.
class call_intake {
public:
  /// Lets at least so many calls wait.
  void allow(std::size_t calls) {
    const std::lock_guard lock{mutex_};
    waiting_max_ = std::max(waiting_max_, calls);
  }

  /// Moves in all of `calls`, or refuses all. Returns true if the actor has to be notified.
  [[nodiscard]] bool add(std::span<outside_call> calls) {
    std::unique_lock lock{mutex_};
    if (!closed_ && waiting_.size() < waiting_max_) {
      const bool is_first = waiting_.empty();
      std::ranges::move(calls, std::back_inserter(waiting_));
      return is_first;
    }
    const auto why = closed_ ? fail(errc::stopped, "the node or client is stopped")
                             : fail(errc::overloaded, "too many open calls: calls_max is reached");
    lock.unlock(); // a callback may begin another call
    for (auto& one : calls)
      one.slot.answer(why);
    return false;
  }

  /// Exchanges the waiting calls for the memory of `empty`.
  void take(std::vector<outside_call>& empty) {
    const std::lock_guard lock{mutex_};
    waiting_.swap(empty);
  }

  /// Ends all waiting and later calls with `stopped`.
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
