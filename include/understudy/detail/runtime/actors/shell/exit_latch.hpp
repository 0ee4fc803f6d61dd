// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <future>
#include <utility>

namespace understudy {

/// Completes a future when the last actor of a node has released all that it owned: files, locks,
/// sockets, the state machine.
///
/// Down messages cannot serve for this, because CAF 1.x sends them before it calls `on_exit`. Each
/// actor calls `enter` when it is constructed, and `leave` when it has released everything.
class exit_latch {
public:
  void enter() { ++actors_; }

  void leave() {
    if (--actors_ != 0)
      return;
    const auto then = std::exchange(then_, nullptr);
    over_.set_value();
    if (then)
      then();
  }

  /// Makes the last `leave` call `what`. Call it before the first `enter`.
  void then(std::function<void()> what) { then_ = std::move(what); }

  /// Completes with the last `leave`.
  [[nodiscard]] const std::shared_future<void>& over() const { return result_; }

private:
  std::atomic<std::size_t> actors_{0};
  std::function<void()> then_;
  std::promise<void> over_;
  std::shared_future<void> result_{over_.get_future()};
};

} // namespace understudy
