// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/zone_failures.hpp>

#include <doctest/doctest.h>

#include "support/zoned.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace zone_failures_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::zoned;

namespace {

configuration evicted(const configuration& in, std::uint64_t who, interval at) {
  const mark_member mark{.who = {who}, .status = standing::evicted, .failed_at = log_time{at}};
  return apply(in, mark, {9}).value();
}

/// Lets zone b of three fail at `at`, and returns its wait.
interval fail_zone(configuration& in, interval at) {
  in.zone_failures = evicted(in, 2, at).zone_failures;
  return std::max(held_back_until(in, "b") - log_time{at}, interval{0});
}

} // namespace

TEST_CASE("Z3: the wait of a zone begins with its second failure, and doubles up to a limit") {
  auto in = zoned("ABC");
  interval at = 1h;
  for (const interval wait : {0s, 40s, 80s, 160s, 320s, 640s, 640s})
    CHECK(fail_zone(in, at += 10s) == wait);
  CHECK(held_back_until(in, "a") == log_time{});
  CHECK(fail_zone(in, at += 2'560s) == 640s);
  CHECK(fail_zone(in, at += 2'561s) == 0s);
}

TEST_CASE("the loss of all members of a zone is one failure") {
  auto in = zoned("ABCABb", 5);
  for (const std::uint64_t who : {2u, 5u, 6u})
    in = evicted(in, who, 1h + who * 1s);
  REQUIRE(in.zone_failures.size() == 1);
  CHECK(in.zone_failures[0].count == 1);
}

TEST_CASE("a zone has not failed if it keeps its claims, or if an operator evicts its member") {
  CHECK(evicted(zoned("ABCb"), 2, 1h).zone_failures.empty());
  CHECK(evicted(zoned("ABCb"), 4, 1h).zone_failures.empty());
  CHECK(apply(zoned("ABC"), mark_member{{2}, standing::evicted, true}, {9})->zone_failures.empty());
}

TEST_CASE("a cluster without zones records no failures") {
  auto in = zoned("ABC");
  in.drop_zones();
  CHECK_FALSE(evicted(in, 2, 1h).mentions_zones());
}

TEST_CASE("a configuration keeps only the zones that failed last") {
  auto in = zoned("ABC");
  for (std::size_t i = 0; i <= zone_failures_limit; ++i) {
    in.members[1].zone = std::to_string(i);
    fail_zone(in, 1h);
  }
  CHECK(in.zone_failures.size() == zone_failures_limit);
  CHECK(in.zone_failures.front().zone == "1");
}

TEST_CASE("the longest evict_after_ms causes no overflow") {
  auto in = zoned("ABC");
  in.rules.evict_after_ms = INT64_MAX;
  fail_zone(in, 1h);
  CHECK(fail_zone(in, 25h) == 96h);
}

} // namespace zone_failures_test
