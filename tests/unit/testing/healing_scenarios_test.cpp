// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/timing/profiles.hpp>

#include <doctest/doctest.h>

#include "drivers/sweeps/source_trial.hpp"
#include "unit/testing/scripted_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

namespace healing_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// Durable nodes with three seats, which probe their leader and enter again.
simulation_options healing() {
  return {.rules = {.max_voters = 3, .evict_after_ms = 2'000},
          .links = {.in_order = true},
          .durable = 1,
          .election_timeout = 600ms,
          .rejoin = rejoin_rule::always};
}

struct cluster : test_support::scripted_cluster {
  using scripted_cluster::scripted_cluster;

  /// Stops a node until it is evicted. Returns the member that it becomes after its start.
  member_id reboot(member_id who) {
    run.crash(who);
    wait([&] { return !mark(a, who); });
    run.restart(who);
    return reentry_of(who);
  }

  member_id reentry_of(member_id who) {
    wait([&] { return !run.runs(who); }, 30s);
    const auto fresh = run.nodes().back();
    wait([&] { return place(fresh).state == membership::member; });
    return fresh;
  }

  /// Gives each of three zones a voter and a listener.
  void spread() {
    run.zones = {{"a", "A"}, {"b", "B"}, {"c", "C"}, {"d", "A"}, {"e", "B"}, {"f", "C"}};
    run.restart(a);
    rest();
    for (const auto& [id, name] :
         {std::pair{&b, "b"}, {&c, "c"}, {&d, "d"}, {&e, "e"}, {&f, "f"}}) {
      *id = run.enter(name);
      rest();
    }
  }
};

} // namespace

TEST_CASE("I25: commands keep their order through a handover, a crash and lost messages") {
  cluster x{4, healing()};
  const std::vector callers{x.a, x.c, x.d, x.run.add_client("client")};
  for (std::uint64_t number = 1; number <= 400; ++number) {
    for (const auto at : callers)
      x.run.submit(at, tally::bump{at.value}, [number](const expected<reply>& got) {
        REQUIRE(got);
        REQUIRE(decode_reply<tally::bump>(got->body) == number);
      });
    x.run.run_for(500us);
    if (number == 50)
      x.run.give_order(x.a, transfer_leadership{x.b});
    if (number == 150)
      x.run.partition({{x.b}, callers});
    if (number == 190)
      x.run.heal();
    if (number == 300)
      x.run.crash(x.b);
  }
  x.wait([&] { return x.run.open_calls() == 0; });
}

TEST_CASE("I26, L10: listeners know their age, and find the one source, in each timing profile") {
  for (const auto profile : {timing::fast, timing::standard, timing::slow})
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      CAPTURE(seed);
      auto options = healing();
      options.rules.evict_after_ms = 60'000;
      understudy::detail::adapt_node(options, options.membership, profile);
      cluster x{5, options, seed};
      CHECK(source_trial{x.run, random_stream{seed}}.execute());
    }
}

TEST_CASE("a node trails while its state machine is stuck, unless the leader's is too") {
  cluster x{4, healing()};
  bool only_listener = true;
  SUBCASE("alone") {}
  SUBCASE("with the leader") {
    only_listener = false;
    x.run.stall(x.a, place_of::replica, 15s);
  }
  x.run.stall(x.d, place_of::replica, 15s);
  x.run.submit(x.a, tally::bump{});
  x.run.run_for(9s);
  CHECK_FALSE(x.place(x.d).trails);
  x.run.run_for(3s);
  CHECK(x.place(x.d).trails == only_listener);
  x.run.run_for(4s);
  CHECK_FALSE(x.place(x.d).trails);
}

TEST_CASE("turns for snapshots do not keep a broken voter in its seat") {
  auto options = healing();
  options.rules.evict_after_ms = 10'000;
  options.core.snapshot_after_bytes = 2'000;
  options.core.snapshot_turn_bytes = 1;
  cluster x{2, options};
  bool broken = false;
  x.run.prepare = [&](member_id, tally& first) { first.broken = &broken; };
  x.c = x.run.enter("c");
  x.run.prepare = {};
  x.rest();
  x.d = x.run.enter("d");
  x.rest();
  broken = true;
  for (int i = 0; i < 130; ++i) {
    x.run.submit(x.b, tally::bump{});
    x.run.run_for(100ms);
  }
  CHECK_FALSE(has_vote(x.newest(x.b), x.c));
}

