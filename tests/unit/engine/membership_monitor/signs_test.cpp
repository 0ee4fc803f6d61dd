// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/signs.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <memory>

namespace signs_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::at;
using membership_test::group;

namespace {

/// Member 1 leads in `term`, and `now` is committed at `index`.
core_view leader_of(const configuration& now, std::uint64_t index = 10, std::uint64_t term = 1) {
  core_view view{.term = {term}, .leader = {1}, .leads = true, .term_committed = true};
  view.committed = view.newest = {{index}, std::make_shared<const configuration>(now)};
  return view;
}

constexpr instant start{1h};

} // namespace

TEST_CASE("a new term restarts the silence timer of every member") {
  signs_of_life signs;
  const auto now = group(3, {1, 2, 3});
  signs.refresh(leader_of(now), start);
  CHECK(signs.last({2}) == start);
  signs.refresh(leader_of(now), start + 5s);
  CHECK(signs.last({2}) == start);
  signs.restart_clocks();
  signs.refresh(leader_of(now, 10, 2), start + 6s);
  CHECK(signs.last({2}) == start + 6s);
}

TEST_CASE("letters and contact are signs") {
  signs_of_life signs;
  auto view = leader_of(group(3, {1, 2, 3}));
  signs.refresh(view, start);
  signs.saw({2}, start + 1s);
  signs.saw({9}, start + 1s); // not a member
  view.peers = {{.id = {3}, .in_contact = true}};
  signs.refresh(view, start + 2s);
  CHECK(signs.last({2}) == start + 1s);
  CHECK(signs.last({3}) == start + 2s);
}

TEST_CASE("the silence of a new member counts from its admission") {
  signs_of_life signs;
  signs.refresh(leader_of(group(2, {1})), start);
  signs.refresh(leader_of(group(3, {1}), 11), start + 5s);
  CHECK(signs.last({2}) == start);
  CHECK(signs.last({3}) == start + 5s);
}

TEST_CASE("only a memory node's end is final, and it is remembered without leading") {
  signs_of_life signs;
  signs.lost({{2}, true}, start);
  signs.lost({{3}, false}, start); // only out of reach
  auto now = group(4, {1, 2, 3});
  signs.refresh(leader_of(now), start);
  CHECK(signs.is_gone(at(now, 2), start));
  CHECK_FALSE(signs.is_gone(at(now, 3), start));
  at(now, 2).durable = true;
  CHECK_FALSE(signs.is_gone(at(now, 2), start));
}

TEST_CASE("a message that was on its way brings nobody back to life, but a later one does") {
  signs_of_life signs;
  const auto now = group(2, {1});
  signs.refresh(leader_of(now), start);
  signs.lost({{2}, true}, start);
  signs.saw({2}, start + 10ms);
  CHECK(signs.is_gone(now.members[1], start + 10ms));
  signs.saw({2}, start + 5s);
  CHECK_FALSE(signs.is_gone(now.members[1], start + 5s));
}

TEST_CASE("a new connection disproves a refusal at once, and the refusals of other members") {
  signs_of_life signs;
  auto now = group(4, {1, 2, 3});
  signs.lost({{2}, true}, start);
  signs.lost({{4}, true}, start);
  signs.refresh(leader_of(now), start + 300ms);
  signs.connected({3});
  CHECK(signs.is_gone(at(now, 2), start + 300ms));
  signs.connected({2});
  CHECK_FALSE(signs.is_gone(at(now, 2), start + 300ms));
  CHECK_FALSE(signs.is_gone(at(now, 4), start + 300ms));
  signs.lost({{4}, true}, start + 400ms);
  CHECK(signs.is_gone(at(now, 4), start + 400ms));
}

TEST_CASE("a new leader believes an old end only after a silence of its own") {
  signs_of_life signs;
  const auto now = group(2, {1});
  signs.lost({{2}, true}, start); // its port refused once
  const auto later = start + 1h;
  auto view = leader_of(now);
  signs.refresh(view, later);
  CHECK_FALSE(signs.is_gone(now.members[1], later));
  SUBCASE("so one that answers stays") {
    view.peers = {{.id = {2}, .in_contact = true}};
    signs.refresh(view, later + 100ms);
    CHECK_FALSE(signs.is_gone(now.members[1], later + 5s));
  }
  SUBCASE("and one that is silent is gone") {
    CHECK(signs.is_gone(now.members[1], later + 1s));
  }
}

TEST_CASE("ends of nodes that never enter do not fill the memory") {
  signs_of_life signs;
  for (std::uint64_t id = 100; id < 100 + 2 * members_limit; ++id)
    signs.lost({{id}, true}, start);
  signs.lost({{2}, true}, start);
  signs.refresh(leader_of(group(2, {1})), start);
  CHECK(signs.is_gone({.id = {2}}, start));
  CHECK_FALSE(signs.is_gone({.id = {100}}, start));
}

TEST_CASE("a leave is timed from when its mark is seen to be committed") {
  signs_of_life signs;
  auto now = group(3, {1, 2, 3});
  signs.refresh(leader_of(now), start);
  at(now, 2).status = standing::leaving;
  auto view = leader_of(group(3, {1, 2, 3}));
  view.newest = {{11}, std::make_shared<const configuration>(now)};
  signs.refresh(view, start + 1s);
  CHECK_FALSE(signs.leaving_since({2}).has_value());
  view.committed = view.newest;
  signs.refresh(view, start + 2s);
  CHECK(signs.leaving_since({2}) == start + 2s);
  signs.refresh(leader_of(group(1, {1}), 12), start + 3s);
  CHECK_FALSE(signs.leaving_since({2}).has_value());
}

TEST_CASE("a member is not alive between the end of its process and its next message") {
  signs_of_life signs;
  signs.refresh(leader_of(group(2, {1})), start);
  CHECK(signs.is_alive({2}, start));
  signs.lost({{2}, true}, start + 1ms);
  CHECK_FALSE(signs.is_alive({2}, start));
  signs.saw({2}, start + 2ms);
  CHECK(signs.is_alive({2}, start));
}

} // namespace signs_test
