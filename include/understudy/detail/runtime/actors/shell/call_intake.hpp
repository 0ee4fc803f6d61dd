// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/runtime/api/call_slot.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

namespace understudy {

/// Carries calls from the application's threads to the request forwarder, in batches. Each batch
/// has one message in that actor's mailbox, and so keeps its place among other messages.
/// Thread-safe.
class call_intake {
public:
  /// Raises the maximum number of waiting calls to at least `calls`.
  void allow(std::size_t calls) {
    const std::lock_guard lock{mutex_};
    waiting_max_ = std::max(waiting_max_, calls);
  }

  enum class result : std::uint8_t { added, full, closed };

  /// Moves in all of `calls`, unless the intake is full or closed. If they begin a batch, `notify`
  /// must send its message. No other thread adds to the batch before that.
  template <class Notify> [[nodiscard]] result add(std::span<outside_call> calls, Notify notify) {
    const std::lock_guard turn{senders_mutex_};
    std::unique_lock lock{mutex_};
    if (closed_ || count_ >= waiting_max_)
      return closed_ ? result::closed : result::full;
    const bool begins_batch = open_.empty() && !calls.empty();
    std::ranges::move(calls, std::back_inserter(open_));
    count_ += calls.size();
    lock.unlock(); // the actor may wake at once
    if (begins_batch)
      notify();
    return result::added;
  }

  /// Ends the newest batch, so that later calls follow the messages that the actor has by now.
  void seal() {
    const std::lock_guard lock{mutex_};
    if (!open_.empty())
      sealed_.push_back(std::exchange(open_, {}));
  }

  /// Exchanges the oldest batch for the memory of `empty`.
  void take(std::vector<outside_call>& empty) {
    const std::lock_guard lock{mutex_};
    empty.swap(sealed_.empty() ? open_ : sealed_.front());
    count_ -= empty.size();
    if (!sealed_.empty())
      sealed_.pop_front();
  }

  /// Ends all waiting calls with `stopped`, and takes no more.
  void close() {
    std::deque<std::vector<outside_call>> abandoned; // outlives the lock
    const std::lock_guard lock{mutex_};
    closed_ = true;
    sealed_.swap(abandoned);
    abandoned.push_back(std::exchange(open_, {}));
  }

private:
  std::mutex senders_mutex_;
  std::mutex mutex_;
  std::deque<std::vector<outside_call>> sealed_;
  std::vector<outside_call> open_;
  std::size_t count_ = 0;
  std::size_t waiting_max_ = 16'384;
  bool closed_ = false;
};

} // namespace understudy
