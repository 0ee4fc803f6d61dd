// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>

#include <functional>
#include <future>
#include <memory>
#include <utility>

namespace understudy {

/// Receives a result in place of a future.
template <class Result> using result_taker = std::function<void(expected<Result>)>;

/// Receives the single result of a request other than a command or query.
///
/// A slot that is destroyed without a result reports `otherwise`, so its future is always set.
template <class Result> class result_slot {
public:
  explicit result_slot(failure otherwise, result_taker<Result> then = {})
      : otherwise_{std::move(otherwise)}, then_{std::move(then)} {}
  result_slot(const result_slot&) = delete;
  result_slot& operator=(const result_slot&) = delete;
  ~result_slot() { answer(std::unexpected<failure>{otherwise_}); }

  [[nodiscard]] std::future<expected<Result>> future() { return promise_.get_future(); }

  void answer(expected<Result> result) {
    if (std::exchange(done_, true))
      return;
    if (then_)
      then_(std::move(result));
    else
      promise_.set_value(std::move(result));
  }

private:
  failure otherwise_;
  result_taker<Result> then_;
  std::promise<expected<Result>> promise_;
  bool done_ = false;
};

} // namespace understudy
