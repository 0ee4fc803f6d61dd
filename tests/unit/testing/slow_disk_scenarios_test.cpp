// SPDX-License-Identifier: BSL-1.0

// Tests on whole nodes whose disks are slow or hang, or whose processes pause.

#include <doctest/doctest.h>

#include "drivers/sweeps/random_slow_disks.hpp"
#include "scripted_cluster.hpp"
#include "support/environment.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

namespace slow_disk_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using testing::detail::slow_disks_run;

namespace {

struct cluster : test_support::scripted_cluster {
  explicit cluster(std::size_t nodes, std::uint32_t voters = 3)
      : scripted_cluster{nodes, options(voters)} {}

  static simulation_options options(std::uint32_t voters) {
    simulation_options o{.rules = {.max_voters = voters}, .durable = 1};
    o.links.in_order = true;
    o.election_timeout = o.core.election_timeout_max;
    return o;
  }

  [[nodiscard]] const core_view& view(member_id of) { return run.part<monitor>(of).view(); }
  void slow_down(member_id id, interval each) {
    run.set_rates(id, {.sync_min = each, .sync_max = each});
  }

  bool can_stop(member_id who) { return run.part<monitor>(run.leader()).safe_to_stop(who).value(); }

  /// Submits a command at the leader every 200 ms, and calls `look` every 20 ms.
  void write_for(interval time, const std::function<void()>& look = [] {}) {
    for (int step = 0; step < time / 20ms; ++step) {
      if (step % 10 == 0)
        run.submit(a, tally::bump{1});
      run.run_for(20ms);
      look();
    }
  }

  /// Returns the age that a node reports for its data.
  interval age_at(member_id id) {
    const auto asked = run.ask(id, tally::count{1}, consistency::local);
    wait([&] { return run.answer(asked).has_value(); });
    return run.answer(asked).value_or(reply{}).value().age;
  }
};

} // namespace

TEST_CASE("L17 to L19: healthy listeners take the seats of a slow majority") {
  slow_disks_run{{.is_slow = {false, true, true, false, false}}}.execute();
  slow_disks_run{{.is_slow = {true, true, true, false, false}, .sync_min = 3s}}.execute();
}

TEST_CASE("L17 to L19: a cluster whose disks are all slow writes, and elects a leader") {
  const std::vector all(5, true);
  slow_disks_run{{.is_slow = all, .sync_min = 3s}}.execute();
  slow_disks_run{{.is_slow = all, .sync_max = 3s, .crash_noticed = false}}.execute();
  slow_disks_run{{.voters = 5, .is_slow = all, .sync_min = 2s}}.execute();
}

TEST_CASE("L17 to L19: a quick candidate waits for the vote of a slow voter") {
  slow_disks_run{{.is_slow = {false, false, true}, .sync_min = 3s}}.execute();
}

TEST_CASE("L17 to L19: a slow listener keeps its leader, and never campaigns") {
  for (const interval pause : {100ms, 400ms})
    slow_disks_run{{.is_slow = {false, false, false, true}, .sync_min = 2s, .write_pause = pause}}
        .execute();
}

TEST_CASE("L17 to L19: the disks of any set of nodes become slow, and recover") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto count = test_support::number_from("UNDERSTUDY_SEEDS", test_support::walks(16));
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(slow_disks_run{testing::detail::draw_slow_disks(seed)}.execute());
  }
}

TEST_CASE("a disk that hangs is reported within 3 s, and one late sync is not") {
  cluster x{3};
  x.run.stall(x.c, place_of::writer, 1s);
  x.bump(x.a);
  x.run.run_for(2s);
  CHECK(x.view(x.c).slow_sync_time == 0s);
  x.bump(x.a);
  x.run.run_for(5s);
  x.run.stall(x.c, place_of::writer, 1min);
  x.bump(x.a);
  x.run.run_for(2s);
  CHECK(x.view(x.c).slow_sync_time > 1s);
  CHECK(x.view(x.c).leader == x.a);
  CHECK(understudy::detail::is_in_contact(x.view(x.a), x.c));
  x.run.run_for(11s);
  CHECK_FALSE(understudy::detail::is_in_contact(x.view(x.a), x.c));
}

