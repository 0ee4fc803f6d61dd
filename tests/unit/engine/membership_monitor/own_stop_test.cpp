// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/leaving/own_stop.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace own_stop_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::drill;
using membership_test::durable_drill;
using membership_test::ids;

TEST_CASE("a voter has its seat during its drain, and then gives it to the listener") {
  durable_drill b{4};
  b.ask(1, stop_announced{});
  b.run(5s);
  CHECK(b.is_marked(1));
  CHECK(b.leader() != member_id{1});
  CHECK(b.voters() == ids({1, 2, 3}));
  b.step_aside(1);
  b.run(100ms);
  CHECK(b.voters() == ids({2, 3, 4}));
  REQUIRE(b.end_of(1) == leave_outcome::kept_seat);
  CHECK(b.node(1).ends.back().without_seat);
  CHECK(b.node(1).ends.back().warning.empty());
}

TEST_CASE("a stop does not wait for a silent listener") {
  durable_drill b{5};
  b.stop(4);
  b.step_aside(2);
  b.run(2s);
  CHECK(b.voters() == ids({1, 3, 5}));
  CHECK(b.end_of(2) == leave_outcome::kept_seat);
}

TEST_CASE("a stop waits for a lagging listener only while no other listener is ready") {
  durable_drill b{5};
  b.lagging = {{4}};
  b.step_aside(2);
  b.run(4s);
  CHECK(b.voters() == ids({1, 3, 5}));
  b.step_aside(3);
  b.run(6s);
  CHECK_FALSE(b.end_of(3));
  b.lagging = {};
  b.show_all();
  b.run(1s);
  CHECK(b.voters() == ids({1, 4, 5}));
}

TEST_CASE("a stop that would cost the majority waits for a successor that pauses") {
  durable_drill b{2};
  b.silent = {{2}};
  b.run(1'400ms);
  b.step_aside(1);
  b.run(7s);
  CHECK_FALSE(b.end_of(1));
  b.silent = {};
  b.show_all();
  b.run(1s);
  CHECK(b.voters() == ids({2}));
  REQUIRE(b.end_of(1) == leave_outcome::kept_seat);
  CHECK(b.node(1).ends.back().without_seat);
}

TEST_CASE("a stop does not wait for a successor whose process has ended") {
  durable_drill b{2};
  b.run(100ms);
  b.crash(2);
  b.step_aside(1);
  b.run(1s);
  CHECK(b.end_of(1) == leave_outcome::kept_seat);
}

TEST_CASE("a voter without a leader waits only if the others need its vote, and can use it") {
  for (const auto nodes : {3U, 4U}) {
    durable_drill b{nodes};
    b.ask(2, stop_announced{});
    b.ask(3, stop_announced{});
    b.run(100ms);
    b.leaderless();
    b.step_aside(2);
    b.run(8s);
    CHECK(b.end_of(2).has_value() == (nodes == 3));
    b.run(2s);
    CHECK(b.end_of(2) == leave_outcome::kept_seat);
  }
}

TEST_CASE("the stop that ends the majority warns, and names the voters") {
  durable_drill b{3};
  b.step_aside(2);
  b.run(1s);
  REQUIRE(b.end_of(2) == leave_outcome::kept_seat);
  CHECK_FALSE(b.node(2).ends.back().without_seat);
  CHECK(b.node(2).ends.back().warning.empty());
  b.step_aside(3);
  b.run(1s);
  REQUIRE(b.end_of(3) == leave_outcome::kept_seat);
  CHECK(b.node(3).ends.back().warning.starts_with(
      "the other members take no writes until a majority of the voters a, b, c runs again"));
}

TEST_CASE("the last node of a cluster without directories does not wait for a leader") {
  membership_test::service_drill b{3, false};
  for (const auto id : {1U, 2U, 3U})
    b.ask(id, stop_announced{});
  b.run(5s);
  b.crash(1);
  b.crash(2);
  b.leaderless();
  b.step_aside(3);
  b.run(2s);
  CHECK(b.end_of(3) == leave_outcome::kept_seat);
}

TEST_CASE("a node without a directory leaves when it steps aside") {
  drill b{3};
  b.step_aside(3);
  b.run(1s);
  CHECK(b.end_of(3) == leave_outcome::left);
  CHECK(b.voters() == ids({1, 2}));
}

} // namespace own_stop_test
