// SPDX-License-Identifier: BSL-1.0

// Tests on whole nodes when the seat of an absent voter passes, and when it stays.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"
#include "support/environment.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace absence_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

simulation_options durable(settings rules = {.max_voters = 3}, double crash_noticed = 1) {
  simulation_options o{.rules = rules, .durable = 1, .crash_noticed = crash_noticed};
  o.links.in_order = true;
  o.election_timeout = o.core.election_timeout_max;
  return o;
}

struct cluster : test_support::scripted_cluster {
  using scripted_cluster::scripted_cluster;

  [[nodiscard]] const configuration& committed() const { return *history().back().content; }
  [[nodiscard]] bool votes(member_id id) const { return has_vote(committed(), id); }
  [[nodiscard]] std::uint64_t changes() const { return run.rules().counters().joint; }

  /// Writes through the leader after each `pause`.
  void keep_writing(interval pause = 50ms) {
    if (const auto leader = run.leader())
      run.submit(leader, tally::bump{1},
                 [this](const expected<reply>& result) { acknowledged += result ? 1 : 0; });
    run.schedule(pause, [=, this] { keep_writing(pause); });
  }

  /// Makes each sync of a node take `each`.
  void slow_disk(member_id id, interval each) {
    run.stall(id, place_of::writer, each);
    run.schedule(each + 1us, [=, this] { slow_disk(id, each); });
  }

  /// Makes a node confirm its entries `delay` late, although it replies all the time.
  void delay_replies(member_id id, interval delay) {
    drop<append_reply>([=, this](member_id from, member_id to, const append_reply& m) {
      if (from != id || is_forging)
        return false;
      run.schedule(delay, [=, this] {
        is_forging = true;
        run.forge(from, to, m);
        is_forging = false;
      });
      return true;
    });
  }

  void shut_down(member_id id) {
    run.shut_down(id);
    wait([&] { return !run.runs(id); });
  }

  void check_writes() {
    const auto before = acknowledged;
    wait([&] { return acknowledged > before && run.leader(); }, 30s);
    const auto least = acknowledged;
    CHECK(count(run.leader()) >= least);
  }

  std::uint64_t acknowledged = 0;
  bool is_forging = false;
};

void for_seeds(auto test) {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto count = test_support::number_from("UNDERSTUDY_SEEDS", test_support::walks(40));
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    random_stream random{seed};
    test(seed, random);
  }
}

} // namespace

TEST_CASE("S3: a durable cluster survives one death after another while it has listeners") {
  for_seeds([](std::uint64_t seed, random_stream& random) {
    const bool is_silent = random.chance(0.5);
    cluster x{7, durable({.max_voters = 3}, is_silent ? 0 : 1), seed};
    x.keep_writing(random.chance(0.5) ? 50ms : 5s);
    for (int deaths = 0; deaths < 4; ++deaths) {
      const auto victim = random.pick(x.committed().voters);
      x.run.run_for(random.between(0ms, 700ms));
      // A late message of a dead leader can delay the election by `suspect_after`.
      const auto limit = is_silent ? 1'600ms : x.leads(victim) ? 400ms : 100ms;
      x.run.crash(victim);
      x.run.run_for(limit);
      REQUIRE_FALSE(x.votes(victim));
      REQUIRE(x.committed().voters.size() == 3);
    }
    x.check_writes();
  });
}

TEST_CASE("after a power cut that spreads over seconds, the cluster resumes with all writes") {
  for_seeds([](std::uint64_t seed, random_stream& random) {
    cluster x{7, durable({.max_voters = random.chance(0.5) ? 3U : 5U}, 0.5), seed};
    x.keep_writing(200ms);
    const interval spread = random.chance(0.5) ? 10ms : 3s;
    while (!x.run.nodes().empty()) {
      const auto running = x.run.nodes();
      x.run.crash(random.pick(running));
      x.run.run_for(random.between(interval{0}, spread));
    }
    for (const auto id : x.run.sleepers()) {
      x.run.restart(id);
      x.run.run_for(random.between(interval{0}, spread / 3));
    }
    x.check_writes();
  });
}

TEST_CASE("a voter in a crash loop loses its seat once, and keeps its id and its rank") {
  cluster x{5, durable()};
  const auto before = x.changes();
  for (int round = 0; round < 20; ++round) {
    x.run.crash(x.b);
    x.run.run_for(300ms);
    REQUIRE(x.run.restart(x.b) == x.b);
    x.run.run_for(700ms);
  }
  CHECK(x.voters(x.a) == std::vector{x.a, x.c, x.d});
  CHECK(x.changes() == before + 1);
  CHECK(seats(x.committed()).rank_of(x.b) == 2);
}

