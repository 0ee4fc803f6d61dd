// SPDX-License-Identifier: BSL-1.0

// Random runs in which half of the processes have the raft core of the last release.
// UNDERSTUDY_SEED is the first seed, and UNDERSTUDY_SEEDS the number of runs.

#include "either_core.hpp"

// The simulator must come second.
#include <doctest/doctest.h>

#include "drivers/sweeps/random_run.hpp"
#include "support/environment.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace mixed_runs_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// Three durable voters and up to two listeners of either release, with one write at a time.
class mixed_cluster {
public:
  explicit mixed_cluster(std::uint64_t seed)
      : random_{random_stream{seed}.fork("mixed")}, run_{options(), seed} {
    run_.found("n0");
    for (auto left = 2 + random_.below(3); left > 0; --left) {
      run_.run_for(300ms);
      run_.enter("n" + std::to_string(left));
    }
    run_.run_for(1s);
  }

  /// A leader of either release must understand the early replies.
  void slow_down_new_followers() {
    const auto leader = run_.leader();
    const auto term = run_.look(leader).vote.term;
    for (const auto id : run_.nodes())
      if (id != leader && !run_.part<raft_core>(id).is_released())
        slow_down(id);
    for (int i = 0; i < 10; ++i)
      require("L17", writes_within(4 * sync_), "a write fails");
    require("L18", run_.leader() == leader && run_.look(leader).vote.term == term,
            "an election was needless");
  }

  /// Slow nodes of the last release may stop the cluster, but must break no rule of safety.
  void slow_down_any_and_kill_the_leader() {
    for (const auto id : run_.nodes())
      if (random_.chance(0.4))
        slow_down(id);
    const auto lost = run_.leader();
    static_cast<void>(writes_within(random_.between(interval{0}, 2 * sync_)));
    run_.crash(lost);
    for (int i = 0; i < 5; ++i)
      static_cast<void>(writes_within(2 * sync_));
    run_.restart(lost);
  }

  void heal() {
    for (const auto id : run_.nodes())
      run_.set_rates(id, {});
    run_.run_for(20s + 20 * sync_); // the last release may have queued a vote for each campaign
    require("L17", writes_within(100ms), "writes are slow on healthy disks");
    run_.check_all();
  }

private:
  static simulation_options options() {
    simulation_options o{.rules = {.max_voters = 3}, .durable = 1};
    o.links = {.delay_min = 100us, .delay_max = 500us, .in_order = true};
    o.forwarder.calls.deadline_default = 1min;
    o.rejoin = rejoin_rule::if_away; // the dead leader may return after its eviction
    return o;
  }

  void slow_down(member_id id) { run_.set_rates(id, {.sync_min = 700ms, .sync_max = sync_}); }

  [[nodiscard]] bool writes_within(interval limit) {
    const auto nodes = run_.nodes();
    const auto asked = run_.submit(random_.pick(nodes), tally::bump{1});
    run_.run_until([&] { return run_.answer(asked).has_value(); }, limit);
    const auto got = run_.answer(asked);
    return got && got->has_value();
  }

  void require(const std::string& rule, bool holds, const std::string& otherwise) {
    if (!holds)
      run_.fail_run(rule, "beside the last release, " + otherwise);
  }

  random_stream random_;
  interval sync_ = random_.between(700ms, 3'000ms);
  typed_cluster<tally> run_;
};

/// The further clusters of a random run demand a speed that only today's core has.
constexpr std::uint64_t further_cluster_every = 32;

void play(std::uint64_t seed) {
  if (seed % further_cluster_every != 0) {
    random_run{draw_plan(seed)}.execute();
    return;
  }
  mixed_cluster cluster{seed};
  cluster.slow_down_new_followers();
  cluster.slow_down_any_and_kill_the_leader();
  cluster.heal();
}

} // namespace

TEST_CASE("random runs keep all rules beside the raft core of the last release") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto count = test_support::number_from("UNDERSTUDY_SEEDS", test_support::walks(400));
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(play(seed));
  }
}

} // namespace mixed_runs_test
