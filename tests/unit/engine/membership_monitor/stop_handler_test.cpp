// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/leaving/stop_handler.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace stop_handler_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::durable_drill;
using membership_test::ids;

namespace {

/// Returns the forecast for the stop of a voter, beside a dead voter and a spare.
bool is_safe_beside_a_dead_voter(stop_kind at_stop) {
  durable_drill b{4, at_stop};
  b.keep_seats();
  CHECK(b.node(1).it->safe_to_stop({2}).value());
  b.stop(3);
  b.run(1s);
  return b.node(1).it->safe_to_stop({2}).value();
}

} // namespace

TEST_CASE("only a member that has seen its mark loses it") {
  durable_drill b{3};
  const auto before = b.log().commit;
  b.stop(3);
  b.tell(3, 1, stop_report{.step = stop_step::announced});
  CHECK(b.is_marked(3));
  b.tell(3, 1, stop_report{.roster = before});
  CHECK(b.is_marked(3));
  b.tell(3, 1, stop_report{.roster = b.log().commit});
  CHECK_FALSE(b.is_marked(3));
}

TEST_CASE("stops that take the majority pass their seats 1 s after the newest mark") {
  durable_drill b{5};
  b.ask(2, stop_announced{});
  b.run(500ms);
  b.ask(3, stop_announced{});
  b.run(990ms);
  CHECK(b.voters() == ids({1, 2, 3}));
  b.run(20ms);
  CHECK(b.voters() == ids({1, 4, 5}));
}

TEST_CASE("a crashed or silent voter loses its seat early if the majority of a stop needs it") {
  durable_drill b{0};
  for (std::uint64_t id = 1; id <= 7; ++id) {
    b.add(id, 1, 5);
    b.run(1s);
  }
  SUBCASE("the leader knows that the processes have ended") {
    b.crash(4);
    b.crash(5);
  }
  SUBCASE("the processes may only pause") {
    b.stop(4);
    b.stop(5);
  }
  for (const auto id : {1U, 2U, 3U})
    b.ask(id, stop_announced{});
  b.run(9s);
  CHECK(b.voters().size() == 3);
  CHECK(std::ranges::contains(b.voters(), member_id{6}));
  CHECK(std::ranges::contains(b.voters(), member_id{7}));
}

TEST_CASE("neither further marks nor a new leader postpone that beyond 2 s after the first mark") {
  durable_drill b{6};
  for (const auto id : {1U, 2U, 3U}) {
    b.ask(id, stop_announced{});
    b.run(650ms);
  }
  CHECK(b.voters() == ids({1, 2, 3}));
  b.run(60ms);
  CHECK(b.voters() == ids({4, 5, 6}));
}

TEST_CASE("a stop of all nodes within a second changes no voter") {
  durable_drill b{5};
  for (const auto id : {1U, 2U, 3U, 4U, 5U}) {
    b.ask(id, stop_announced{});
    b.run(240ms);
  }
  b.run(5s);
  CHECK(b.voters() == ids({1, 2, 3}));
}

TEST_CASE("the only voter passes its seat during its drain, also without a directory") {
  for (const bool durable : {true, false}) {
    membership_test::service_drill b{2, durable};
    b.ask(1, stop_announced{});
    b.run(1'100ms);
    CHECK(b.voters() == ids({2}));
  }
}

TEST_CASE("a stopped member is evicted only after it has lost its seat") {
  durable_drill b{4};
  for (const auto id : {2U, 3U}) {
    b.step_aside(id);
    b.run(1s);
    b.stop(id);
  }
  b.run(1min);
  CHECK_FALSE(b.listed(2));
  CHECK(b.voters() == ids({1, 3, 4}));
  CHECK(find(b.content(), {3})->status == standing::present);
}

TEST_CASE("safe_to_stop forecasts the way in which the member stops") {
  CHECK(is_safe_beside_a_dead_voter(stop_kind::step_aside));
  CHECK_FALSE(is_safe_beside_a_dead_voter(stop_kind::shut_down));
  CHECK(is_safe_beside_a_dead_voter(stop_kind::leave));
  CHECK(durable_drill{2}.node(1).it->safe_to_stop({1}).value());
  CHECK_FALSE(durable_drill{2, stop_kind::shut_down}.node(1).it->safe_to_stop({1}).value());
}

TEST_CASE("safe_to_stop counts a voter as gone from the announcement of its stop") {
  durable_drill b{3};
  b.ask(2, stop_announced{});
  b.run(100ms);
  CHECK(b.node(1).it->safe_to_stop({2}).value());
  CHECK_FALSE(b.node(1).it->safe_to_stop({3}).value());
}

} // namespace stop_handler_test
