// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/polling_rule.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>

namespace polling_rule_test {

using namespace understudy;
using namespace std::chrono_literals;

/// A thread in virtual time.
struct worker {
  /// Receives work after each of `waits`, `rounds` times. Returns the share of the time in polls.
  double serve(std::initializer_list<interval> waits, int rounds) {
    const auto began = now;
    interval polled{0};
    for (int i = 0; i < rounds; ++i)
      for (const auto wait : waits) {
        const auto arrival = now + wait;
        for (; now < arrival && rule.polls(now); now += yield_time)
          polled += yield_time;
        now = std::max(now, arrival);
        rule.found_work(now);
      }
    return static_cast<double>(polled.count()) / static_cast<double>((now - began).count());
  }

  polling_rule rule{100us};
  interval yield_time = 1us;
  instant now = {};
};

TEST_CASE("a thread polls through the waits of a dense stream") {
  worker thread;
  thread.serve({50us}, 20);
  CHECK(thread.serve({50us}, 1'000) == 1);
}

TEST_CASE("the time that other threads use during a yield does not count towards the limit") {
  worker thread;
  thread.serve({50us}, 20);
  thread.yield_time = 100us;
  CHECK(thread.serve({600us}, 1'000) == 1);
}

TEST_CASE("a thread with the limit 0 never polls") {
  worker thread{.rule = polling_rule{}};
  CHECK(thread.serve({0us, 0us, 0us, 1us}, 1'000) == 0);
}

TEST_CASE("heartbeats and their replies cause no polling") {
  worker thread;
  CHECK(thread.serve({50ms, 60us, 10us, 10us, 10us}, 1'000) == 0);
}

TEST_CASE("the end of a stream costs one limit of polling") {
  worker thread;
  thread.serve({50us}, 1'000);
  CHECK(thread.serve({10ms}, 1) == doctest::Approx(0.01));
  CHECK(thread.serve({10ms, 50us}, 100) == 0);
}

TEST_CASE("a thread rarely polls if its waits are beyond the limit") {
  for (const interval wait : {110us, 250us, 500us, 900us}) {
    CAPTURE(wait.count());
    worker thread;
    thread.serve({50us}, 100);
    CHECK(thread.serve({wait}, 10'000) < 0.25);
  }
}

TEST_CASE("a thread stops polling for a while if a yield has lost the processor") {
  worker thread;
  thread.serve({50us}, 100);
  thread.yield_time = 3ms;
  thread.serve({50us}, 1);
  thread.yield_time = 1us;
  CHECK(thread.serve({50us}, 400) == 0);
  thread.serve({50us}, 100);
  CHECK(thread.serve({50us}, 100) == 1);
}

} // namespace polling_rule_test
