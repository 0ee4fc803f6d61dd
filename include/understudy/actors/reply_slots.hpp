// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decodes the replies to calls, and passes them to futures, callbacks and coroutines.

#include <understudy/actors/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/machine.hpp>

#include <atomic>
#include <concepts>
#include <cstddef>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy {

/// Runs tasks for the application, such as `[&](auto task) { pool.post(std::move(task)); }`. Nodes
/// call it in the thread that sends their heartbeats, so it must only hand over the task. Empty:
/// the task runs in that thread, and must return at once.
using executor = std::function<void(std::function<void()>)>;

namespace detail {

/// Returns the reply to `Asked`, as it is or with its receipt.
template <class Asked, class Result>
[[nodiscard]] expected<Result> read_result(expected<reply> from) {
  if (!from)
    return tl::unexpected<failure>{std::move(from.error())};
  auto value = decode_reply<Asked>(from->body);
  if constexpr (std::is_same_v<Result, typename Asked::reply>)
    return value;
  else if (!value)
    return tl::unexpected<failure>{std::move(value.error())};
  else
    return Result{std::move(*value), receipt{from->index, from->copies, from->age}};
}

/// Passes the result of a call to `Then`.
template <class Asked, class Result, class Then> class reply_to final : public call_slot {
public:
  reply_to(bool changes_data, Then then) : call_slot{changes_data}, then_{std::move(then)} {}
  ~reply_to() override { this->abandon(); }

private:
  void deliver(expected<reply> result) override {
    then_(read_result<Asked, Result>(std::move(result)));
  }

  Then then_;
};

} // namespace detail

/// Passes the result of a call to a future.
template <class Asked, class Result> class promised_reply final : public call_slot {
public:
  explicit promised_reply(bool changes_data) : call_slot{changes_data} {}
  ~promised_reply() override { abandon(); }

  [[nodiscard]] std::future<expected<Result>> future() { return promise_.get_future(); }

private:
  void deliver(expected<reply> result) override {
    promise_.set_value(detail::read_result<Asked, Result>(std::move(result)));
  }

  std::promise<expected<Result>> promise_;
};

namespace detail {

/// Collects the results of many calls, and passes them to `Then` together, in the order of the
/// calls. Released slots count as answered, so `Then` is always called.
template <class Asked, class Then> class collected_replies {
public:
  using results = std::vector<expected<typename Asked::reply>>;

  collected_replies(std::size_t count, Then then)
      : then_{std::move(then)}, results_(count), missing_{count} {
    for (std::size_t i = 0; i < count; ++i)
      parts_.emplace_back(*this, i);
    if (count == 0)
      then_(std::move(results_));
  }

  /// Returns the slot of one call, which keeps `all` alive.
  [[nodiscard]] static std::shared_ptr<call_slot>
  slot(const std::shared_ptr<collected_replies>& all, std::size_t place) {
    return {all, &all->parts_[place]};
  }

private:
  class part final : public call_slot {
  public:
    part(collected_replies& all, std::size_t place) : call_slot{true}, all_{all}, place_{place} {}
    ~part() override { this->abandon(); }

  private:
    void deliver(expected<reply> result) override {
      all_.results_[place_] = read_result<Asked, typename Asked::reply>(std::move(result));
      if (all_.missing_.fetch_sub(1) == 1)
        all_.then_(std::move(all_.results_));
    }

    collected_replies& all_;
    std::size_t place_;
  };

  Then then_;
  results results_;
  std::atomic<std::size_t> missing_; ///< large replies arrive in several threads
  std::deque<part> parts_;           ///< last, because its destructor uses the others
};

/// Runs `then(result)` on an executor.
template <class Result, class Then> void run_on(const executor& on, Then& then, Result result) {
  if (!on)
    return then(std::move(result));
  auto task = std::make_shared<std::pair<Then, Result>>(std::move(then), std::move(result));
  on([task] { task->first(std::move(task->second)); });
}

} // namespace detail

/// A call that has not begun yet. Either `co_await` it, or call `then`. Both begin the call.
template <class Result, class Begin> class [[nodiscard]] deferred_call {
public:
  deferred_call(std::shared_ptr<const executor> on, Begin begin)
      : on_{std::move(on)}, begin_{std::move(begin)} {}

  /// Begins the call. Its result is passed to `callback(Result)` once.
  template <std::invocable<Result> Callback> void then(Callback callback) && {
    begin_([on = std::move(on_), callback = std::move(callback)](Result result) mutable {
      detail::run_on(*on, callback, std::move(result));
    });
  }

  /// Coroutines: `const auto reply = co_await calls.submit(command);`
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  template <class Coroutine> void await_suspend(Coroutine waiting) {
    std::move(*this).then([this, waiting](Result result) {
      result_ = std::move(result);
      waiting.resume();
    });
  }
  [[nodiscard]] Result await_resume() { return std::move(*result_); }

private:
  std::shared_ptr<const executor> on_;
  Begin begin_;
  std::optional<Result> result_ = {};
};

} // namespace understudy
