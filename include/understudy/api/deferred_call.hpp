// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the result of a call to a callback or a coroutine.

#include <atomic>
#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace understudy {

/// Runs tasks for the application, such as `[&](auto task) { pool.post(std::move(task)); }`. Nodes
/// call it in several threads, such as the one that sends heartbeats. So it must only hand over the
/// task, and must not throw. Empty: the task runs in that thread, under the same rules.
using executor = std::function<void(std::function<void()>)>;

namespace detail {

/// Returns null for the empty executor.
[[nodiscard]] inline std::shared_ptr<const executor> shared_executor(executor on) {
  return on ? std::make_shared<const executor>(std::move(on)) : nullptr;
}

/// Shares the task, because a `std::function` can be copied.
inline void run_on(const executor& on, std::move_only_function<void()> task) {
  on([own = std::make_shared<std::move_only_function<void()>>(std::move(task))] { (*own)(); });
}

} // namespace detail

/// A call that has not begun yet. Either `co_await` it, or call `then`. Both begin the call.
template <class Result, class Begin> class [[nodiscard]] deferred_call {
public:
  /// `begin(then)` begins the call. `on` is null for the empty executor.
  deferred_call(std::shared_ptr<const executor> on, Begin begin)
      : on_{std::move(on)}, begin_{std::move(begin)} {}
  deferred_call(deferred_call&& other) noexcept
      : deferred_call{std::move(other.on_), std::move(other.begin_)} {}

  /// Begins the call. Its result is passed to `callback(Result)` once.
  template <std::invocable<Result> Callback> void then(Callback callback) && {
    auto begin = std::move(begin_); // the callback may destroy this object before `begin` returns
    begin([on = std::move(on_), callback = std::move(callback)](Result&& result) mutable {
      if (!on) {
        callback(std::move(result));
        return;
      }
      detail::run_on(*on, [then = std::move(callback), got = std::move(result)]() mutable {
        then(std::move(got));
      });
    });
  }

  [[nodiscard]] bool await_ready() const noexcept { return false; }

  /// Without an executor, a coroutine whose result is already there is not suspended. So a loop of
  /// refused calls does not fill the stack.
  template <class Coroutine> bool await_suspend(Coroutine waiting) {
    const bool has_executor = on_ != nullptr;
    std::move(*this).then([this, waiting, has_executor](Result&& result) {
      result_ = std::move(result);
      if (has_executor || is_second())
        waiting.resume();
    });
    return has_executor || !is_second();
  }

  [[nodiscard]] Result await_resume() { return std::move(*result_); }

private:
  /// Returns true for the later of two events: the result, and the end of `await_suspend`.
  bool is_second() { return has_first_.exchange(true); }

  std::shared_ptr<const executor> on_;
  Begin begin_;
  std::optional<Result> result_ = {};
  std::atomic<bool> has_first_ = false;
};

} // namespace understudy
