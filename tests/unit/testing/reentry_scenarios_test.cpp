// SPDX-License-Identifier: BSL-1.0

// Whole nodes that lose their place in the cluster, and enter again by themselves.

#include <doctest/doctest.h>

#include "unit/testing/scripted_cluster.hpp"

#include <chrono>

namespace reentry_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// Three voters and the listener d.
struct cluster : test_support::scripted_cluster {
  explicit cluster(rejoin_rule rule)
      : scripted_cluster{
            4,
            {.rules = {.max_voters = 3, .evict_after_ms = 2'000}, .durable = 1, .rejoin = rule}} {}

  void wait_until_dropped(member_id who) {
    wait([&] { return !mark(a, who); });
  }

  /// Waits until another node has taken the place of `old`, and returns it.
  member_id successor_of(member_id old) {
    wait([&] { return !run.runs(old); }, 30s);
    rest();
    return run.nodes().back();
  }
};

} // namespace

TEST_CASE("a node that was evicted while it was stopped enters again") {
  cluster x{rejoin_rule::if_away};
  x.run.crash(x.c);
  x.wait_until_dropped(x.c);
  REQUIRE(x.run.restart(x.c) == x.c);
  CHECK(x.bump(x.successor_of(x.c)) == 1);
}

TEST_CASE("a node that returns while slow disks store its eviction enters again") {
  cluster x{rejoin_rule::if_away};
  for (const auto voter : {x.a, x.b, x.c})
    x.run.set_rates(voter, {.sync_min = 700ms, .sync_max = 700ms});
  const auto before = x.end(x.a);
  x.run.crash(x.d);
  x.wait([&] { return x.end(x.a) > before; });
  REQUIRE(x.run.restart(x.d) == x.d);
  x.run.run_for(300ms);
  REQUIRE(x.commit(x.d) == before); // it is up to date, and has seen no eviction
  CHECK(x.bump(x.successor_of(x.d)) == 1);
}

TEST_CASE("a newcomer that was evicted before it learned of its admission enters again") {
  cluster x{rejoin_rule::if_away};
  const auto e = x.run.enter("e");
  x.wait([&] { return x.mark(x.a, e).has_value(); });
  x.run.partition({{x.a, x.b, x.c, x.d}, {e}});
  x.wait_until_dropped(e);
  x.run.heal();
  CHECK(x.bump(x.successor_of(e)) == 1);
}

TEST_CASE("a running member settles its open command before it enters again") {
  cluster x{rejoin_rule::always};
  const auto lost = x.drop<answers>([](auto, auto, const auto&) { return true; });
  const auto open = x.run.submit(x.d, tally::bump{1});
  x.wait([&] { return x.run.machine(x.a).query(tally::count{1}) == 1; });
  x.run.partition({{x.a, x.b, x.c}, {x.d}});
  x.wait_until_dropped(x.d);
  x.run.net().lift(lost);
  x.run.heal();
  const auto next = x.successor_of(x.d);
  CHECK(x.run.answer(open).has_value());
  CHECK(x.count(next) == 1);
}

TEST_CASE("a listener that receives an operator's mark and its removal at once stays out") {
  cluster x{rejoin_rule::always};
  x.run.partition({{x.a, x.b, x.c}, {x.d}});
  x.run.give_order(x.a, mark_member{x.d, standing::evicted});
  x.wait_until_dropped(x.d);
  x.run.run_for(100ms);
  x.run.heal();
  x.run.run_for(20s);
  REQUIRE(x.run.runs(x.d));
  CHECK(x.place(x.d).state == membership::failed);
}

} // namespace reentry_scenarios_test
