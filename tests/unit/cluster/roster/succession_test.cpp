// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/roster/succession.hpp>

#include <doctest/doctest.h>

#include "unit/engine/membership_monitor/group.hpp"

#include <memory>

namespace succession_test {

using namespace understudy;
using membership_test::at;
using membership_test::group;
using membership_test::ids;

TEST_CASE("those with a claim that do not vote may take an open seat, by rank") {
  CHECK(open_seats(group(5, {1})) == 4);
  CHECK(claimants(group(5, {1})) == ids({2, 3, 4, 5}));
  CHECK(claimants(group(5, {1, 4})) == ids({2, 3, 5}));
}

TEST_CASE("S9: a temporary listener may not, until the count is odd") {
  CHECK(claimants(group(2, {1})).empty());
  CHECK(claimants(group(4, {1})) == ids({2, 3}));
  CHECK(claimants(group(4, {1, 2, 3})).empty());
  CHECK(claimants(group(5, {1, 2, 3})) == ids({4, 5}));
}

TEST_CASE("nobody may where all seats are taken, whoever sits there") {
  CHECK(open_seats(group(5, {2, 3, 4}, 3)) == 0);
  CHECK(claimants(group(5, {2, 3, 4}, 3)).empty());
}

TEST_CASE("S3: the mark of a voter opens its seat to the next in line") {
  auto now = group(4, {1, 2, 3}, 3);
  CHECK(claimants(now).empty());
  at(now, 2).status = standing::evicted;
  CHECK(claimants(now) == ids({4}));
}

TEST_CASE("if a claimant is passed over, the next in line may ask") {
  const auto now = group(6, {1, 2}, 3);
  const auto three = [](member_id id) { return id == member_id{3}; };
  CHECK(claimants(now) == ids({3}));
  CHECK(claimants(now, three) == ids({4}));
  const auto all_but_six = [](member_id id) { return id < member_id{6}; };
  CHECK(claimants(now, all_but_six) == ids({6}));
  // A voter is never passed over, and a temporary listener may step up.
  CHECK(claimants(group(4, {1, 2}), three) == ids({4}));
}

TEST_CASE("everyone without a vote can be told why") {
  auto now = group(6, {1, 2, 3});
  CHECK(why_not_voter(now, {1}).empty());
  CHECK(why_not_voter(now, {9}) == "is not in the roster");
  CHECK(why_not_voter(now, {4}) == "rank 4 of 6: takes a seat once it has caught up");
  CHECK(why_not_voter(now, {6}) == "rank 6 of 6: at most 5 may vote");
  at(now, 4).status = standing::leaving;
  CHECK(why_not_voter(now, {4}) == "is leaving");
  at(now, 4).status = standing::evicted;
  CHECK(why_not_voter(now, {4}) == "was evicted");
  at(now, 5).pinned = true;
  CHECK(why_not_voter(now, {5}) == "is pinned as a listener");
  CHECK(why_not_voter(now, {6})
        == "rank 4 of 4: the count is even, so it votes once another node enters");
  CHECK(why_not_voter(group(9, {1, 2, 3}, 4), {4})
        == "rank 4 of 9: at most 4 may vote, and an even group is no safer");
  CHECK(why_not_voter(group(5, {2, 3, 4}, 3), {1}) == "rank 1 of 5: all 3 seats are taken");
}

TEST_CASE(
    "an open seat takes a ready claimant first, unless it stays empty to keep the group odd") {
  const auto none = [](member_id) { return false; };
  const auto all = [](member_id) { return true; };
  const auto four = [](member_id id) { return id == member_id{4}; };
  const auto now = group(6, {1, 2, 3});
  CHECK(offer_seats(now, none, all).incoming == ids({4, 5}));
  CHECK(successor_of(now, {2}, none, all) == member_id{6});
  CHECK(offer_seats(now, none, four).unpaired == member_id{4});
  CHECK(successor_of(now, {2}, none, four) == member_id{4});
  CHECK_FALSE(successor_of(now, {2}, none, none));
}

TEST_CASE("the best successor is the voter in line that answers and has most") {
  auto now = group(6, {1, 2, 3, 4, 5});
  core_view view;
  const auto best = [&] {
    view.newest.content = std::make_shared<const configuration>(now);
    return best_successor(view, {1});
  };
  CHECK_FALSE(best());
  view.peers = {{.id = {2}, .match = {5}, .in_contact = true},
                {.id = {3}, .match = {7}, .in_contact = true},
                {.id = {4}, .match = {8}, .in_contact = true},
                {.id = {5}, .match = {9}, .in_contact = false},
                {.id = {6}, .match = {9}, .in_contact = true}}; // has no vote
  CHECK(best() == member_id{4});
  at(now, 4).status = standing::leaving;
  CHECK(best() == member_id{3});
  at(now, 3).pinned = true;
  CHECK(best() == member_id{2});
}

TEST_CASE("a leader that must step down chooses a marked voter last") {
  auto now = group(3, {1, 2, 3});
  at(now, 2).status = standing::leaving;
  const peer_progress marked{.id = {2}, .match = {9}, .in_contact = true};
  CHECK(any_successor(now, {marked, {.id = {3}, .in_contact = true}}) == member_id{3});
  CHECK(any_successor(now, {marked, {.id = {3}}}) == member_id{2});
}

} // namespace succession_test
