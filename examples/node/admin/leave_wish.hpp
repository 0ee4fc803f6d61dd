// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes an admin request to leave to the main thread.
///
/// The main thread also handles signals, so it is the only thread that stops the node.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>

#include "../process/wake_up.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace node_program {

class leave_wish {
public:
  using outcome = understudy::expected<understudy::leave_ended>;

  explicit leave_wish(const wake_up& main_thread) : main_thread_{main_thread} {}

  /// Requests to leave. `then` receives the outcome in any thread, and must only hand it over. Safe
  /// from any thread, and more than once.
  void make(std::function<void(const outcome&)> then) {
    const std::lock_guard lock{mutex_};
    if (outcome_)
      return then(*outcome_);
    waiting_.push_back(std::move(then));
    made_ = true;
    main_thread_.notify();
  }

  [[nodiscard]] bool is_made() const { return made_; }

  /// Sets the outcome. Later calls have no effect. The main thread must always call it before it
  /// ends, because a request may be waiting.
  void answer(outcome what) {
    const std::lock_guard lock{mutex_};
    if (outcome_)
      return;
    outcome_ = std::move(what);
    for (const auto& then : std::exchange(waiting_, {}))
      then(*outcome_);
  }

private:
  const wake_up& main_thread_;
  std::atomic<bool> made_ = false;
  std::mutex mutex_;
  std::optional<outcome> outcome_;
  std::vector<std::function<void(const outcome&)>> waiting_;
};

} // namespace node_program
