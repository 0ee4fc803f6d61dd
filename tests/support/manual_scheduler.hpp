// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A scheduler and a clock for CAF 1.x that a test advances manually. CAF has both for its own
/// tests, but does not export them.

#include <caf/action.hpp>
#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/detail/actor_system_access.hpp>
#include <caf/disposable.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler.hpp>

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <utility>

namespace test_support {

class manual_clock final : public caf::actor_clock {
public:
  [[nodiscard]] time_point now() const noexcept override { return now_; }

  using caf::actor_clock::schedule;
  caf::disposable schedule(time_point when, caf::action what) override {
    due_.emplace(when, what);
    return std::move(what).as_disposable();
  }

  /// Advances the clock, and runs the due actions in order.
  void advance(duration_type length) {
    now_ += length;
    while (!due_.empty() && due_.begin()->first <= now_) {
      auto what = std::move(due_.extract(due_.begin()).mapped());
      if (!what.disposed())
        what.run();
    }
  }

private:
  time_point now_{duration_type{1}}; // some code takes the epoch for "never"
  std::multimap<time_point, caf::action> due_;
};

class manual_scheduler final : public caf::scheduler {
public:
  /// For the constructor of `actor_system`.
  static void install(caf::actor_system& system, caf::actor_system_config&, void*) {
    auto clock = std::make_unique<manual_clock>();
    auto made = std::make_unique<manual_scheduler>(*clock);
    caf::detail::actor_system_access access{system};
    access.clock(std::move(clock));
    access.scheduler(std::move(made));
  }

  explicit manual_scheduler(manual_clock& clock) : clock_{&clock} {}

  /// Runs until there is nothing to do. Returns how many times an actor was run.
  std::size_t run() {
    std::size_t count = 0;
    for (; !jobs_.empty(); ++count) {
      auto* job = jobs_.front();
      jobs_.pop_front();
      if (job->resume(this, 1) == caf::resumable::resume_later)
        jobs_.push_front(job);
      else
        job->deref_resumable();
    }
    return count;
  }

  void advance_time(caf::timespan length) { clock_->advance(length); }

  void schedule(caf::resumable* what) override { jobs_.push_back(what); }
  void delay(caf::resumable* what) override { jobs_.push_back(what); }
  void start() override {}
  void stop() override { run(); }

private:
  std::deque<caf::resumable*> jobs_; ///< each with a reference of its own
  manual_clock* clock_;
};

} // namespace test_support
