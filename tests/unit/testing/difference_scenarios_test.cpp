// SPDX-License-Identifier: BSL-1.0

// Tests whole nodes, of which some begin with another state than the rest.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace difference_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t skewed_key = 9;

/// The node at each position of `skews` begins with that count. The first node leads.
struct cluster : test_support::scripted_cluster {
  cluster(const std::vector<std::uint64_t>& skews, std::uint32_t voters, std::uint64_t seed,
          interval compares_every = {})
      : scripted_cluster{0,
                         {.rules = {.max_voters = voters, .evict_after_ms = 600'000},
                          .membership = {.compare_states_every = compares_every},
                          .durable = 1,
                          .allows_differences = true},
                         seed} {
    run.prepare = [this, skews](member_id node, tally& first) {
      first.counts[skewed_key] = skews.at(places.emplace(node, places.size()).first->second);
    };
    for (std::size_t i = 0; i < skews.size(); ++i) {
      const auto name = "n" + std::to_string(i);
      all.push_back(i == 0 ? run.found(name) : run.enter(name));
      run.run_for(3s);
    }
    REQUIRE(run.leader() == all[0]);
  }

  [[nodiscard]] std::set<member_id> stopped() {
    std::set<member_id> found;
    for (const auto id : all)
      if (run.runs(id) && run.part<replica>(id).stopped())
        found.insert(id);
    return found;
  }

  [[nodiscard]] std::size_t reports_of(member_id id) {
    return run.part<monitor>(id).status().divergences.size();
  }

  std::map<member_id, std::size_t> places;
  std::vector<member_id> all;
};

} // namespace

TEST_CASE("a planted difference stops exactly its member, under load and beside a restart") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    std::vector<std::uint64_t> skews(seed % 2 == 0 ? 5 : 6);
    const auto wrong = seed / 2 % skews.size();
    skews[wrong] = 1;
    cluster x{skews, seed % 2 == 0 ? 3U : 5U, seed};
    const auto other = x.all[(wrong + 1 + seed % 3) % skews.size()];
    const auto caller = x.all[(wrong + 4) % skews.size()];
    x.bump(caller, skewed_key);
    for (std::uint64_t step = 0; step < 300; ++step) {
      x.run.submit(caller, tally::bump{1});
      if (step == seed % 20)
        REQUIRE(x.run.restart(other) == other);
      x.run.run_for(50ms);
    }
    CHECK(x.stopped() == std::set{x.all[wrong]});
    CHECK(x.run.leader() != x.all[wrong]);
    CHECK(x.bump(x.all[wrong], skewed_key) == 2);
  }
}

TEST_CASE("without a majority that agrees, the leader's state counts") {
  cluster x{{1, 2, 3}, 3, 1};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  CHECK(x.stopped() == std::set{x.all[1], x.all[2]});
  CHECK(x.bump(x.all[2], skewed_key) == 3);
}

TEST_CASE("a difference from the leader waits ten seconds for a voter that could decide it") {
  cluster x{{1, 0, 0}, 3, 2};
  x.run.crash(x.all[2]);
  x.bump(x.all[0], skewed_key);
  x.run.run_for(8s);
  CHECK(x.stopped().empty());
  x.run.run_for(6s);
  CHECK(x.stopped() == std::set{x.all[1]});
}

TEST_CASE("a difference of the states alone is reported, and stops no member") {
  cluster x{{0, 0, 1}, 3, 3, 20s};
  x.run.run_for(30s);
  CHECK(x.reports_of(x.all[0]) == 1);
  CHECK(x.reports_of(x.all[1]) == 0);
  CHECK(x.reports_of(x.all[2]) == 1);
  CHECK(x.stopped().empty());
}

} // namespace difference_scenarios_test
