// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/limiter.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace limiter_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

using buckets = limiter<>;
using fixture = structure_support::stepped<buckets>;

static_assert(freezable<buckets> && has_deadlines<buckets>);

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "a bucket grants its burst, and reports the time until the next permit") {
  const buckets::take one{"a", {.permits = 10, .per = 1s, .burst = 2}};
  CHECK(apply(one) == allowance{true, 1, 0ms, 100ms});
  CHECK(apply(one) == allowance{true, 0, 100ms, 200ms});
  pass(100ms - 1ns);
  CHECK_FALSE(machine.would_be_done(one, now));
  CHECK(apply(one) == allowance{false, 0, 1ns, 100ms + 1ns});
  pass(1ns);
  CHECK(machine.would_be_done(one, now));
  CHECK(apply(one).granted);
  CHECK(apply(buckets::take{"b", one.rate}).granted);
}

TEST_CASE_FIXTURE(fixture, "a request gets all its permits or none, and peek takes none") {
  const rate five{5, 5s};
  CHECK(apply(buckets::take{"a", five, 3}) == allowance{true, 2, 1s, 3s});
  CHECK(apply(buckets::take{"a", five, 4}) == allowance{false, 2, 2s, 3s});
  CHECK(machine.query(buckets::peek{"a", five, 2}, {}) == allowance{true, 2, 0s, 3s});
  CHECK(apply(buckets::refill{"a"}));
  CHECK_FALSE(apply(buckets::refill{"a"}));
  CHECK(apply(buckets::take{"a", five, 5}).granted);
}

TEST_CASE_FIXTURE(fixture, "a caller that waits for retry_after gets the exact rate, for ever") {
  const buckets::take one{"a", {.permits = 3, .per = 10ns, .burst = 2}};
  apply(buckets::take{"a", one.rate, 2});
  pass(apply(one).retry_after);
  for (int i = 1; i < 300; ++i) {
    const auto reply = apply(one);
    REQUIRE(reply.granted);
    pass(reply.retry_after);
    reload();
  }
  CHECK(now.stamp == log_time{1'000ns});
}

TEST_CASE_FIXTURE(fixture, "a bucket vanishes when it is full, and never holds more") {
  const buckets::take all{"a", {2, 1s}, 2};
  apply(all);
  CHECK(machine.due() == log_time{1s});
  pass(1h);
  CHECK(apply(all) == allowance{true, 0, 1s, 1s});
  pass(1s);
  CHECK(tick() == std::vector<std::string>{"a"});
  CHECK(machine.usage() == key_usage{});
}

TEST_CASE_FIXTURE(fixture, "a faster rate takes effect at once, also for an empty bucket") {
  apply(buckets::take{"a", {7, 24h}, 7});
  const buckets::take faster{"a", {2, 1s}};
  CHECK(apply(faster) == allowance{false, 0, 500ms, 1s});
  pass(500ms);
  CHECK(apply(faster).granted);
  CHECK(apply(buckets::take{"a", {10, 10s}}) == allowance{true, 8, 0s, 2s});
}

TEST_CASE_FIXTURE(fixture, "the largest and the smallest rates do not overflow") {
  const rate most{UINT64_MAX, duration_max};
  CHECK(apply(buckets::take{"a", most, UINT64_MAX - 1})
        == allowance{true, 1, duration_max, duration_max});
  CHECK(apply(buckets::take{"a", most}) == allowance{true, 0, 1ns, duration_max});
  CHECK(apply(buckets::take{"b", {UINT64_MAX, 1ns}}) == allowance{true, UINT64_MAX - 1, 0ns, 1ns});
  CHECK(apply(buckets::take{"c", {1, duration_max}}).retry_after == duration_max);
}

TEST_CASE_FIXTURE(fixture, "a limiter refuses invalid requests, and new keys beyond a limit") {
  CHECK(is_refused_for("rate.permits is 0", buckets::take{}));
  CHECK(is_refused_for("rate.per is 0 ns", buckets::take{"a", {1, 0s}}));
  CHECK(is_refused_for("3650 days to fill", buckets::take{"a", {1, 24h, 3'651}}));
  CHECK(is_refused_for("permits is 0", buckets::take{"a", {5}, 0}));
  CHECK(refusal_of(buckets::take{"a", {5}, 6})
        == "permits is 6, but must be from 1 to the burst, 5");
  CHECK_THROWS_AS(static_cast<void>(machine.query(buckets::peek{}, {})), refusal);
  apply(buckets::set_limits{{.keys_max = 1}});
  apply(buckets::take{"a", {5}});
  CHECK(is_refused_for("keys_max is 1", buckets::take{"b", {5}}));
  CHECK(apply(buckets::take{"a", {5}}).granted);
}

} // namespace limiter_test
