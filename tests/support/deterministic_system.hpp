// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A CAF system whose threads and clock belong to the test.

#include <understudy/api/config.hpp>

#if UNDERSTUDY_CAF_1
#include <support/manual_scheduler.hpp>
#else
#include <caf/scheduler/test_coordinator.hpp>
#endif

#include <chrono>
#include <cstddef>

namespace test_support {

/// Actors run only in `run` and `pass`, on the test's own thread. This leaves out detached and
/// blocking actors. A test ends its actors before it ends.
class deterministic_system {
public:
#if UNDERSTUDY_CAF_1
  deterministic_system() : system{config_, manual_scheduler::install, nullptr} {}
#else
  deterministic_system() : system{prepared(config_)} {}
#endif

  /// Runs until no actor has anything to do. Returns how many times an actor was run.
  std::size_t run() { return scheduler().run(); }

  /// Advances time in small steps, so that a timer that is set repeatedly fires each time.
  void pass(understudy::interval length) {
    constexpr understudy::interval step = std::chrono::milliseconds{1};
    run();
    for (; length > understudy::interval{0}; length -= step) {
      scheduler().advance_time(step);
      run();
    }
  }

  /// Lets time pass while no actor runs, as when the process is stopped. An actor may call this.
  void pause(understudy::interval length) { scheduler().advance_time(length); }

  /// Advances time until `condition()` holds, for at most `limit`. Returns true if it holds.
  template <class Condition> bool pass_until(Condition condition, understudy::interval limit) {
    run();
    for (; !condition() && limit > understudy::interval{0}; limit -= std::chrono::milliseconds{1})
      pass(std::chrono::milliseconds{1});
    return condition();
  }

private:
  understudy::config config_;

#if UNDERSTUDY_CAF_1
  manual_scheduler& scheduler() { return dynamic_cast<manual_scheduler&>(system.scheduler()); }
#else
  static understudy::config& prepared(understudy::config& config) {
    config.set("scheduler.policy", caf::atom("testing"));
    return config;
  }

  caf::scheduler::test_coordinator& scheduler() {
    return dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  }
#endif

public:
  caf::actor_system system;
};

} // namespace test_support