TEST_CASE("a voter is not safe to stop while the others need a stalled disk for a majority") {
  for (const interval sync : {3s, 10s, 60s}) {
    CAPTURE(sync);
    cluster x{3};
    x.slow_down(x.c, sync);
    x.write_for(2'400ms);
    x.write_for(13s, [&] {
      REQUIRE_FALSE(x.can_stop(x.a));
      REQUIRE_FALSE(x.can_stop(x.b));
      REQUIRE(x.can_stop(x.c));
    });
  }
}

TEST_CASE("a voter is safe to stop beside a disk that is only slow") {
  cluster x{3};
  x.slow_down(x.c, 1'800ms);
  x.write_for(8s, [&] { REQUIRE(x.can_stop(x.b)); });
}

TEST_CASE("a voter is safe to stop again after a stall, even without a further write") {
  cluster x{3};
  x.run.stall(x.c, place_of::writer, 4s);
  x.bump(x.a);
  x.run.run_for(3s);
  CHECK_FALSE(x.can_stop(x.b));
  x.run.run_for(7s);
  CHECK(x.can_stop(x.b));
}

TEST_CASE("of five voters, one can stop beside one stalled disk, but not beside two") {
  cluster x{5, 5};
  x.slow_down(x.e, 10s);
  x.write_for(3s);
  CHECK(x.can_stop(x.b));
  x.slow_down(x.d, 10s);
  x.write_for(3s);
  CHECK_FALSE(x.can_stop(x.b));
  CHECK(x.can_stop(x.d));
}

TEST_CASE("a forecast counts the stalled disk of the leader too") {
  cluster x{3};
  const auto has_majority = [&] { return x.run.part<monitor>(x.a).what_if({}).value().majority; };
  x.slow_down(x.b, 10s);
  x.write_for(3s);
  CHECK(has_majority());
  x.slow_down(x.a, 10s);
  x.write_for(3s);
  CHECK_FALSE(has_majority());
}

TEST_CASE("a vote that takes three slow syncs ends an election") {
  cluster x{3};
  x.slow_down(x.b, 4'500ms); // the simulator has two syncs for a vote
  x.slow_down(x.c, 4'500ms);
  x.run.crash(x.a);
  x.wait([&] { return static_cast<bool>(x.run.leader()); }, 30s);
}

TEST_CASE("a pause of a process does not count against its disk") {
  cluster x{3};
  x.slow_down(x.c, 20ms);
  x.bump(x.a);
  x.run.pause(x.c);
  x.run.run_for(5s);
  x.run.resume(x.c);
  x.run.run_for(1ms);
  CHECK(x.run.part<raft_core>(x.c).state().sync_time < 100ms);
}

TEST_CASE("reads need no disk, and a transfer waits for a slow successor") {
  cluster x{3};
  for (const auto id : x.run.nodes())
    x.slow_down(id, 2s);
  x.bump(x.a);
  x.run.submit(x.a, tally::bump{1});
  const auto began = x.run.now();
  CHECK(x.count(x.a) == 1);
  CHECK(x.run.now() - began < 50ms);
  x.run.tell(x.a, transfer_leadership{x.b});
  x.wait([&] { return x.leads(x.b); }, 6 * 2s);
  CHECK(x.view(x.b).term == term_number{2});
}

TEST_CASE("a node knows that the voters run while their election waits for the disks") {
  cluster x{4};
  x.slow_down(x.b, 3s);
  x.slow_down(x.c, 3s);
  x.run.crash(x.a);
  x.run.run_for(2s);
  REQUIRE_FALSE(x.run.leader());
  CHECK(x.run.part<puller>(x.d).sees_election());
  x.run.crash(x.b);
  x.run.run_for(100ms);
  CHECK_FALSE(x.run.part<puller>(x.d).sees_election());
}

TEST_CASE("I26: after its pause, a node trusts no message that has waited for it") {
  cluster x{5};
  member_id paused;
  SUBCASE("a follower") {
    paused = x.c;
  }
  SUBCASE("a listener") {
    paused = x.e;
  }
  x.run.pause(paused);
  x.run.run_for(2'500ms);
  x.bump(x.a);
  x.run.run_for(2'500ms);
  const auto others = x.run.nodes();
  for (const auto id : others)
    if (id != paused)
      x.run.pause(id);
  x.run.resume(paused);
  x.run.run_for(200ms);
  CHECK(x.age_at(paused) >= 5s);

  for (const auto id : others)
    if (id != paused)
      x.run.resume(id);
  x.run.run_for(3s);
  CHECK(x.age_at(paused) < 1s);
}

} // namespace slow_disk_scenarios_test
