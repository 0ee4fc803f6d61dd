// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <cstddef>
#include <string_view>

namespace stand_ins_test {

using namespace understudy;
using membership_test::at;
using membership_test::group;
using membership_test::ids;
using understudy::detail::has_quick_seats;
using understudy::detail::stand_ins_for;

namespace {

/// Returns `in` with one letter of `zones` as the zone of each member.
configuration placed(configuration in, std::string_view zones) {
  for (std::size_t i = 0; i < zones.size(); ++i)
    in.members.at(i).zone = zones.substr(i, 1);
  return in;
}

} // namespace

TEST_CASE("seats pass at once, unless keep_seats is set") {
  const auto in = group(4, {1, 2, 3}, 3);
  const amend_rules keep{{{"keep_seats", 1}}};
  CHECK(has_quick_seats(in));
  CHECK_FALSE(has_quick_seats(apply(in, keep, {21}).value()));
}

TEST_CASE("a durable voter needs a durable successor that is in line") {
  auto in = group(6, {1, 2, 3}, 3);
  at(in, 2).durable = at(in, 5).durable = at(in, 6).durable = true;
  at(in, 6).pinned = true;
  CHECK(stand_ins_for(in, {2}) == ids({5}));
  CHECK(stand_ins_for(in, {3}) == ids({4, 5}));
}

TEST_CASE("a successor is in the voter's zone, or the new voters survive the loss of any zone") {
  CHECK(stand_ins_for(placed(group(6, {1, 2, 3}, 3), "abcabd"), {2}) == ids({6, 5}));
  CHECK(stand_ins_for(placed(group(5, {1, 2, 3}, 3), "abaab"), {2}) == ids({5}));
}

TEST_CASE("a successor that keeps the voters spread comes first") {
  CHECK(stand_ins_for(placed(group(7, {1, 2, 3, 4, 5}, 5), "abcdeab"), {2}) == ids({7, 6}));
}

TEST_CASE("an absent voter has no successor while the plan removes another voter") {
  auto in = group(5, {1, 2, 3}, 3);
  SUBCASE("that stops") {
    at(in, 3).stopping = true;
  }
  SUBCASE("that exceeds max_voters") {
    in.rules.max_voters = 1;
  }
  CHECK(stand_ins_for(in, {2}).empty());
}

} // namespace stand_ins_test
