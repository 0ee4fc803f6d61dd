// SPDX-License-Identifier: BSL-1.0

// Tests snapshots and catch-up on whole nodes whose data is larger than their limits for memory.

#include <doctest/doctest.h>

#include <unit/testing/scripted_cluster.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace large_data_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using test_support::scripted_cluster;

namespace {

/// Adds commands of 1 kB, each for a counter of its own.
void fill(scripted_cluster& x, std::uint64_t commands) {
  for (std::uint64_t i = 0; i < commands; ++i) {
    x.run.submit(x.a, tally::bump{i, std::string(1'000, 'b')});
    if (i % 10 == 9)
      x.wait([&] { return x.run.open_calls() == 0; });
  }
}

/// Returns the time in which a fourth node enters and catches up, at a round trip of 80 ms.
interval catch_up(simulation_options options) {
  options.rules.max_voters = 3;
  options.links.in_order = true;
  options.puller.bytes_max = answer_bytes_least;
  scripted_cluster x{3, options};
  fill(x, 1'000);
  const auto begun = x.run.now();
  x.d = x.run.enter("d");
  for (const auto voter : {x.a, x.b, x.c}) {
    x.run.net().slow_down(voter, x.d, 40ms);
    x.run.net().slow_down(x.d, voter, 40ms);
  }
  x.wait([&, end = x.end(x.a)] { return x.run.look(x.d).applied >= end; }, 60s);
  return x.run.now() - begun;
}

} // namespace

TEST_CASE("a distant newcomer has many pieces of the log and of a snapshot in flight") {
  simulation_options options;
  SUBCASE("330 replies with entries") {}
  SUBCASE("more than 100 chunks") {
    options.core.snapshot_after_bytes = 1;
    options.core.retain_entries = 0;
    options.core.snapshot_chunk_bytes = 128;
  }
  CHECK(catch_up(options) < 30 * 80ms);
}

TEST_CASE("durable nodes serve and replay a log that is far longer than its tail in memory") {
  simulation_options options{.durable = 1, .segment_bytes = 64 << 10};
  options.core.tail_bytes = 20'000;
  scripted_cluster x{3, options};
  x.run.crash(x.c);
  fill(x, 300);
  x.run.restart(x.c);
  x.rest();
  x.run.crash(x.b);
  x.run.restart(x.b);
  x.rest();
  for (int i = 0; i < 3; ++i) { // a simulated store learns of a commit only with its next write
    x.run.run_for(100ms);
    x.bump(x.a);
  }
  int streaming = 0;
  for (const auto id : {x.a, x.b, x.c}) {
    const auto& core = x.run.part<raft_core>(id);
    const bool streams = x.run.life_of(id).disk->drafts() != nullptr;
    CHECK(core.state().counts.installs == 0);
    CHECK(x.run.machine(id).query(tally::count{299}) == 1);
    CHECK((core.log().held_bytes() < 50'000) == streams);
    streaming += streams ? 1 : 0;
  }
  CHECK(streaming > 0);
}

TEST_CASE("no leader writes a large snapshot of a state machine without freeze") {
  simulation_options options;
  options.core.snapshot_after_bytes = 30'000;
  options.core.snapshot_turn_bytes = 1;
  scripted_cluster x{3, options};
  const auto snapshots_of
      = [&](member_id id) { return x.run.part<raft_core>(id).state().counts.snapshots; };
  fill(x, 40); // the first snapshot shows the size
  x.rest();
  fill(x, 40);
  x.wait([&] { return snapshots_of(x.a) == 2; });
  CHECK_FALSE(x.leads(x.a));
  CHECK(snapshots_of(x.b) == 2);
  CHECK(snapshots_of(x.c) == 2);
}

TEST_CASE("frequent turns for snapshots do not keep a dead member in the roster") {
  simulation_options options;
  options.core.snapshot_after_bytes = 10'000;
  options.core.snapshot_turn_bytes = 1;
  options.crash_noticed = 0;
  scripted_cluster x{4, options};
  x.run.crash(x.d);
  for (int second = 0; second < 20; ++second) {
    fill(x, 20);
    x.run.run_for(1s);
  }
  CHECK(x.newest(x.a).members.size() == 3);
}

} // namespace large_data_test