TEST_CASE("a node without a link to the leader enters through a voter, or learns its refusal") {
  auto options = healing();
  options.membership.admission = [](const member& m, const configuration&) {
    return admission_ruling{m.name == "stranger" ? admission_verdict::refuse : admission_verdict{}};
  };
  cluster x{3, options};
  x.d = x.run.enter("d");
  x.e = x.run.enter("stranger");
  x.run.cut(x.a, x.d);
  x.run.cut(x.a, x.e);
  const auto slow = x.drop<pull_reply>([](member_id, member_id, const auto&) { return true; });
  x.run.run_for(8s); // the catch-up outlasts `evict_after_ms`
  x.run.net().lift(slow);
  CHECK(x.bump(x.d) == 1);
  CHECK(x.mark(x.a, x.d) == standing::present);
  CHECK(x.place(x.e).obstacle.code == errc::not_admitted);
}

TEST_CASE("a broken link between two zones moves the leadership, but no seat") {
  cluster x{1, healing()};
  x.spread();
  x.run.give_order(x.a, prefer_leader_zone{"A"});
  x.run.run_for(1s);
  for (const auto one : {x.a, x.d})
    for (const auto other : {x.b, x.e})
      x.run.cut(one, other);
  x.wait([&] { return x.leads(x.c); });
  CHECK_FALSE(x.run.run_until([&] { return !x.leads(x.c); }, 30s));
  CHECK(x.voters(x.c) == std::vector{x.a, x.b, x.c});
  SUBCASE("the leadership returns with the link") {
    x.run.heal();
    x.wait([&] { return x.leads(x.a); });
  }
  SUBCASE("the zone dies, and loses its seat") {
    x.run.crash(x.a);
    x.run.crash(x.d);
    CHECK(x.bump(x.b) == 1);
    x.wait([&] { return !has_vote(x.newest(x.c), x.a); }, 30s);
  }
}

TEST_CASE("a replacement waits for the seat of its predecessor, but not for ever") {
  auto options = healing();
  options.durable = options.crash_noticed = 0;
  cluster x{3, options};
  const auto twin = x.run.enter("c");
  x.run.run_for(100ms);
  CHECK(x.place(twin).heeds_predecessor);
  SUBCASE("the predecessor is dead") {
    x.run.crash(x.c);
    x.wait([&] { return !x.place(twin).heeds_predecessor; }, 1s);
    CHECK(has_vote(x.newest(x.a), twin));
  }
  SUBCASE("both run") {
    x.wait([&] { return !x.place(twin).heeds_predecessor; }, 3s);
    CHECK(has_vote(x.newest(x.a), x.c));
  }
}

TEST_CASE("a pin survives each eviction for silence, unless it belongs to a leave") {
  for (const bool is_temporary : {false, true}) {
    CAPTURE(is_temporary);
    cluster x{4, healing()};
    x.run.give_order(x.a, pin_member{x.d, true, is_temporary});
    x.run.run_for(1s);
    auto fresh = x.reboot(x.d);
    CHECK(find(x.newest(x.a), fresh)->pinned != is_temporary);
    x.run.pause(fresh);
    x.wait([&] { return !x.mark(x.a, fresh); });
    x.run.resume(fresh);
    fresh = x.reentry_of(fresh);
    CHECK(find(x.newest(x.a), fresh)->pinned != is_temporary);
  }
}

TEST_CASE("two nodes keep two copies after a pin has moved the seat") {
  cluster x{2, healing()};
  for (const bool pinned : {true, false}) {
    x.run.give_order(x.a, pin_member{x.a, pinned});
    x.run.run_for(2s);
  }
  REQUIRE(x.leads(x.b));
  const auto asked = x.run.submit(x.b, tally::bump{});
  x.run.run_for(1s);
  CHECK(x.run.answer(asked).value().value().copies == 2);
}

TEST_CASE("L6: a voter that is about to leave stays for the election after the leader's death") {
  auto options = healing();
  options.core.election_timeout_min = 1'200ms;
  options.core.election_timeout_max = options.election_timeout = 2'400ms;
  options.rules.lease_ms = 1'000;
  options.rules.evict_after_ms = 5'000;
  cluster x{4, options};
  x.run.leave(x.b);
  x.run.run_for(400ms);
  x.run.crash(x.a);
  CHECK(x.bump(x.c) == 1);
}

TEST_CASE("the leader stays if no voter has a link in both directions to all others") {
  cluster x{1, healing()};
  x.spread();
  for (const auto from : {x.a, x.c})
    for (const auto to : {x.b, x.e})
      x.run.net().cut(from, to);
  x.run.net().cut(x.b, x.a);
  CHECK_FALSE(x.run.run_until([&] { return !x.leads(x.a); }, 20s));
}

} // namespace healing_scenarios_test
