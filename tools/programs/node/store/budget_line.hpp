// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the waits of a `reply_budget` on the loop of the HTTP server.
///
/// With many connections, most reads wait here. So they share one timer, and begin in batches. A
/// batch wakes the node once, and needs one confirmation of the leader.

#include "../library.hpp"
#include "reply_budget.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace node_program {

/// Only tasks of `loop` may call it. `reply_budget` documents the functions.
class budget_line : public std::enable_shared_from_this<budget_line> {
public:
  budget_line(io_loop& loop, std::size_t bytes) : loop_{loop}, budget_{bytes} {}

  [[nodiscard]] bool try_take(std::size_t bytes) { return budget_.try_take(bytes); }

  void add(reply_budget::lane in, std::size_t bytes, reply_budget::time_point until,
           std::function<void(bool)> then) {
    budget_.add(in, bytes, until, std::move(then));
    plan_work();
  }

  void release(std::size_t bytes) {
    budget_.release(bytes);
    plan_work();
  }

private:
  /// Maximum time by which a wait exceeds its limit.
  static constexpr std::chrono::milliseconds expiry_step{20};

  /// The next batch begins after the replies that the loop already has.
  void plan_work() {
    if (!budget_.has_waiters())
      return;
    if (!std::exchange(will_advance_, true))
      loop_.post(task_for(&budget_line::advance));
    if (!std::exchange(will_expire_, true))
      loop_.after(expiry_step, task_for(&budget_line::expire));
  }

  void advance() {
    will_advance_ = false;
    budget_.advance();
  }

  void expire() {
    will_expire_ = false;
    budget_.expire(std::chrono::steady_clock::now());
    plan_work();
  }

  [[nodiscard]] io_loop::task task_for(void (budget_line::*step)()) {
    return [weak = weak_from_this(), step] {
      if (const auto self = weak.lock())
        std::invoke(step, *self);
    };
  }

  io_loop& loop_;
  reply_budget budget_;
  bool will_advance_ = false;
  bool will_expire_ = false;
};

} // namespace node_program
