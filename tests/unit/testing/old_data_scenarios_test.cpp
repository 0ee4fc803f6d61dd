// SPDX-License-Identifier: BSL-1.0

// Opens the logs of an earlier release with whole nodes.

#include <doctest/doctest.h>

#include "drivers/old_cluster.hpp"
#include "scripted_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace old_data_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t seeds = 8;
constexpr settings three_seats{.max_voters = 3};

/// The nodes name zones, which the configurations of protocol version 1 cannot store.
struct cluster : test_support::scripted_cluster {
  cluster(const old_cluster::shape& how, std::uint64_t seed, const settings& rules = three_seats)
      : scripted_cluster{0, {.durable = 1, .segment_bytes = 4'096}, seed},
        old{how, rules, random_stream{seed}} {
    run.zones = {{"n1", "west"}, {"n2", "north"}, {"n3", "east"}, {"n4", "east"}};
  }

  /// Starts a build whose replay of the old commands has other replies than the previous run.
  void start_with_changed_rule() {
    old.start_in(run, {{}, {old.committed(), 1}});
    run.run_for(30s);
    REQUIRE(run.leader());
  }

  [[nodiscard]] bool is_raised(member_id at) { return !newest(at).awaits_raise(); }

  [[nodiscard]] failure write_error(member_id at) {
    const auto asked = run.submit(at, tally::bump{1});
    wait([&] { return run.answer(asked).has_value(); }, 20s);
    const auto result = run.result<tally::bump>(asked);
    REQUIRE_FALSE(result);
    return result.error();
  }

  /// Checks that each node has the old data, and takes a write in the oldest version that serves.
  void check_service() {
    for (const auto id : run.nodes())
      bump(id);
    rest();
    for (const auto id : run.nodes()) {
      CHECK(newest(id).protocol_version == protocol_oldest);
      CHECK(newest(id).machine_version == 1);
      CHECK(run.machine(id).query(tally::count{1}) == run.nodes().size());
      old_cluster::check_state(run, run.machine(id));
    }
    old.check_log(run);
    run.check_all();
  }

  old_cluster old;
};

} // namespace

TEST_CASE("Z8: data of each protocol version is raised, and then the members declare their zones") {
  for (const std::uint32_t protocol : {1U, 6U, 7U, 8U, 9U, 10U, 11U}) {
    CAPTURE(protocol);
    cluster x{{.protocol = protocol, .members = 4}, protocol};
    x.old.start_in(x.run);
    x.check_service();
    for (const auto id : x.run.nodes())
      CHECK(zone_of(x.newest(id), id) == x.run.zones[x.run.name_of(id)]);
    x.run.give_order(x.run.leader(), use_protocol_version{});
    x.wait([&] { return x.history().back().content->protocol_version == protocol_newest; });
  }
}

TEST_CASE("old data is raised without a dead member, which is then replaced") {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    cluster x{{.members = 4, .has_dead_voter = true}, seed};
    x.old.start_in(x.run);
    x.wait(
        [&] {
          return std::ranges::all_of(x.run.nodes(), [&](auto id) { return x.is_raised(id); });
        },
        5s);
    CHECK(x.mark(x.run.leader(), x.old.dead()) == standing::present);
    x.check_service();
    CHECK_FALSE(x.mark(x.run.leader(), x.old.dead()));
  }
}

TEST_CASE("old data is raised in a joint configuration, even with a dead member") {
  std::uint64_t joint = 0;
  for (std::uint64_t seed = 1; seed <= 2 * seeds; ++seed) {
    CAPTURE(seed);
    cluster x{{.members = 4, .is_joint = true, .has_dead_voter = seed % 2 == 0}, seed};
    x.old.start_in(x.run);
    x.check_service();
    joint += std::ranges::any_of(x.history(),
                                 [](const committed_configuration& one) {
                                   return one.content->joint() && one.content->awaits_raise();
                                 })
                 ? 1
                 : 0;
  }
  CHECK(joint >= seeds);
}

TEST_CASE("old data is raised although the power fails during the raise") {
  std::uint64_t lost = 0;
  for (std::uint64_t seed = 1; seed <= 4 * seeds; ++seed) {
    CAPTURE(seed);
    cluster x{{}, seed};
    x.old.start_in(x.run);
    x.wait([&] { return x.run.leader() && x.is_raised(x.run.leader()); });
    const auto leader = x.run.leader();
    x.run.run_for(100us * (seed / 2));
    const auto victims = seed % 2 == 0 ? x.run.nodes() : std::vector{leader};
    for (const auto id : victims)
      x.run.crash(id);
    for (const auto id : victims)
      REQUIRE(x.run.restart(id) == id);
    lost += std::ranges::all_of(x.run.nodes(), [&](auto id) { return x.is_raised(id); }) ? 0 : 1;
    x.check_service();
  }
  CHECK(lost > 0);
}

TEST_CASE("a changed rule stops the state machines before the raise, and all writes fail") {
  cluster x{{.protocol = 9, .members = 4}, 1};
  x.start_with_changed_rule();
  for (const auto id : x.run.nodes()) {
    CHECK_FALSE(x.is_raised(id));
    CHECK(x.run.part<replica>(id).stopped());
    CHECK(x.write_error(id).code != errc::none);
  }
}

TEST_CASE("before the raise, no member enters or is evicted, and a node stops without delay") {
  cluster x{{.members = 4}, 2};
  x.start_with_changed_rule();
  const auto newcomer = x.run.enter("n5");
  const auto listener = x.old.roster().members.back().id;
  x.run.step_aside(listener);
  x.wait([&] { return !x.run.runs(listener); }, 2s);
  x.run.run_for(1min);
  CHECK(x.mark(x.run.leader(), listener) == standing::present);
  CHECK_FALSE(x.mark(x.run.leader(), newcomer));
}

TEST_CASE("old data whose sessions have reached their limit gives each member a session") {
  cluster x{{.protocol = 10}, 3, {.max_voters = 3, .sessions_max = 4}};
  x.old.start_in(x.run);
  x.check_service();
}

} // namespace old_data_scenarios_test
