// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a scheduler and a clock of CAF that move only when their owner calls them.
///
/// CAF 0.17 exports its own. CAF 1.x does not, so this header defines them with the same interface.

#include <understudy/api/caf_version.hpp>

#if !UNDERSTUDY_CAF_1
#include <caf/scheduler/test_coordinator.hpp>
#else
#include <caf/detail/actor_system_access.hpp>
#include <caf/scheduler.hpp>
#endif

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <utility>

namespace understudy::detail {

#if !UNDERSTUDY_CAF_1

using manual_scheduler = caf::scheduler::test_coordinator;

/// Returns an actor system whose scheduler is a `manual_scheduler`.
[[nodiscard]] inline caf::actor_system manual_system(caf::actor_system_config& config) {
  return caf::actor_system{config.set("scheduler.policy", caf::atom("testing"))};
}

#else

class manual_clock final : public caf::actor_clock {
public:
  [[nodiscard]] time_point now() const noexcept override { return now_; }
  [[nodiscard]] const std::multimap<time_point, caf::action>& schedule() const { return due_; }

  caf::disposable schedule(time_point when, caf::action what) override {
    due_.emplace(when, what);
    return std::move(what).as_disposable();
  }

  /// Advances the clock, and runs the due actions in order.
  void advance_time(duration_type length) {
    now_ += length;
    while (!due_.empty() && due_.begin()->first <= now_)
      if (auto what = std::move(due_.extract(due_.begin()).mapped()); !what.disposed())
        what.run();
  }

  void cancel_all() { std::exchange(due_, {}).clear(); }

private:
  time_point now_{duration_type{1}}; // some code takes the epoch for "never"
  std::multimap<time_point, caf::action> due_;
};

class manual_scheduler final : public caf::scheduler {
public:
  explicit manual_scheduler(manual_clock& clock) : clock_{clock} {}

  [[nodiscard]] manual_clock& clock() { return clock_; }
  void advance_time(caf::timespan length) { clock_.advance_time(length); }

  /// Lets the first job handle one message.
  void run_once() {
    auto* job = jobs.front();
    jobs.pop_front();
    if (job->resume(this, 1) == caf::resumable::resume_later)
      jobs.push_front(job);
    else
      job->deref_resumable();
  }

  /// Runs until no job is left, and returns the number of steps.
  std::size_t run() {
    std::size_t steps = 0;
    for (; !jobs.empty(); ++steps)
      run_once();
    return steps;
  }

  void schedule(caf::resumable* what) override { jobs.push_back(what); }
  void delay(caf::resumable* what) override { jobs.push_back(what); }
  void start() override {}
  void stop() override { run(); }

  std::deque<caf::resumable*> jobs; ///< each with a reference of its own

private:
  manual_clock& clock_;
};

/// Returns an actor system whose scheduler is a `manual_scheduler`.
[[nodiscard]] inline caf::actor_system manual_system(caf::actor_system_config& config) {
  const auto install = [](caf::actor_system& system, caf::actor_system_config&, void*) {
    auto clock = std::make_unique<manual_clock>();
    caf::detail::actor_system_access access{system};
    access.scheduler(std::make_unique<manual_scheduler>(*clock));
    access.clock(std::move(clock));
  };
  return caf::actor_system{config, install, nullptr};
}

#endif

} // namespace understudy::detail
