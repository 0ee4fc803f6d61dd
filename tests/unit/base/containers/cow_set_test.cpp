// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_set.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>

#include <concepts>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace cow_set_test {

using namespace understudy;
using deadlines = cow_set<std::pair<int, std::string>>;

static_assert(std::ranges::bidirectional_range<deadlines> && std::totally_ordered<deadlines>);
static_assert(std::same_as<deadlines::iterator, deadlines::const_iterator>);

TEST_CASE("a set changes independently of its copy") {
  deadlines set;
  set = {{2, "b"}, {1, "z"}, {2, "a"}};
  const auto copy = set;
  CHECK_FALSE(set.insert({2, "a"}).second);
  CHECK(set.emplace(3, "c").second);
  CHECK(set.lower_bound({2, {}})->second == "a");
  CHECK(set.erase(set.begin())->second == "a");
  CHECK(set.erase({2, "b"}) == 1);
  CHECK(set == deadlines{{2, "a"}, {3, "c"}});
  CHECK(copy == deadlines{{1, "z"}, {2, "a"}, {2, "b"}});
  CHECK(copy < set);
}

TEST_CASE("a set has the bytes of std::set, and refuses a duplicate") {
  const auto encoded = wire::encode(std::set{3, 1, 2});
  CHECK(wire::encode(cow_set<int>{3, 1, 2}) == encoded);
  CHECK(wire::decode<cow_set<int>>(encoded.view()).value() == cow_set<int>{1, 2, 3});
  CHECK_FALSE(wire::decode<cow_set<int>>(wire::encode(std::vector{1, 1}).view()));
}

} // namespace cow_set_test
