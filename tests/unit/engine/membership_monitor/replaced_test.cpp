// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace replaced_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::at;
using membership_test::durable_drill;
using membership_test::group;
using membership_test::ids;

namespace {

/// Adds node 4. The bench would show it the roster at once, but a real node has to pull it. The
/// bench would also make each report look outdated.
void enter_and_pull(durable_drill& b, std::uint64_t seed) {
  b.blind = b.unled = {{4}};
  b.add(4, seed);
  b.run(1ms);
  b.blind = {};
  b.show_all();
}

} // namespace

TEST_CASE("a silent or evicted voter is the predecessor of the members that could take its seat") {
  auto now = group(5, {1, 2, 3}, 3);
  at(now, 5).pinned = true;
  CHECK(voting_predecessor(now, {4}) == nullptr);
  CHECK(voting_predecessor(now, {4}, ids({2})) == &at(now, 2));
  CHECK(voting_predecessor(now, {5}, ids({2})) == nullptr);
  CHECK(voting_predecessor(now, {3}, ids({2})) == nullptr);
  at(now, 3).status = standing::evicted;
  CHECK(voting_predecessor(now, {4}) == &at(now, 3));
}

TEST_CASE("a newcomer waits for the fifth seat while one of four voters is silent") {
  auto now = group(5, {1, 2, 3, 4});
  now.rules.min_voters = 4;
  CHECK(voting_predecessor(now, {5}) == nullptr);
  CHECK(voting_predecessor(now, {5}, ids({2})) == &at(now, 2));
  now.voters = ids({1, 2, 3, 4, 5});
  CHECK(voting_predecessor(now, {5}, ids({2})) == nullptr);
}

TEST_CASE("a newcomer waits until a silent voter has lost its seat, or replies again") {
  durable_drill b{3};
  b.keep_seats();
  b.silent = {{3}};
  b.show_all();
  b.run(1s);
  enter_and_pull(b, 1);
  b.run(5s);
  CHECK(b.node(4).it->status().heeds_predecessor);
  SUBCASE("it stays silent") {
    b.run(5s);
    CHECK(b.voters() == ids({1, 2, 4}));
  }
  SUBCASE("it replies") {
    b.silent = {};
    b.show_all();
    b.run(1s);
    CHECK(b.voters() == ids({1, 2, 3}));
  }
  CHECK_FALSE(b.node(4).it->status().heeds_predecessor);
}

TEST_CASE("a newcomer also waits for a leader that has just vanished") {
  durable_drill b{3};
  b.keep_seats();
  b.stop(1);
  b.lead(2);
  b.run(10ms);
  enter_and_pull(b, 2);
  b.run(5s);
  CHECK(b.node(4).it->status().heeds_predecessor);
}

} // namespace replaced_test
