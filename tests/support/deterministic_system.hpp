// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A CAF system whose threads and clock belong to the test.

#include <understudy/api/config.hpp>
#include <understudy/detail/named/bench/manual_scheduler.hpp>

#include <chrono>
#include <cstddef>

namespace test_support {

/// Actors run only in `run` and `pass`, on the test's own thread. This leaves out detached and
/// blocking actors. A test ends its actors before it ends.
class deterministic_system {
public:
  deterministic_system() : system{understudy::detail::manual_system(config_)} {}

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

  using manual_scheduler = understudy::detail::manual_scheduler;
  manual_scheduler& scheduler() { return dynamic_cast<manual_scheduler&>(system.scheduler()); }

public:
  caf::actor_system system;
};

} // namespace test_support
