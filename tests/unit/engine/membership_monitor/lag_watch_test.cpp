// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/lag_watch.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>

namespace lag_watch_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// The leader applies one entry a second.
struct fixture {
  /// Returns true if the node trails after a minute with this lag.
  bool trails_at(std::uint64_t lag) {
    for (const auto end = second + 60; second < end; ++second) {
      const instant now{std::chrono::seconds{second}};
      watch.leader_applied({second}, now);
      watch.update({second - lag}, now);
    }
    return watch.trails();
  }

  detail::lag_watch watch{10s};
  std::uint64_t second = 1'000;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a node trails from the limit on, until it is back at half of it") {
  CHECK_FALSE(trails_at(9));
  CHECK(trails_at(12));
  CHECK(trails_at(500));
  CHECK(trails_at(9));
  CHECK_FALSE(trails_at(4));
}

TEST_CASE_FIXTURE(fixture, "without a limit a node never trails") {
  watch = detail::lag_watch{0s};
  CHECK_FALSE(trails_at(500));
}

} // namespace lag_watch_test
