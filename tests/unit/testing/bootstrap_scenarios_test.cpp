// SPDX-License-Identifier: BSL-1.0
//
// Empty directories found no cluster by themselves, and nodes in memory take no seat from them.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"
#include "support/environment.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace bootstrap_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

void for_seeds(auto test) {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto count = test_support::number_from("UNDERSTUDY_SEEDS", test_support::walks(40));
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    random_stream random{seed};
    test(seed, random);
  }
}

simulation_options awaiting() {
  simulation_options o{.durable = 1};
  o.membership.awaits_bootstrap = true;
  return o;
}

struct founders : test_support::scripted_cluster {
  explicit founders(std::uint64_t seed, simulation_options o = awaiting())
      : scripted_cluster{0, std::move(o), seed} {}

  void start(const std::string& name) { all.push_back(run.expect(name, {"a", "b", "c"})); }

  [[nodiscard]] bool has_cluster() {
    return std::ranges::any_of(run.nodes(), [&](auto id) { return run.look(id).newest.content; });
  }

  void restart(member_id& node, bool loses_disk) {
    run.crash(node);
    if (loses_disk)
      run.wipe(node);
    node = run.restart(node);
  }

  std::vector<member_id> all;
};

} // namespace

TEST_CASE("expected nodes found their cluster after one request at any node, and only then") {
  for_seeds([](std::uint64_t seed, random_stream& random) {
    founders x{seed};
    x.start("a");
    x.start("b");
    x.run.run_for(2s);
    CHECK(x.run.bootstrap(x.all[0]).error().code == errc::no_seed_answers);
    x.start("c");
    for (auto restarts = random.below(4); restarts > 0; --restarts) {
      x.run.run_for(random.between(0ms, 2'000ms));
      x.restart(random.pick(x.all), random.chance(0.5));
    }
    x.run.run_for(20s);
    REQUIRE_FALSE(x.has_cluster());
    REQUIRE(x.run.bootstrap(random.pick(x.all)));
    x.wait([&] { return x.has_cluster(); });
    x.restart(random.pick(x.all), false); // a stored configuration stands for the request
    x.wait([&] { return is_led(x.run); }, 30s);
    x.rest();
    CHECK(x.bump(x.all[2]) == 1);
    CHECK(x.run.bootstrap(x.all[1]).error().code == errc::cluster_exists);

    auto& emptied = random.pick(x.all);
    x.restart(emptied, true);
    x.rest();
    CHECK(x.count(emptied) == 1);

    for (const auto id : x.all) {
      x.run.crash(id);
      x.run.wipe(id);
    }
    for (auto& id : x.all)
      id = x.run.restart(id);
    x.run.run_for(30s);
    CHECK_FALSE(x.has_cluster());
  });
}

TEST_CASE("a node that needs no request founds no cluster with nodes that wait for one") {
  founders x{1};
  x.run.adapt = [](simulation_options& o) { o.membership.awaits_bootstrap = false; };
  x.start("a");
  x.run.adapt = {};
  x.start("b");
  x.start("c");
  x.run.run_for(20s);
  REQUIRE_FALSE(x.has_cluster());
  REQUIRE(x.run.bootstrap(x.all[0]));
  x.wait([&] { return is_led(x.run); });
}

TEST_CASE("of two nodes with found, the one with the request founds, once its seed replies") {
  for_seeds([](std::uint64_t seed, random_stream&) {
    founders x{seed};
    const auto a = x.run.found("a");
    const auto b = x.run.found("b", {a});
    x.run.run_for(20s);
    x.run.partition({{a}, {b}});
    x.run.run_for(2s);
    CHECK(x.run.bootstrap(b).error().code == errc::no_seed_answers);
    x.run.heal();
    x.run.run_for(5s);
    REQUIRE_FALSE(x.has_cluster());
    REQUIRE(x.run.bootstrap(b));
    x.wait([&] { return x.run.leader() == b; });
  });
}

TEST_CASE("once all voters have directories, no fault gives a node in memory a seat") {
  for_seeds([](std::uint64_t seed, random_stream& random) {
    test_support::scripted_cluster x{5, {.rules = {.max_voters = 3}}, seed};
    x.run.gives_directories = true;
    std::vector<member_id> durable;
    for (const auto* name : {"x", "y", "z"}) {
      durable.push_back(x.run.enter(name));
      x.rest();
    }
    for (const auto id : {x.d, x.e}) // so that the durable nodes are next in line
      x.run.give_order(x.a, pin_member{id});
    x.run.run_for(1s);
    for (const auto id : {x.a, x.b, x.c}) {
      x.run.crash(id);
      x.rest();
    }
    x.run.gives_directories = false;
    const auto m = x.run.enter("m");
    x.run.give_order(x.run.leader(), pin_member{x.d, false});
    x.rest();
    for (int round = 0; round < 4; ++round) {
      auto& victim = random.pick(durable);
      x.run.crash(victim);
      x.run.run_for(random.between(0ms, 5'000ms));
      victim = x.run.restart(victim);
      x.rest();
      CHECK(x.newest(x.run.leader()).voters == durable);
    }
    // A short absence brings no stand-in without a directory. Only the pin guards a vacant seat.
    const auto leaver = random.pick(durable);
    x.run.leave(leaver);
    x.wait([&] { return !x.run.runs(leaver); }, 60s);
    x.rest();
    CHECK_FALSE(x.ever_voted(m));
    CHECK_FALSE(x.ever_voted(x.d));
    CHECK(x.bump(x.d) == 1);
  });
}

} // namespace bootstrap_scenarios_test
