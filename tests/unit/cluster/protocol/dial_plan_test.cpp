// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/dial_plan.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/protocol/support/exchange_hall.hpp"

#include <optional>

namespace dial_plan_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("a member is dialed at its new address while a seed hangs at the old address") {
  const protocol::endpoint seed{"old", 1, {}};
  const protocol::endpoint listed{"old", 1, {2}};
  const auto reported = [](member_id who) {
    return who ? std::optional{protocol::endpoint{"new", 1, who}} : std::nullopt;
  };
  protocol::dial_plan plan{{1}, {}};
  random_source random{1};
  std::optional<instant> wake;
  plan.answered(seed, {2});
  plan.want(seed, {}, {});
  REQUIRE(plan.due({}, wake, reported).size() == 1);
  plan.want(listed, {}, {});
  for (const auto now : {instant{1s}, instant{2s}, instant{3s}}) {
    const auto calls = plan.due(now, wake, reported);
    REQUIRE(calls.size() == 1);
    CHECK(calls.front().at.host == "new");
    plan.failed(listed, now, random);
  }
}

TEST_CASE("attempts at one address wait for each other, except for unknown seeds and probes") {
  const protocol::endpoint seed{"host", 1, {}};
  const protocol::endpoint listed{"host", 1, {2}};
  protocol::dial_plan plan{{1}, {}};
  const auto new_attempts = [&] {
    std::optional<instant> wake;
    return plan.due({}, wake, [](member_id) { return std::optional<protocol::endpoint>{}; }).size();
  };
  plan.want(listed, {}, {});
  REQUIRE(new_attempts() == 1);
  SUBCASE("a seed at which the member has answered") {
    plan.answered(seed, {2});
    plan.want(seed, {}, {});
    CHECK(new_attempts() == 0);
  }
  SUBCASE("a seed that has not answered") {
    plan.want(seed, {}, {});
    CHECK(new_attempts() == 1);
  }
  SUBCASE("a probe") {
    plan.probe(listed);
    CHECK(new_attempts() == 1);
  }
}

TEST_CASE("a node retries on time after it skips the address of a connected peer") {
  using test_support::exchange_hall;
  exchange_hall hall{1};
  protocol::switchboard_inputs options;
  options.dialing.retry = options.dialing.retry_max = 2ms; // far below all other timers
  auto& node = hall.open(1, options);
  start_list starts; // a node reports its address with its starts
  starts.add({.number = 1});
  hall.open_at(2, exchange_hall::hello_of(2), {}, starts);
  hall.send(2, exchange_hall::address_of(1));
  hall.run_for(20ms);
  hall.send(1, protocol::endpoint{"host", 2, {3}});
  REQUIRE(node.lost.size() == 1); // each skipped attempt reports member 3 as lost
  hall.run_for(5ms);
  CHECK(node.lost.size() > 1);
  CHECK(node.switchboard.counters().dialed == 0);
}

} // namespace dial_plan_test
