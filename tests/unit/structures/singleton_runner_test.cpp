// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/random.hpp>
#include <understudy/detail/structures/leases/renewal/singleton_runner.hpp>

#include <doctest/doctest.h>

#include "support/singleton_process.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

namespace singleton_runner_test {

using namespace understudy;
using namespace std::chrono_literals;
using process = structure_support::singleton_process;

namespace {

constexpr interval lease = 2s;
constexpr interval tick = 4ms;
constexpr structures::detail::singleton_times times{
    .stop_limit = 500ms, .pause_min = 100ms, .pause_max = 800ms};

/// Durable nodes with one singleton. Each clock is `drift` permille fast or slow.
struct cluster {
  explicit cluster(std::uint64_t seed = 1, std::int64_t drift_permille = 0, std::size_t size = 3)
      : drift{drift_permille}, random{seed}, run{options(), seed} {
    run.found("first");
    while (run.nodes().size() < size)
      run.enter(std::to_string(run.nodes().size()));
    run.run_for(1s);
    for (const auto node : run.nodes())
      add(node);
    REQUIRE(time_until([&] { return !starts.empty(); }) < 1s);
    pass(100ms);
  }

  static testing::simulation_options options() {
    testing::simulation_options all{.durable = 1};
    all.forwarder.calls.deadline_default = lease / 2;
    return all;
  }

  void add(member_id node) {
    const auto permille = 1'000 + (random.below(2) == 0 ? drift : -drift);
    started.push_back(
        &processes.emplace_back(run, node, permille, lease, times, random.next(), starts));
  }

  void restart(process& old) {
    std::erase(started, &old);
    add(run.restart(old.node));
  }

  void pass(interval time) {
    for (const auto end = run.now() + time; run.now() < end;) {
      run.run_for(tick);
      for (auto* one : started)
        one->step();
      overlaps += std::ranges::count_if(started, &process::is_held) > 1;
    }
  }

  /// Returns the time that passes until `done`, at most a minute.
  interval time_until(const std::function<bool()>& done) {
    const auto begin = run.now();
    while (!done() && run.now() - begin < 1min)
      pass(tick);
    return run.now() - begin;
  }

  interval time_to_next_start() {
    return time_until([&, before = starts.size()] { return starts.size() > before; });
  }

  process& holder() {
    const auto found = std::ranges::find_if(started, &process::is_held);
    REQUIRE(found != started.end());
    return **found;
  }

  void isolate(const process& one) {
    for (const auto other : run.nodes())
      if (other != one.node)
        run.cut(one.node, other);
  }

  /// Injects one fault, mostly at the holder, and ends it.
  void trouble() {
    const auto holding = std::ranges::find_if(started, &process::is_held);
    auto& victim = holding != started.end() && random.below(4) > 0
                       ? **holding
                       : *started[random.below(started.size())];
    const auto length = random.between({}, 2 * lease);
    const auto kind = random.below(6);
    if (kind == 0)
      run.pause(victim.node);
    if (kind == 1 || kind == 2)
      isolate(victim);
    if (kind >= 2 && random.below(2) == 0)
      victim.busy_until = run.now() + random.between({}, 2 * lease);
    victim.must_end = victim.must_end || kind == 3;
    if (kind == 4)
      victim.stop();
    if (kind == 5)
      run.crash(victim.node);
    pass(length);
    run.heal();
    if (kind == 0)
      run.resume(victim.node);
    pass(random.between({}, lease / 2));
    if (kind >= 4 || !run.runs(victim.node))
      restart(victim);
  }

  std::int64_t drift;
  random_source random;
  std::deque<process> processes;
  process::simulation run;
  std::vector<process*> started;
  std::vector<structures::fencing_token> starts;
  int overlaps = 0; ///< instants at which several actors may act
};

} // namespace

TEST_CASE("at most one actor holds the lease under faults, with clocks that are 5 % off") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    cluster all{seed, 50};
    for (int faults = 0; faults < 12; ++faults)
      all.trouble();
    all.pass(3 * lease);
    CHECK(all.overlaps == 0);
    CHECK(all.starts.size() > 3);
    CHECK(std::ranges::adjacent_find(all.starts, std::greater_equal{}) == all.starts.end());
    CHECK(std::ranges::count_if(all.started, &process::actor_runs) == 1);
    CHECK(all.holder().actor_runs);
  }
}

