// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes an admin request to leave to the owner of the node, and its outcome back.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::web {

class leave_wish {
public:
  using outcome = expected<understudy::leave_ended>;

  explicit leave_wish(std::function<void()> begin) : begin_{std::move(begin)} {}

  /// Requests to leave. `then` receives the outcome in any thread, and must only hand it over. Safe
  /// from any thread, and more than once.
  void make(std::function<void(const outcome&)> then) {
    std::unique_lock lock{mutex_};
    if (outcome_)
      return then(*outcome_);
    waiting_.push_back(std::move(then));
    lock.unlock();
    if (!made_.exchange(true))
      begin_();
  }

  [[nodiscard]] bool is_made() const { return made_; }

  /// Sets the outcome. Later calls have no effect. The owner must always call it before it
  /// ends, because a request may be waiting.
  void answer(outcome what) {
    const std::lock_guard lock{mutex_};
    if (outcome_)
      return;
    outcome_ = std::move(what);
    for (const auto& then : std::exchange(waiting_, {}))
      then(*outcome_);
  }

  /// Forgets the request and its outcome, for another node.
  void reset() {
    answer(fail(errc::stopped, "the node has stopped"));
    const std::lock_guard lock{mutex_};
    outcome_.reset();
    made_ = false;
  }

private:
  std::function<void()> begin_;
  std::atomic<bool> made_ = false;
  std::mutex mutex_;
  std::optional<outcome> outcome_;
  std::vector<std::function<void(const outcome&)>> waiting_;
};

} // namespace understudy::web