TEST_CASE("a silent voter loses its seat within 1.5 s, and its membership after evict_after_ms") {
  cluster x{4, durable()};
  x.run.pause(x.b);
  x.run.run_for(850ms);
  CHECK(x.votes(x.b));
  x.run.run_for(650ms);
  CHECK(x.voters(x.a) == std::vector{x.a, x.c, x.d});
  x.run.run_for(8s);
  CHECK(x.mark(x.a, x.b) == standing::present);
  x.run.run_for(2s);
  CHECK_FALSE(x.mark(x.a, x.b));
}

TEST_CASE("a listener that does not reply delays the seat only briefly") {
  cluster x{5, durable()};
  x.run.pause(x.d);
  x.run.crash(x.b);
  x.run.run_for(500ms);
  CHECK(x.voters(x.a) == std::vector{x.a, x.c, x.e});
}

TEST_CASE("a new leader offers no seat to a member that has ended before the election") {
  cluster x{5, durable()};
  x.drop<silence_report>([](auto&&...) { return true; });
  x.run.crash(x.b);
  x.run.run_for(2s);
  x.run.crash(x.a);
  const auto leader = x.wait_for_leader_besides({x.a});
  x.run.run_for(100ms);
  CHECK(x.voters(leader) == std::vector{x.c, x.d, x.e});
}

TEST_CASE("a dead voter that has lost its seat holds up no later seat") {
  cluster x{5, durable()};
  x.run.crash(x.b);
  x.run.run_for(100ms);
  x.run.leave(x.c);
  x.run.run_for(1s);
  CHECK(x.voters(x.a) == std::vector{x.a, x.d, x.e});
}

