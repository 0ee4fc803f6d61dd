// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the coroutine that a handler of a named actor can be, and the calls that it awaits.
///
/// \code
///   understudy::task<bool> handle(const buy& what, const structures::named<order>& me) {
///     auto paid = me.async_request<account>(what.buyer, account::withdraw{what.cents});
///     auto taken = me.async_request<shelf>(what.article, shelf::take{});
///     const bool is_paid = (co_await paid).has_value();
///     co_return (co_await taken).has_value() && is_paid;
///   }
/// \endcode

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>

#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>

namespace understudy {

template <class T = void> class task;
template <class T> class pending;

namespace detail {

class attempt_calls;

/// One call of a handler. Only the thread of that handler uses it.
struct open_call {
  bool is_done = false;
  expected<bytes> reply = {};
  std::shared_ptr<void> value = nullptr; ///< of a callback
  std::coroutine_handle<> waiter = nullptr;
  /// Runs when the handler first sees the result. It takes the reason why `reply` is unreadable.
  std::function<void(const failure*)> on_read = {};

  void note_read(const failure* unreadable = nullptr) {
    if (const auto first = std::exchange(on_read, nullptr))
      first(unreadable);
  }
};

/// Completes an `open_call` with a value, from any thread.
using value_taker = std::function<void(std::shared_ptr<void>)>;

template <class T> inline constexpr bool is_task = false;
template <class T> inline constexpr bool is_task<task<T>> = true;
template <class T> inline constexpr bool is_pending = false;
template <class T> inline constexpr bool is_pending<pending<T>> = true;

struct task_promise {
  struct final_awaiter : std::suspend_always {
    std::coroutine_handle<> next;
    [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<>) const noexcept {
      return next;
    }
  };

  [[nodiscard]] std::suspend_always initial_suspend() const { return {}; }
  [[nodiscard]] final_awaiter final_suspend() const noexcept { return {{}, awaiter}; }
  void unhandled_exception() { thrown = std::current_exception(); }

  /// Any other awaitable would continue the handler in a foreign thread, or after its end.
  template <class T> [[nodiscard]] T&& await_transform(T&& what) const {
    static_assert(is_task<std::remove_cvref_t<T>> || is_pending<std::remove_cvref_t<T>>,
                  "a task awaits only other tasks and the calls of `me`: begin any other call "
                  "inside me.async_call");
    return std::forward<T>(what);
  }

  std::coroutine_handle<> awaiter = std::noop_coroutine();
  std::exception_ptr thrown = nullptr;
};

template <class T> struct task_result {
  void return_value(T given) { value.emplace(std::move(given)); }
  [[nodiscard]] T take() { return std::move(*value); }
  std::optional<T> value = {};
};

template <> struct task_result<void> {
  void return_void() const {}
  void take() const {}
};

} // namespace detail

/// The result of a coroutine that is a handler, or that a handler awaits. It begins at its
/// `co_await`, so tasks never run beside each other. Await it only once.
template <class T> class [[nodiscard]] task {
public:
  using value_type = T;

  struct promise_type : detail::task_promise, detail::task_result<T> {
    task get_return_object() {
      return task{std::coroutine_handle<promise_type>::from_promise(*this)};
    }
  };

  task(task&& other) noexcept : frame_{std::exchange(other.frame_, nullptr)} {}
  task& operator=(task other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  ~task() {
    if (frame_)
      frame_.destroy();
  }

  /// Runs the task until it first waits. So a loop of tasks that never wait does not fill the
  /// stack.
  [[nodiscard]] bool await_ready() const {
    if (!frame_.done())
      frame_.resume();
    return frame_.done();
  }

  void await_suspend(std::coroutine_handle<> waiting) const { frame_.promise().awaiter = waiting; }

  T await_resume() const {
    if (const auto& thrown = frame_.promise().thrown)
      std::rethrow_exception(thrown);
    return frame_.promise().take();
  }

private:
  friend detail::attempt_calls;

  explicit task(std::coroutine_handle<promise_type> frame) : frame_{frame} {}

  std::coroutine_handle<promise_type> frame_;
};

/// A call of `me` that has begun. Only the handler that has made it may `co_await` it, and only
/// once.
template <class T> class [[nodiscard]] pending {
public:
  /// Internal.
  pending(std::shared_ptr<detail::open_call> call, T (*read)(detail::open_call&))
      : call_{std::move(call)}, read_{read} {}

  [[nodiscard]] bool await_ready() const { return call_->is_done; }
  void await_suspend(std::coroutine_handle<> waiting) const { call_->waiter = waiting; }
  T await_resume() const { return read_(*call_); }

private:
  std::shared_ptr<detail::open_call> call_;
  T (*read_)(detail::open_call&);
};

/// Completes a call of `named::async_call`. Any thread may call it, even after the end of the
/// handler. Only the first call of all its copies counts.
template <class T> class completion {
public:
  /// Internal.
  explicit completion(detail::value_taker take) : take_{std::move(take)} {}

  /// Makes the result from the arguments. For `void`, it ignores them.
  template <class... Args>
    requires std::is_void_v<T> || std::is_constructible_v<T, Args...>
  void operator()([[maybe_unused]] Args&&... args) const {
    if constexpr (std::is_void_v<T>)
      take_(std::make_shared<bool>());
    else
      take_(std::make_shared<T>(std::forward<Args>(args)...));
  }

  /// Internal.
  static T read(detail::open_call& of) {
    if (!of.value)
      throw std::runtime_error{"the callback of me.async_call was destroyed without a call"};
    if constexpr (!std::is_void_v<T>)
      return std::move(*static_cast<T*>(of.value.get()));
  }

private:
  detail::value_taker take_;
};

} // namespace understudy
