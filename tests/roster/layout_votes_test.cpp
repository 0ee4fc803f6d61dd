// SPDX-License-Identifier: BSL-1.0
#include <understudy/roster/layout_votes.hpp>

#include <doctest/doctest.h>

namespace layout_votes_test {

using namespace understudy;
using detail::recorded_layout;
using detail::with_layout_vote;

namespace {

const recorded_layout good{2, 1, bytes{"good"}};
const recorded_layout bad{2, 2, bytes{"bad"}};
const configuration two{.cluster = {1},
                        .members = {{{1}}, {{2}}},
                        .machine_version = 2,
                        .protocol_version = layouts_since};

} // namespace

TEST_CASE("a layout is recorded only once all members have declared it") {
  auto now = with_layout_vote(two, {1}, bad).value();
  now = with_layout_vote(now, {2}, good).value();
  CHECK(now.layout.version == 0);
  now = with_layout_vote(now, {1}, good).value();
  CHECK(now.layout == good);
  CHECK(now.layout_votes.empty());
}

TEST_CASE("a member that returns to the recorded layout withdraws its vote") {
  auto now = two;
  now.layout = good;
  now = with_layout_vote(now, {1}, bad).value();
  now = with_layout_vote(now, {1}, good).value();
  CHECK(with_layout_vote(now, {2}, bad).value().layout == good);
}

TEST_CASE("a repeated vote leaves the configuration as it is") {
  const auto both = with_layout_vote(with_layout_vote(two, {1}, bad).value(), {2}, good).value();
  CHECK(with_layout_vote(both, {1}, bad) == both);
}

TEST_CASE("members that only declare their commands leave the record as it is") {
  auto now = two;
  now.layout = good;
  for (const auto who : {member_id{1}, member_id{2}})
    now = with_layout_vote(now, who, {2, 0, bad.types}).value();
  CHECK(now.layout == good);
  CHECK(now.layout_votes.size() == 2);
}

TEST_CASE("a layout needs the versions in use") {
  CHECK_FALSE(with_layout_vote(two, {1}, {1, 3, bytes{"late"}}));
  auto older = two;
  older.protocol_version = layouts_since - 1;
  CHECK_FALSE(with_layout_vote(older, {1}, good));
}

} // namespace layout_votes_test