TEST_CASE("a slow voter gives its seat to a listener that keeps up") {
  cluster x{4, durable()};
  x.keep_writing();
  SUBCASE("its syncs are slow") {
    x.slow_disk(x.c, 2s);
  }
  SUBCASE("it replies steadily, but late") {
    x.run.pause(x.d); // until the first late replies have arrived
    x.delay_replies(x.c, 1'100ms);
    x.run.run_for(2s);
    x.run.resume(x.d);
  }
  x.run.run_for(3s);
  CHECK(x.voters(x.a) == std::vector{x.a, x.b, x.d});
  CHECK(x.mark(x.a, x.c) == standing::present);
}

TEST_CASE("a voter whose link comes and goes costs one change, and stays a member") {
  cluster x{4, durable()};
  const auto before = x.changes();
  x.keep_writing(200ms);
  for (int round = 0; round < 10; ++round) {
    x.run.cut(x.a, x.c);
    x.run.run_for(2s);
    x.run.heal();
    x.run.run_for(1s);
  }
  CHECK(x.changes() == before + 1);
  CHECK(x.mark(x.a, x.c) == standing::present);
}

TEST_CASE("a voter that lags keeps its seat") {
  cluster x{4, durable()};
  x.keep_writing();
  SUBCASE("for less than the limit, as in a burst") {
    x.delay_replies(x.c, 600ms);
  }
  SUBCASE("beside a listener that lags too") {
    x.delay_replies(x.c, 1'100ms);
    x.delay_replies(x.d, 700ms);
  }
  x.run.run_for(15s);
  CHECK_FALSE(x.ever_voted(x.d));
}

TEST_CASE("a seat does not circle among nodes whose disks are all slow") {
  cluster x{5, durable()};
  const auto before = x.changes();
  x.keep_writing(200ms);
  x.slow_disk(x.c, 1'700ms);
  x.slow_disk(x.d, 1'900ms);
  x.slow_disk(x.e, 2'300ms);
  x.run.run_for(90s);
  CHECK(x.changes() <= before + 6);
}

TEST_CASE("a pause of the leader moves no seat of a follower") {
  auto options = durable();
  options.core.election_timeout_max = 5s;   // the leader does not step down
  options.membership.presence_every = 50ms; // the listener is back at once
  cluster x{4, options};
  x.drop<request_vote>([](auto&&...) { return true; });
  SUBCASE("its process pauses") {
    x.run.cut(x.a, x.c);
    x.run.run_for(400ms);
    x.run.pause(x.a);
    x.run.run_for(2s);
    x.run.resume(x.a);
  }
  SUBCASE("its network pauses") {
    x.run.partition({{x.a}, {x.b, x.c, x.d}});
    x.run.run_for(2s);
    x.run.partition({{x.c}, {x.a, x.b, x.d}});
  }
  x.run.run_for(700ms);
  x.run.heal();
  x.run.run_for(2s);
  CHECK(x.leads(x.a));
  CHECK_FALSE(x.ever_voted(x.d));
}

TEST_CASE("a voter that has shut down keeps its seat for evict_after_ms, also across elections") {
  for_seeds([](std::uint64_t seed, random_stream& random) {
    cluster x{7, durable({.max_voters = 5}), seed};
    const auto down = random.pick(x.committed().voters);
    x.shut_down(down);
    for (int round = 0; round < 3; ++round) {
      x.run.run_for(random.between(0ms, 1'000ms));
      const auto leader = x.wait_for_leader_besides({});
      if (random.chance(0.5))
        x.run.restart(leader);
      else
        x.run.give_order(leader, transfer_leadership{});
      x.run.run_for(1'500ms);
    }
    CHECK(x.votes(down));
    x.wait([&] { return !x.votes(down); }, 12s);
  });
}

TEST_CASE("a node repeats the report of its shutdown, but waits only briefly for the replies") {
  cluster x{5, durable()};
  x.run.pause(x.e);
  x.run.cut(x.a, x.c);
  x.run.shut_down(x.c);
  x.run.run_for(100ms);
  x.run.heal();
  x.wait([&] { return !x.run.runs(x.c); }, 300ms);
  x.run.run_for(5s);
  CHECK(x.votes(x.c));
}

TEST_CASE("a voter that has returned from a shutdown loses its seat at its next crash") {
  cluster x{7, durable({.max_voters = 5})};
  x.shut_down(x.c);
  x.run.run_for(2s);
  x.run.restart(x.c);
  x.run.run_for(2s);
  REQUIRE(x.votes(x.c));
  SUBCASE("under the same leader") {}
  SUBCASE("together with the leader") {
    x.run.crash(x.a);
  }
  x.run.crash(x.c);
  x.run.run_for(200ms);
  CHECK_FALSE(x.votes(x.c));
}

TEST_CASE("a voter that returns from a shutdown has time to catch up") {
  cluster x{4, durable()};
  x.keep_writing();
  x.shut_down(x.c);
  x.run.run_for(2s);
  x.drop<pull_reply>([&](member_id, member_id to, const auto&) { return to == x.c; });
  const auto slow = x.drop<append_entries>(
      [&](member_id, member_id to, const auto& m) { return to == x.c && !m.entries.empty(); });
  x.run.restart(x.c);
  x.run.run_for(700ms);
  x.run.net().lift(slow);
  x.run.run_for(2s);
  CHECK_FALSE(x.ever_voted(x.d));
}

TEST_CASE("after a shutdown of all nodes, the last voter to restart still has its seat") {
  cluster x{4, durable()};
  for (const auto id : x.run.nodes())
    x.shut_down(id);
  for (const auto id : {x.a, x.b, x.d})
    x.run.restart(id);
  x.run.run_for(5s);
  CHECK(x.run.leader());
  CHECK_FALSE(x.ever_voted(x.d));
}

TEST_CASE("L13: a voter that stops without a leader waits for paused members that need its vote") {
  cluster x{4, durable()};
  x.run.pause(x.d);
  x.run.crash(x.c);
  x.run.pause(x.b);
  x.run.step_aside(x.a);
  x.run.run_for(4s);
  x.run.resume(x.b);
  x.run.resume(x.d);
  x.wait([&] { return !x.run.runs(x.a); });
  CHECK(x.bump(x.b) == 1);
}

TEST_CASE("with keep_seats, a dead voter keeps its seat until its eviction") {
  cluster x{4, durable({.max_voters = 3, .keep_seats = 1})};
  x.run.crash(x.b);
  x.run.run_for(9s);
  CHECK(x.votes(x.b));
  x.run.run_for(2s);
  CHECK_FALSE(x.votes(x.b));
}

TEST_CASE("with a long evict_after_ms, four voters become three within 20 s") {
  cluster x{5, durable({.evict_after_ms = 600'000})};
  SUBCASE("after a stop") {
    x.run.step_aside(x.b);
  }
  SUBCASE("beside a dead member without a seat") {
    x.run.enter("f");
    x.rest();
    x.run.crash(x.b);
    x.run.run_for(1s);
    x.run.leave(x.c);
  }
  x.run.run_for(5s);
  CHECK(x.voters(x.a).size() == 4);
  x.run.run_for(14s);
  CHECK(x.voters(x.a).size() == 3);
  REQUIRE(x.run.restart(x.b) == x.b);
  x.wait([&] { return x.voters(x.a).size() == 5; });
}

TEST_CASE("with a long evict_after_ms, a newcomer waits only 20 s for a silent voter's seat") {
  cluster x{3, durable({.evict_after_ms = 600'000, .keep_seats = 1})};
  x.run.crash(x.b);
  x.run.run_for(1s);
  const auto newcomer = x.run.enter("d");
  x.run.run_for(19s);
  CHECK(x.place(newcomer).heeds_predecessor);
  x.run.run_for(2s);
  CHECK_FALSE(x.place(newcomer).heeds_predecessor);
}

} // namespace absence_scenarios_test
