// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/replacement.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/group.hpp"

namespace replacement_test {

using namespace support;

namespace {

/// Member 1 leads, voter 3 is cut off, and listener 4 has asked for a seat.
struct lost_voter {
  lost_voter() {
    g.elect(1);
    g.part({3});
    g.tell(1, track_members{ids({4}), ids({4})});
    request.base = g[1].newest().index;
  }

  void catch_up() {
    g.catch_up(1, {4});
    g.tell(1, track_members{ids({4}), ids({4})});
  }

  const configuration& roster() { return *g[1].newest().content; }

  group g{made_of({1, 2, 3, 4}, {1, 2, 3})};
  change_roster request{.what = mark_member{{3}, standing::evicted}, .id = {7}, .successor = {4}};
};

} // namespace

TEST_CASE_FIXTURE(lost_voter,
                  "one request marks a voter, seats its successor and drops the voter") {
  g.tell(1, request);
  g.pass_time(200ms);
  CHECK(roster().voters == ids({1, 2, 4}));
  CHECK_FALSE(find(roster(), {3}));
  const auto steps = g.told<change_taken>(1);
  REQUIRE(steps.size() == 3);
  CHECK(steps.front().replaces);
  CHECK(steps.back().id == request.id);
  CHECK(steps.back().index.value() == g[1].committed().index);
}

TEST_CASE_FIXTURE(lost_voter, "the core refuses an eviction that was decided on an old roster") {
  catch_up();
  g.tell(1, change_roster{.what = pin_member{{4}}}); // 4 is ready, but cannot take the seat
  request.if_ready = {4};
  g.tell(1, request);
  CHECK_FALSE(g.told<change_taken>(1).back().index);
  CHECK(find(roster(), {3})->status == standing::present);
}

TEST_CASE_FIXTURE(lost_voter, "a replacement waits until its mark is committed") {
  catch_up();
  g.part({2});
  g.tell(1, request);
  g.pass_time(60ms);
  CHECK(roster().voters == ids({1, 2, 3}));
}

TEST_CASE_FIXTURE(lost_voter, "S4: a replacement waits until the successor asks for the seat") {
  g.catch_up(1, {4});
  g.tell(1, request);
  g.pass_time(400ms);
  CHECK(roster().voters == ids({1, 2, 3}));
  catch_up();
  g.pass_time(200ms);
  CHECK(roster().voters == ids({1, 2, 4}));
}

TEST_CASE_FIXTURE(lost_voter, "a replacement waits for its successor") {
  g.part({4});
  g.pass_time(1s);
  g.tell(1, request);
  g.pass_time(400ms);
  REQUIRE(roster().voters == ids({1, 2, 3}));
  auto voters = ids({1, 2, 3});
  SUBCASE("and then continues") {
    voters = ids({1, 2, 4});
  }
  SUBCASE("and ends if the voter is reinstated") {
    g.tell(1, change_roster{.what = reinstate_member{{3}}});
  }
  SUBCASE("and ends if the successor is pinned") {
    g.tell(1, change_roster{.what = pin_member{{4}}});
  }
  g.heal();
  g.part({3});
  catch_up();
  g.pass_time(400ms);
  CHECK(roster().voters == voters);
}

TEST_CASE_FIXTURE(lost_voter, "a replacement waits while too few of the old voters reply") {
  g.catch_up(1, {4});
  g.tell(1, request);
  g.pass_time(10ms);
  REQUIRE(g[1].committed().index == g[1].newest().index);
  g.part({2});
  g.pass_time(170ms); // the leader steps down only after 300 ms
  g.tell(1, track_members{ids({4}), ids({4})});
  CHECK(roster().voters == ids({1, 2, 3}));
  g.heal();
  g.part({3});
  g.pass_time(400ms);
  CHECK(roster().voters == ids({1, 2, 4}));
}

TEST_CASE_FIXTURE(lost_voter, "a replacement ends with the rollback of its joint change") {
  g.catch_up(1, {4});
  g.tell(1, request);
  g.pass_time(10ms);
  g.heal();
  g.part({2});
  g.part({4});
  g.tell(1, track_members{ids({4}), ids({4})});
  REQUIRE(roster().joint());
  g.pass_time(400ms);
  g.heal();
  g.pass_time(400ms);
  CHECK(g[1].leads());
  CHECK(roster().voters == ids({1, 2, 3}));
  CHECK(g.told<change_taken>(1).size() == 2);
}

TEST_CASE_FIXTURE(lost_voter, "a replacement ends if the evicted voter stores its mark") {
  g.heal();
  catch_up();
  g.part({2});
  g.tell(1, request);
  g.pass_time(200ms);
  CHECK(roster().voters == ids({1, 2, 3}));
  const auto steps = g.told<change_taken>(1);
  REQUIRE(steps.size() == 2);
  CHECK_FALSE(steps.back().index);
}

TEST_CASE_FIXTURE(lost_voter, "only a listener in line replaces an evicted voter") {
  REQUIRE(replacement_in(request, roster(), {9}));
  SUBCASE("the successor votes") {
    request.successor = {2};
  }
  SUBCASE("the successor is unknown") {
    request.successor = {9};
  }
  SUBCASE("the voter only leaves") {
    request.what = mark_member{{3}};
  }
  SUBCASE("the base is missing") {
    request.base = {};
  }
  CHECK_FALSE(replacement_in(request, roster(), {9}));
}

} // namespace replacement_test
