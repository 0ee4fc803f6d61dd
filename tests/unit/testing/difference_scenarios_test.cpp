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
          interval compares_every = {}, std::int64_t evict_after_ms = 600'000,
          core_options core = {})
      : scripted_cluster{0,
                         {.rules = {.max_voters = voters, .evict_after_ms = evict_after_ms},
                          .core = core,
                          .membership = {.compare_states_every = compares_every},
                          .durable = 1,
                          .allows_differences = true},
                         seed} {
    builds = skews;
    run.prepare = [this](member_id node, tally& first) {
      first.counts[skewed_key] = builds.at(places.emplace(node, places.size()).first->second);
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
      if (run.runs(id) && run.part<replica>(id).is_withheld())
        found.insert(id);
    return found;
  }

  [[nodiscard]] std::size_t reports_of(member_id id) {
    return run.part<monitor>(id).status().divergences.size();
  }

  [[nodiscard]] state_verdict verdict_of(std::size_t place) {
    return run.part<monitor>(all.at(place)).verdict().verdict;
  }

  /// Keeps the leader busy, so that the samples of the members move on.
  void write_for(interval time) {
    for (const auto end = run.now() + time; run.now() < end; run.run_for(200ms))
      run.submit(all[0], tally::bump{1});
  }

  std::vector<std::uint64_t> builds; ///< the count with which each node starts next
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

TEST_CASE("without a majority that agrees, the leader's side serves, until the operator decides") {
  cluster x{{1, 2, 3}, 3, 1};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  CHECK(x.stopped() == std::set{x.all[1], x.all[2]});
  CHECK(x.bump(x.all[2], skewed_key) == 3);
  CHECK(x.verdict_of(0) == state_verdict::disputed);
  CHECK(x.verdict_of(1) == state_verdict::doubted);

  REQUIRE(x.run.trust(x.all[1]));
  x.run.run_for(10s);
  CHECK(x.stopped() == std::set{x.all[0], x.all[2]});
  CHECK(x.verdict_of(0) == state_verdict::wrong);
  CHECK(x.verdict_of(1) == state_verdict::right);
  CHECK(x.bump(x.all[0], skewed_key) == 5);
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

TEST_CASE("a voter that returns decides against the leader, and the doubted member resumes") {
  for (const bool restarts : {false, true}) {
    cluster x{{1, 0, 0}, 3, 2};
    x.run.crash(x.all[2]);
    x.bump(x.all[0], skewed_key);
    x.write_for(35s);
    REQUIRE(x.stopped() == std::set{x.all[1]});
    if (restarts) {
      x.run.restart(x.all[1]);
      x.write_for(5s);
      CHECK(x.verdict_of(1) == state_verdict::doubted);
    }
    x.run.restart(x.all[2]);
    x.write_for(10s);
    CHECK(x.stopped() == std::set{x.all[0]});
    CHECK(x.verdict_of(1) == state_verdict::right);
    CHECK(x.bump(x.all[0], skewed_key) == 2);
  }
}

TEST_CASE("members in a dispute keep their logs, and nobody replaces the doubted one") {
  cluster x{{1, 2, 3, 1}, 3, 4, {}, 2'000};
  x.bump(x.all[0], skewed_key);
  x.write_for(20s);
  for (const auto id : x.all)
    x.run.tell(id, order_snapshot{{1}});
  x.run.run_for(2s);
  CHECK(x.voters(x.all[0]) == std::vector{x.all[0], x.all[1], x.all[2]});
  for (const auto id : x.all)
    CHECK(x.run.part<raft_core>(id).state().covered() == log_index{});
}

TEST_CASE("a dispute refuses writes once its log is full, until the operator decides") {
  cluster x{{1, 2, 3}, 3, 4, {}, 600'000, {.snapshot_after_bytes = 4'000, .log_bytes_max = 20'000}};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  const auto write = [&] {
    const auto call = x.run.submit(x.all[0], tally::bump{1, std::string(500, '.')});
    x.wait([&] { return x.run.answer(call); });
    return x.run.result<tally::bump>(call);
  };
  for (int left = 100; left > 0 && write(); --left)
    x.run.run_for(200ms);
  const auto refused = write();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == errc::storage_full);
  REQUIRE(x.run.trust(x.all[0]));
  x.run.run_for(60s);
  CHECK(write());
}

TEST_CASE("a wrong member bounds its log with the snapshots of other members") {
  cluster x{{0, 0, 1}, 3, 4, {}, 600'000, {.snapshot_after_bytes = 4'000, .retain_entries = 0}};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  REQUIRE(x.verdict_of(2) == state_verdict::wrong);
  const auto wrong_since = x.run.part<replica>(x.all[2]).applied();
  x.write_for(120s);
  CHECK(x.run.part<raft_core>(x.all[2]).state().covered() > wrong_since);
}

TEST_CASE("a verdict outlasts a restart, and ends with the previous build") {
  cluster x{{0, 0, 1}, 3, 5};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  CHECK_FALSE(x.run.trust(x.all[2]));
  x.run.restart(x.all[2]);
  CHECK_FALSE(x.run.run_until([&] { return x.stopped().empty(); }, 20s));
  x.builds[2] = 0;
  x.run.restart(x.all[2]);
  x.wait([&] { return x.stopped().empty(); });
  x.wait([&] { return x.reports_of(x.all[0]) + x.reports_of(x.all[1]) == 0; });
}

TEST_CASE("a wrong member stays so when another member has all sums begin anew") {
  cluster x{{0, 0, 1}, 3, 7};
  x.bump(x.all[0], skewed_key);
  x.run.run_for(5s);
  x.run.call(x.all[1], understudy::detail::restart_sums{});
  x.write_for(10s);
  CHECK(x.stopped() == std::set{x.all[2]});
}

TEST_CASE("a wrong voter gives its seat to a listener, and stays a member") {
  cluster x{{0, 1, 0, 0}, 3, 6, {}, 2'000};
  x.bump(x.all[0], skewed_key);
  x.write_for(60s);
  CHECK(x.voters(x.all[0]) == std::vector{x.all[0], x.all[2], x.all[3]});
  CHECK(x.mark(x.all[0], x.all[1]) == standing::present);
  CHECK(x.stopped() == std::set{x.all[1]});
}

TEST_CASE("a state that differs from the majority's stops its member, until a replay repairs it") {
  cluster x{{0, 0, 1}, 3, 3, 20s};
  x.run.run_for(15s);
  CHECK(x.stopped() == std::set{x.all[2]});
  CHECK(x.verdict_of(0) == state_verdict::right);
  x.builds[2] = 0;
  x.run.restart(x.all[2]);
  x.wait([&] { return x.stopped().empty(); });
}

TEST_CASE("states that differ without a majority are only reported") {
  cluster x{{1, 2, 3}, 3, 3, 20s};
  x.run.run_for(60s);
  for (const auto place : {0U, 1U, 2U}) {
    CHECK(x.reports_of(x.all[place]) == 2);
    CHECK(x.verdict_of(place) == state_verdict::differs);
  }
  x.run.tell(x.all[0], order_snapshot{{1}});
  x.wait([&] { return x.run.part<raft_core>(x.all[0]).state().covered() > log_index{}; });
}

} // namespace difference_scenarios_test
