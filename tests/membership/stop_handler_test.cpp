// SPDX-License-Identifier: BSL-1.0
#include <understudy/membership/leaving/stop_handler.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace stop_handler_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::durable_drill;
using membership_test::ids;

namespace {

/// Returns the forecast for the stop of a voter, beside a dead voter and a spare.
bool is_safe_beside_a_dead_voter(std::uint32_t protocol, stop_kind at_stop) {
  durable_drill b{4, protocol, at_stop};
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
  CHECK(is_safe_beside_a_dead_voter(8, stop_kind::step_aside));
  CHECK_FALSE(is_safe_beside_a_dead_voter(8, stop_kind::shut_down));
  CHECK_FALSE(is_safe_beside_a_dead_voter(7, stop_kind::leave)); // an older release reports nothing
  CHECK(durable_drill{2}.node(1).it->safe_to_stop({1}).value());
  CHECK_FALSE(durable_drill{2, 7}.node(1).it->safe_to_stop({1}).value());
}

TEST_CASE("safe_to_stop counts a voter as gone from the announcement of its stop") {
  durable_drill b{3};
  b.ask(2, stop_announced{});
  b.run(100ms);
  CHECK(b.node(1).it->safe_to_stop({2}).value());
  CHECK_FALSE(b.node(1).it->safe_to_stop({3}).value());
}

} // namespace stop_handler_test