TEST_CASE("two actors overlap if clocks are 30 % off, but their tokens still rise") {
  int overlaps = 0;
  for (std::uint64_t seed = 1; seed <= 20 && overlaps == 0; ++seed) {
    CAPTURE(seed);
    cluster all{seed, 300};
    all.run.pause(all.holder().node);
    all.time_to_next_start();
    overlaps += all.overlaps;
    CHECK(all.starts.at(0) < all.starts.at(1));
  }
  CHECK(overlaps > 0);
}

TEST_CASE_FIXTURE(cluster, "a holder keeps its actor through a change of the leader") {
  const auto held_at = holder().node;
  for (const auto next : run.nodes()) {
    run.give_order(run.leader(), transfer_leadership{next});
    pass(lease);
  }
  CHECK(starts.size() == 1);
  CHECK(holder().node == held_at);
}

TEST_CASE_FIXTURE(cluster, "a stop releases the lease as soon as the actor has ended") {
  auto& first = holder();
  first.busy_until = run.now() + 300ms;
  first.stop();
  pass(290ms);
  CHECK(first.is_held());
  CHECK(time_to_next_start() < 60ms);
  pass(20ms);
  CHECK(first.result.value());
  CHECK(first.warnings.empty());
}

TEST_CASE_FIXTURE(cluster, "a waiter that stops leaves the line") {
  auto& first = holder();
  for (auto* one : started)
    if (one != &first)
      one->stop();
  pass(50ms);
  for (auto* one : started)
    CHECK((one == &first || one->result.value()));
  CHECK(run.machine(first.node).query(structures::locks<>::describe{"only"}).waiters == 0);
}

TEST_CASE_FIXTURE(cluster, "the lease of an actor that does not end expires") {
  auto& first = holder();
  first.busy_until = instant::max();
  first.stop();
  const auto took = time_to_next_start();
  CHECK(took > times.stop_limit + lease / 2);
  CHECK(took < times.stop_limit + lease + 100ms);
  CHECK(first.result.value().error().code == errc::timed_out);
  CHECK(overlaps == 0);
}

TEST_CASE_FIXTURE(cluster, "the eviction of a holder does not shorten its lease") {
  auto& first = holder();
  const auto other = started[&first == started[0] ? 1 : 0]->node;
  run.give_order(other, mark_member{first.node, standing::evicted});
  CHECK(time_to_next_start() > lease / 2);
  CHECK(starts.size() == 2);
  CHECK(overlaps == 0);
}

TEST_CASE_FIXTURE(cluster, "a node that has lost the lease waits for the end of its actor") {
  auto& first = holder();
  first.busy_until = run.now() + 4 * lease;
  isolate(first);
  pass(lease);
  CHECK(first.must_end);
  CHECK(first.warnings.at(0).starts_with("its actor is killed: the lease was not renewed"));
  run.heal();
  for (auto* one : started)
    if (one != &first)
      one->stop();
  time_until([&] { return first.is_held(); });
  CHECK(first.is_held());
  CHECK(run.now() > first.busy_until);
}

TEST_CASE("an actor that fails starts again with a new token, after a pause that doubles") {
  cluster alone{1, 0, 1};
  auto& only = alone.holder();
  const auto fails_after = [&](interval run, interval pause) {
    alone.pass(run);
    only.must_end = true;
    const auto took = alone.time_to_next_start();
    CHECK(took > pause * 9 / 10);
    CHECK(took < pause * 11 / 10 + 40ms);
  };
  for (const interval pause : {100ms, 200ms, 400ms, 800ms, 800ms})
    fails_after({}, pause);
  fails_after(times.pause_max, times.pause_min);
  CHECK(std::ranges::adjacent_find(alone.starts, std::greater_equal{}) == alone.starts.end());
  CHECK(only.warnings == std::vector<std::string>(6, "its actor has ended: failed"));
}

TEST_CASE_FIXTURE(cluster, "a node that cannot wait in line reports why, and tries again") {
  run.submit(run.leader(), structures::locks<>::set_limits{{.waiters_max = 2}});
  pass(50ms);
  add(run.enter("late"));
  pass(1s);
  CHECK(started.back()->warnings.at(0).find("waiters_max") != std::string::npos);
  for (std::size_t i = 0; i < 3; ++i)
    started[i]->stop();
  CHECK(time_until([&] { return started.back()->is_held(); }) < 1s);
}

} // namespace singleton_runner_test
