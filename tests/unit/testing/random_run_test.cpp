// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "drivers/sweeps/random_run.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace random_run_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// A run of three nodes without faults.
run_plan quiet_plan() {
  run_plan plan{.seed = 3, .nodes = 3, .callers = 1};
  plan.trouble = 3s;
  plan.pause_max = 200ms;
  plan.think_max = 50ms;
  return plan;
}

/// Returns the rule that a run breaks after `spoil` has changed its setup.
template <class Spoil> std::string rule_broken(const run_plan& plan, Spoil spoil) {
  random_run all{plan};
  spoil(all.run());
  try {
    static_cast<void>(all.execute());
    return "none";
  } catch (const run_failed& broken) {
    return broken.rule();
  }
}

} // namespace

TEST_CASE("a quiet run keeps every rule") {
  CHECK(rule_broken(quiet_plan(), [](auto&) {}) == "none");
}

TEST_CASE("L1: a cluster that finds no leader once all faults are over is found") {
  CHECK(rule_broken(quiet_plan(),
                    [](auto& run) {
                      run.schedule(2s, [&run] {
                        run.net().drop([](member_id, member_id, const peer_message& what) {
                          return what.is<vote_reply>();
                        });
                        run.crash(run.leader());
                      });
                    })
        == "L1");
}

TEST_CASE("a quiet run with locks checks deadlines, sessions, the time and watchers") {
  auto plan = quiet_plan();
  plan.locks = true;
  plan.trouble = 10s;
  const auto done = random_run{plan}.execute().locks;
  CHECK(done.timed > 0);
  CHECK(done.released > 0);
  CHECK(done.clock_reads > 0);
  CHECK(done.watched > done.grants);
}

TEST_CASE("I18: a watcher that misses a change is found") {
  auto plan = quiet_plan();
  plan.locks = true;
  CHECK(rule_broken(plan, [](auto& run) { run.changes().add({.index = {1}}, {}, 1); }) == "I18");
}

TEST_CASE("L8: a lock that outlasts its session is found") {
  auto plan = quiet_plan();
  plan.locks = true;
  const auto add_lock = [](member_id, tally& machine) {
    static_cast<lock_table&>(machine).locks[99] = {.session = {UINT32_MAX}};
  };
  CHECK(rule_broken(plan, [&](auto& run) { run.prepare = add_lock; }) == "L8");
}

TEST_CASE("a quiet run continues in the clusters that it recovers or restores") {
  auto plan = quiet_plan();
  plan.disasters = 2;
  random_run all{plan};
  const auto done = all.execute().recovery;
  CHECK(done.recoveries + done.restores == 2);
  CHECK(all.run().nodes().size() > 1);
  CHECK(all.run().past().committed_through() > begin_of_history({}, {}));
}

TEST_CASE("I19: a recovered state that the old log does not explain is found") {
  auto plan = quiet_plan();
  plan.disasters = 1;
  plan.options.core.snapshot_after_bytes = 1;
  const auto add_count = [](member_id, tally& machine) { machine.counts[99] = 1; };
  CHECK(rule_broken(plan, [&](auto& run) { run.prepare = add_count; }) == "I19");
}

TEST_CASE("a quarter of the plans wait far longer than the others, to see that nothing changes") {
  int patient = 0;
  for (std::uint64_t seed = 1; seed <= 400; ++seed)
    patient += draw_plan(seed).calm == 100 ? 1 : 0;
  CHECK(patient > 70);
  CHECK(patient < 130);
}

} // namespace random_run_test
