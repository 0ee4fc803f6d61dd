// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/roster/survival.hpp>

#include <doctest/doctest.h>

#include "support/zoned.hpp"

#include <cstdint>
#include <string>

namespace survival_test {

using namespace understudy;
using test_support::zoned;

namespace {

std::string report(const configuration& in, std::uint64_t silent = 0) {
  const auto found = survival_of(in, [&](member_id id) { return id.value != silent; });
  if (!found)
    return {};
  CHECK(found->survives == found->remedy.empty());
  return found->text();
}

} // namespace

TEST_CASE("a cluster without zones has no report") {
  auto in = zoned("ABC");
  in.drop_zones();
  CHECK(report(in).empty());
}

TEST_CASE("a cluster survives if each zone has less than half of the voters") {
  for (const auto& in : {zoned("ABC"), zoned("ABCAB", 5), zoned("ABCDab", 5)})
    CHECK(report(in) == "the loss of any zone leaves a majority");
}

TEST_CASE("Z7: each cause of a risk has its remedy") {
  CHECK(report(zoned("AAA"))
        == "the loss of zone a leaves 0 of 3 voters: start nodes in two more zones");
  CHECK(report(zoned("ABBa"))
        == "the loss of zone b leaves 1 of 3 voters: start a node in a third zone");
  CHECK(report(zoned("Abc", 2))
        == "the loss of zone a leaves 0 of 1 voters: raise max_voters to 3");
  CHECK(report(zoned("AABc"))
        == "the loss of zone a leaves 1 of 3 voters: wait until a listener outside zone a has a "
           "seat");
  CHECK(report(zoned("AAABC", 5))
        == "the loss of zone a leaves 2 of 5 voters: start more nodes outside zone a, or lower "
           "max_voters to 3");
  CHECK(report(zoned("AABC", 5)).ends_with("lower max_voters to 3"));
}

TEST_CASE("a pinned member is no remedy") {
  auto in = zoned("AABc");
  in.members[3].pinned = true;
  CHECK(report(in).ends_with("start a node in a third zone"));
}

TEST_CASE("a voter that does not reply counts as lost") {
  CHECK(report(zoned("ABC"), 2) == "the loss of zone a leaves 1 of 3 voters: restart or replace 2");
  CHECK(report(zoned("ABCDE", 5), 2) == "the loss of any zone leaves a majority");
}

TEST_CASE("a voter without a zone counts as lost with any zone") {
  auto in = test_support::zoned("ABC");
  in.members[2].zone.clear();
  in.members[2].name = "forgotten";
  const auto found = survival_of(in, [](member_id) { return true; });
  REQUIRE(found);
  CHECK_FALSE(found->survives);
  CHECK(found->remedy == "name the zone of forgotten");
}

} // namespace survival_test
