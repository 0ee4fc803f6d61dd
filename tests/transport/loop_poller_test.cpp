// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/config.hpp>
#include <understudy/transport/loop_poller.hpp>

#include <caf/io/network/default_multiplexer.hpp>
#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <thread>

namespace loop_poller_test {

using namespace understudy;
using namespace std::chrono_literals;

instant virtual_time;

/// An event loop in this thread. Each round takes 5 µs of virtual time.
struct manual_loop {
  manual_loop() { loop.thread_id(std::this_thread::get_id()); }

  /// Returns the number of rounds until the loop would sleep.
  int run() {
    int rounds = 0;
    for (; rounds < 1'000 && loop.try_run_once(); virtual_time += 5us)
      ++rounds;
    return rounds;
  }

  config settings;
  caf::actor_system system{settings};
#if UNDERSTUDY_CAF_1
  caf::io::network::default_multiplexer loop{system};
#else
  caf::io::network::default_multiplexer loop{&system};
#endif
  std::shared_ptr<loop_poller> poller
      = std::make_shared<loop_poller>(loop, 100us, [] { return virtual_time; });
};

TEST_CASE_FIXTURE(manual_loop, "the loop sleeps after single events, and polls in a stream") {
  for (int i = 0; i < 16; ++i) {
    poller->worked();
    CHECK(run() == 2);
  }
  poller->worked();
  CHECK(run() == 22);
}

TEST_CASE_FIXTURE(manual_loop, "an event that takes long does not end the polling") {
  for (int i = 0; i < 16; ++i) {
    poller->worked();
    run();
  }
  poller->worked();
  for (int i = 0; i < 3; ++i)
    CHECK(loop.try_run_once());
  poller->worked();
  virtual_time += 5ms;
  CHECK(run() == 22);
}

TEST_CASE_FIXTURE(manual_loop, "the work of an actor keeps the loop from yielding or sleeping") {
  poller->worked();
  for (int i = 0; i < 50; ++i) {
    loop_has_worked = true;
    CHECK(loop.try_run_once());
  }
  CHECK(run() == 1);
}

TEST_CASE_FIXTURE(manual_loop, "polling ends with the last user of the poller") {
  poller->worked();
  poller.reset();
  CHECK(run() == 1);
}

TEST_CASE_FIXTURE(manual_loop, "the nodes of one loop share a poller") {
  const auto first = loop_poller::of(loop, 100us);
  CHECK(loop_poller::of(loop, 100us) == first);
  manual_loop other;
  CHECK(loop_poller::of(other.loop, 100us) != first);
}

} // namespace loop_poller_test
