// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/roster/spread.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>

#include <doctest/doctest.h>

#include "support/zoned.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace spread_test {

using namespace understudy;
using test_support::digits_of;
using test_support::zoned;

namespace {

bool survives(const configuration& in, const std::vector<member_id>& voters) {
  const zone_tally tally{in, voters};
  return 2 * tally.in(tally.largest()) < voters.size();
}

/// Returns each choice of `count` members, in join order.
std::vector<std::vector<member_id>> choices(const configuration& in, std::size_t count) {
  std::vector<std::vector<member_id>> all;
  for (unsigned bits = 0; bits < 1u << in.members.size(); ++bits) {
    std::vector<member_id> chosen;
    for (std::size_t i = 0; i < in.members.size(); ++i)
      if ((bits >> i & 1) != 0)
        chosen.push_back(in.members[i].id);
    if (chosen.size() == count)
      all.push_back(chosen);
  }
  return all;
}

/// Calls `check` for each roster of six members in three zones, with 3 and with 5 seats.
template <class Check> void for_each_roster(Check check) {
  for (int number = 0; number < 3 * 3 * 3 * 3 * 3; ++number) {
    std::string letters = "a";
    for (int rest = number; letters.size() < 6; rest /= 3)
      letters += static_cast<char>('a' + rest % 3);
    CAPTURE(letters);
    for (const auto max_voters : {3u, 5u})
      check(zoned(letters, max_voters));
  }
}

} // namespace

TEST_CASE("Z1: the place within its zone ranks a member first, and then the join order") {
  const auto in = zoned("aabacb");
  CHECK(digits_of(seats(in).order()) == "135264");
  CHECK(seats(in).claim_of({5}) == claim::voter);
  CHECK(seats(in).claim_of({2}) == claim::listener);
  CHECK(digits_of(seats(zoned("aaaaaa")).order()) == "123456");
}

TEST_CASE("nodes without a zone count as one zone") {
  auto in = zoned("aaab");
  for (std::size_t i = 0; i < 3; ++i)
    in.members[i].zone.clear();
  CHECK(digits_of(seats(in).order()) == "1423");
}

TEST_CASE("a marked or pinned member takes no place within its zone") {
  auto in = zoned("abcbab");
  in.members[1].pinned = true;
  in.members[3].status = standing::leaving;
  CHECK(digits_of(seats(in).order()) == "1365");
}

TEST_CASE("the second copy of an only voter is in another zone, if there is one") {
  CHECK(seats(zoned("Aab", 2)).claim_of({3}) == claim::temporary_listener);
}

TEST_CASE("Z4: an open seat goes to the zone that lacks it, whatever the ranks") {
  const auto in = zoned("aABCb");
  CHECK(digits_of(claimants(after_eviction(in, {3}))) == "5");
  CHECK(understudy_of(in, in, {3}) == member_id{5});
  CHECK(why_not_voter(after_eviction(in, {3}), {1}).ends_with("zone a has its share of the seats"));
}

TEST_CASE("Z4: the next member of its zone follows a claimant that is passed over") {
  const auto in = after_eviction(zoned("AbBbCaa"), {1});
  CHECK(digits_of(claimants(in)) == "6");
  CHECK(digits_of(claimants(in, [](member_id id) { return id.value == 6; })) == "7");
}

TEST_CASE("only a zone with two voters fewer than another one claims a seat that is taken") {
  CHECK(spread_claimants(zoned("ABCabcd")).empty());
  CHECK(spread_claimants(zoned("AABb")).empty());
  CHECK(digits_of(spread_claimants(zoned("AAAABabcc", 5))) == "897");
  CHECK(why_not_voter(zoned("AABc"), {4}).ends_with("because zone c has too few voters"));
}

TEST_CASE("the newest voter of the largest zone gives up its seat, unless it leads") {
  const auto in = zoned("AAABB", 5);
  CHECK(most_dispensable(in, in.voters, {1}) == member_id{3});
  CHECK(most_dispensable(in, in.voters, {3}) == member_id{2});
  const auto even = zoned("ABC");
  CHECK(most_dispensable(even, even.voters, {3}) == member_id{2});
}

TEST_CASE("Z1: from any voters, swaps under changing leaders end in a spread that is the best") {
  for_each_roster([](configuration in) {
    const auto all = choices(in, in.rules.max_voters);
    const auto is_possible = [&](const configuration& of, const auto& among) {
      return std::ranges::any_of(among, [&](const auto& voters) { return survives(of, voters); });
    };
    const bool possible = is_possible(in, all);
    for (const auto& first : all) {
      in.voters = first;
      for (std::size_t swaps = 0; !spread_claimants(in).empty(); ++swaps) {
        REQUIRE(swaps < 3);
        const auto gone = most_dispensable(in, in.voters, in.voters[in.voters.size() - 1 - swaps]);
        const auto next = spread_claimants(in).front();
        std::ranges::replace(in.voters, gone, next);
        std::ranges::sort(in.voters);
      }
      REQUIRE(survives(in, in.voters) == possible);
    }
  });
}

TEST_CASE("Z4: the successor of a lost voter keeps an intact spread") {
  for_each_roster([](configuration in) {
    for (const auto& voters : choices(in, in.rules.max_voters)) {
      in.voters = voters;
      if (!spread_claimants(in).empty())
        continue;
      auto next = after_eviction(in, voters[1]);
      const auto successor = claimants(next).at(0);
      REQUIRE(understudy_of(in, in, voters[1]) == successor);
      next.voters[1] = successor;
      REQUIRE(spread_claimants(next).empty());
    }
  });
}

} // namespace spread_test
