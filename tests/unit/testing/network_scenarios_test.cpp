// SPDX-License-Identifier: BSL-1.0

// Tests whole nodes with broken links, and with the times of each `timing`.

#include <understudy/detail/runtime/timing/profiles.hpp>

#include <doctest/doctest.h>

#include <support/environment.hpp>
#include <unit/testing/scripted_cluster.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace network_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using test_support::scripted_cluster;

namespace {

/// Returns the options that `spawn_node` gives a node with this profile.
simulation_options options_for(timing profile, std::uint32_t max_voters = 3) {
  simulation_options o{.rules = {.max_voters = max_voters}};
  o.rules.min_voters = std::min(o.rules.min_voters, max_voters);
  understudy::detail::adapt_node(o, o.membership, profile);
  o.suspect_after = o.core.suspect_after;
  o.election_timeout = o.core.election_timeout_max;
  o.proof_time = 2 * o.core.election_timeout_max;
  o.links.in_order = true;
  o.crash_noticed = 0;
  return o;
}

network_options round_trips_of(interval time) {
  return {.delay_min = time * 9 / 20, .delay_max = time / 2, .in_order = true};
}

/// Writes and reads at `at` for `time`. Every call must succeed, and the node must stay ready.
/// Returns the longest wait.
interval keep_calling(scripted_cluster& x, member_id at, interval time) {
  interval longest{0};
  for (const auto end = x.run.now() + time; x.run.now() < end; x.run.run_for(100ms)) {
    const auto begun = x.run.now();
    const auto written = x.bump(at);
    longest = std::max(longest, x.run.now() - begun);
    REQUIRE(x.count(at) == written);
    REQUIRE_FALSE(x.place(at).cut_off);
  }
  return longest;
}

std::size_t elections(const scripted_cluster& x) {
  return x.run.rules().past(x.run.rules().clusters().front()).leaders().size();
}

expected<reply> ask_with_age(scripted_cluster& x, member_id at, interval age_max) {
  const auto asked = x.run.call(at, query{.body = encode_query<tally>(tally::count{1}),
                                          .consistency = consistency::local,
                                          .age_max = age_max});
  x.wait([&] { return x.run.answer(asked).has_value(); });
  return *x.run.answer(asked);
}

/// Returns the number of pull requests of `at` in ten seconds.
std::uint64_t pulls_of(scripted_cluster& x, member_id at) {
  const auto before = x.run.part<puller>(at).counters().asked;
  x.run.run_for(10s);
  return x.run.part<puller>(at).counters().asked - before;
}

} // namespace

// -- broken links
// ----------------------------------------------------------------------------------

TEST_CASE("a member that cannot reach the leader serves all calls, and is not evicted") {
  for (const std::size_t nodes : {3U, 5U})
    for (const auto* way : {"both", "to the leader", "from the leader"}) {
      CAPTURE(nodes);
      CAPTURE(std::string{way});
      scripted_cluster x{nodes, options_for(timing::standard)};
      const auto far = nodes == 3 ? x.c : x.e;
      x.run.run_for(1s);
      if (way != std::string{"from the leader"})
        x.run.net().cut(far, x.a);
      if (way != std::string{"to the leader"})
        x.run.net().cut(x.a, far);
      CHECK(keep_calling(x, far, 2s) < 800ms);
      CHECK(keep_calling(x, far, 20s) < 10ms);
      CHECK(x.place(far).relay);
      CHECK(x.mark(x.a, far) == standing::present);
      CHECK(elections(x) == 1);
      x.run.heal();
      x.run.run_for(1s);
      CHECK_FALSE(x.place(far).relay);
    }
}

TEST_CASE("a voter that cannot reach the leader gives its seat to a listener, and stays") {
  scripted_cluster x{4, options_for(timing::standard)};
  x.run.cut(x.a, x.c);
  keep_calling(x, x.c, 25s);
  CHECK(x.voters(x.a) == std::vector{x.a, x.b, x.d});
  CHECK(x.mark(x.a, x.c) == standing::present);
}

TEST_CASE("Z3: a zone whose link to the leader breaks repeatedly waits for its seat") {
  typed_cluster<tally> run{options_for(timing::standard), 1};
  run.zones = {{"a", "west"}, {"b", "west"}, {"c", "east"}, {"d", "west"}};
  const auto a = run.found("a");
  run.enter("b");
  const auto c = run.enter("c");
  run.enter("d");
  const auto votes = [&] { return has_vote(*run.look(a).newest.content, c); };
  const auto break_link = [&] {
    run.run_for(5s);
    REQUIRE(votes());
    run.cut(a, c);
    REQUIRE(run.run_until([&] { return !votes(); }, 20s));
    run.heal();
  };
  break_link();
  break_link();
  CHECK_FALSE(run.run_until(votes, 35s));
  CHECK(run.run_until(votes, 10s));
}

TEST_CASE("a claimant that cannot reach the leader is passed over at once") {
  auto options = options_for(timing::standard);
  options.rules.keep_seats = 1; // otherwise its silence alone suffices
  scripted_cluster x{5, options};
  x.run.cut(x.a, x.d);
  x.run.run_for(2s);
  interval limit = 1s;
  SUBCASE("after a leave") {
    x.run.leave(x.c);
  }
  SUBCASE("after a crash") {
    x.run.crash(x.c);
    limit += 10s;
  }
  x.wait([&] { return x.voters(x.a) == std::vector{x.a, x.b, x.e}; }, limit);
  CHECK_FALSE(x.ever_voted(x.d));
  CHECK(x.mark(x.a, x.d) == standing::present);
}

TEST_CASE("relayed contact counts for no quorum and no lease") {
  auto options = options_for(timing::standard, 5);
  options.rules.lease_ms = 100;
  scripted_cluster x{5, options};
  for (const auto id : {x.c, x.d, x.e})
    x.run.cut(x.a, id);
  x.wait([&] { return !x.leads(x.a); }, 1s);
}

TEST_CASE("a node changes its relay, and is evicted once no voter reaches it") {
  scripted_cluster x{5, options_for(timing::standard)};
  x.run.cut(x.a, x.e);
  keep_calling(x, x.e, 2s);
  const auto first = x.place(x.e).relay;
  x.run.cut(first, x.e);
  keep_calling(x, x.e, 12s);
  const auto second = x.place(x.e).relay;
  CHECK(second != first);
  x.run.cut(second, x.e);
  x.run.run_for(9s);
  CHECK(x.place(x.e).cut_off);
  CHECK(x.mark(x.a, x.e) == standing::present);
  x.wait([&] { return x.mark(x.a, x.e) != standing::present; }, 2s);
}

TEST_CASE("a node that cannot reach the leader passes on admin requests, and leaves") {
  scripted_cluster x{5, options_for(timing::standard)};
  x.run.cut(x.a, x.e);
  x.run.run_for(1s);
  const auto done = x.run.counters().orders;
  x.run.give_order(x.e, pin_member{x.d, true});
  x.wait([&] { return x.run.counters().orders > done; }, 1s);
  x.run.leave(x.e);
  x.wait([&] { return !x.run.runs(x.e) && !x.mark(x.a, x.e); }, 2s);
}

TEST_CASE("a relay does not use its own relay for the calls of another member") {
  scripted_cluster x{6, options_for(timing::standard, 5)};
  x.run.cut(x.a, x.b);
  x.run.run_for(1s);
  REQUIRE(x.place(x.b).relay);
  x.watch<relayed_requests>([&](member_id from, member_id to, const relayed_requests&) {
    CHECK_FALSE((from == x.b && to != x.a));
  });
  x.run.tell(x.f, relay_chosen{x.b});
  x.run.submit(x.f, tally::bump{1});
  x.run.run_for(300ms);
  CHECK(x.run.open_calls() == 1);
}

// -- idle listeners
// --------------------------------------------------------------------------------

TEST_CASE("a listener pulls from a follower in its zone, and from another one while that is away") {
  scripted_cluster x{1, options_for(timing::standard)};
  x.run.zones = {{"b", "east"}, {"c", "west"}, {"d", "west"}};
  for (const auto& [name, id] :
       {std::pair{"b", &x.b}, std::pair{"c", &x.c}, std::pair{"d", &x.d}}) {
    *id = x.run.enter(name);
    x.rest();
  }
  x.watch<pull_request>([&](member_id from, member_id to, const pull_request&) {
    CHECK((from != x.d || to == x.c || (to == x.b && !x.run.runs(x.c))));
  });
  x.run.run_for(12s);
  x.run.crash(x.c);
  x.wait([&] { return x.run.part<puller>(x.d).source() == x.b; }, 1s);
}

TEST_CASE("a leader that was replaced during a pause knows the age of its data") {
  scripted_cluster x{3, options_for(timing::standard)};
  bool has_replied = false;
  x.watch<append_reply>([&](auto&&...) { has_replied = true; });
  x.wait([&] { return has_replied; });
  x.run.pause(x.a); // it reads that reply afterwards, so it does not step down at once
  x.run.net().drop([&](member_id, member_id to, const peer_message&) { return to == x.a; });
  x.bump(x.wait_for_leader_besides({x.a}));
  x.run.run_for(4s);
  x.run.resume(x.a);
  CHECK(ask_with_age(x, x.a, 1min).value().age >= 4s - x.run.options().core.election_timeout_max);
  const auto limited = ask_with_age(x, x.a, 1s);
  REQUIRE(x.leads(x.a));
  REQUIRE_FALSE(limited);
  CHECK(limited.error().code == errc::stale);
}

TEST_CASE("data has no age at a leader with a majority, or at a sole voter after a pause") {
  for (const std::size_t nodes : {1U, 3U}) {
    CAPTURE(nodes);
    scripted_cluster x{nodes, options_for(timing::standard)};
    x.run.pause(nodes == 1 ? x.a : x.b);
    x.run.run_for(2s);
    x.run.resume(x.a);
    for (int i = 0; i < 100; ++i) {
      CHECK(ask_with_age(x, x.a, 1ns));
      x.run.run_for(70ms);
    }
  }
}

TEST_CASE("only the next in line, and listeners with age_max, pull at the full pace") {
  scripted_cluster x{5, options_for(timing::standard)};
  CHECK(pulls_of(x, x.d) > 180);
  CHECK(pulls_of(x, x.e) <= 25);
  x.wait([&] { return x.run.part<puller>(x.e).counters().asked % 3 == 0; });
  x.run.run_for(400ms);
  const auto first = ask_with_age(x, x.e, 150ms);
  REQUIRE(first);
  CHECK(first->age <= 150ms);
  CHECK(pulls_of(x, x.e) > 180);
  x.run.run_for(2min);
  CHECK(pulls_of(x, x.e) <= 25);

  const auto written = x.bump(x.a); // an idle listener still gets each write at once
  x.wait([&] { return x.run.machine(x.e).query(tally::count{1}) == written; }, 5ms);
  x.run.leave(x.d);
  x.run.run_for(1s);
  CHECK(pulls_of(x, x.e) > 180);
}

TEST_CASE("a temporary listener has a copy of each write, even if another zone is next in line") {
  typed_cluster<tally> run{options_for(timing::standard, 2), 1};
  run.zones = {{"a", "west"}, {"b", "west"}, {"c", "east"}};
  const auto a = run.found("a");
  for (const auto* name : {"b", "c"}) {
    run.enter(name);
    run.run_for(1s);
  }
  for (auto idle = 100ms; idle < 1s; idle += 50ms) {
    run.run_for(idle);
    const auto asked = run.submit(a, tally::bump{1});
    REQUIRE(run.run_until([&] { return run.answer(asked).has_value(); }, 1s));
    CHECK(run.answer(asked)->value().copies == 2);
  }
}

TEST_CASE("the first query with age_max fails at a listener that is cut off") {
  scripted_cluster x{5, options_for(timing::standard)};
  x.run.partition({{x.a, x.b, x.c, x.d}, {x.e}});
  x.run.run_for(1s);
  const auto begun = x.run.now();
  CHECK(ask_with_age(x, x.e, 150ms).error().code == errc::stale);
  CHECK(x.run.now() - begun < 400ms);
  const auto again = x.run.now();
  CHECK(ask_with_age(x, x.e, 150ms).error().code == errc::stale);
  CHECK(x.run.now() == again);
}

// -- profiles
// --------------------------------------------------------------------------------------

TEST_CASE("a profile keeps the times that differ from their defaults, and gives valid options") {
  for (const auto profile : {timing::standard, timing::fast, timing::slow}) {
    CAPTURE(profile);
    CHECK(timing_named(to_string(profile)) == profile);
    const auto o = options_for(profile);
    protocol::connection_options connection;
    understudy::detail::adapt(connection, profile);
    CHECK(complaints(o.core).empty());
    CHECK(complaints(o.puller).empty());
    CHECK(complaints(o.forwarder).empty());
    CHECK(complaints(connection).empty());
    core_options own{.heartbeat = 7ms};
    understudy::detail::adapt(own, profile);
    CHECK(own.heartbeat == 7ms);
    CHECK(own.suspect_after == o.core.suspect_after);
  }
  CHECK_FALSE(timing_named("quick"));
}

TEST_CASE("with the fast profile, the silent death of the leader costs at most 100 ms") {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    CAPTURE(seed);
    scripted_cluster x{3 + seed % 4, options_for(timing::fast, 5), seed};
    x.run.run_for(100ms + 1ms * seed);
    const auto at = x.run.nodes().back();
    const auto begun = x.run.now();
    x.run.crash(x.a);
    x.bump(at);
    CHECK(x.run.now() - begun <= 100ms);
  }
}

TEST_CASE("with the fast profile, pauses of up to 30 ms cause no election") {
  const std::chrono::minutes time{test_support::number_from("UNDERSTUDY_MINUTES", 1)};
  scripted_cluster x{4, options_for(timing::fast)};
  random_stream random{5};
  for (const auto id : x.run.nodes())
    for (interval at = random.between(1ms, 200ms); at < time; at += random.between(20ms, 200ms)) {
      x.run.schedule(at, [&x, id] { x.run.pause(id); });
      at += random.chance(0.5) ? 30ms : random.between(1ms, 30ms);
      x.run.schedule(at, [&x, id] { x.run.resume(id); });
    }
  const auto term = x.run.look(x.a).vote.term;
  x.run.run_for(time);
  for (const auto id : x.run.nodes())
    CHECK(x.run.look(id).vote.term == term);
}

TEST_CASE("with the slow profile, round trips of 200 ms cause no timeout and few elections") {
  auto options = options_for(timing::slow, 5);
  options.links = round_trips_of(200ms);
  options.core.snapshot_after_bytes = 20'000;
  options.core.retain_entries = 0;
  options.puller.bytes_max = answer_bytes_least;
  scripted_cluster x{5, options};
  for (std::uint64_t who = 1; who <= 1'000; ++who)
    x.run.submit(x.b, tally::bump{who});
  x.rest();
  const auto newcomer = x.run.enter("newcomer");
  x.rest();
  CHECK(x.run.part<puller>(newcomer).counters().silent == 0);
  CHECK(x.run.part<forwarder>(x.b).retries() == 0);
  CHECK(elections(x) == 1);

  x.run.leave(x.a);
  CHECK(keep_calling(x, x.c, 5s) < 2s);
  x.rest();
  CHECK(elections(x) == 2);
  const auto leader = x.run.leader();
  const auto begun = x.run.now();
  x.run.crash(leader);
  x.bump(leader == x.c ? x.d : x.c);
  CHECK(x.run.now() - begun < 3s);
}

TEST_CASE("members with different profiles keep their leases safe, and come to rest") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    auto options = options_for(timing::standard, 5);
    options.rules.lease_ms = seed % 2 == 0 ? 100 : 0;
    options.durable = 1;
    scripted_cluster x{5, options, seed};
    random_stream random{seed};
    x.run.adapt = [&](simulation_options& own) {
      const auto drawn = options_for(static_cast<timing>(random.below(3)));
      own.core = drawn.core;
      own.puller = drawn.puller;
      own.membership = drawn.membership;
      own.forwarder = drawn.forwarder;
      own.suspect_after = drawn.suspect_after;
      own.election_timeout = drawn.election_timeout;
      own.proof_time = drawn.proof_time;
    };
    for (const auto id : x.run.nodes())
      x.run.restart(id);
    if (seed % 3 == 0)
      x.run.net().set(round_trips_of(200ms));
    for (const auto next : {x.b, x.c, x.d}) {
      x.bump(next);
      const auto before = x.run.leader();
      auto others = x.run.nodes();
      std::erase(others, before);
      x.run.partition({{before}, others}); // the rules check each read under a lease
      x.run.ask(before, tally::count{1});
      x.wait_for_leader_besides({before});
      x.run.heal();
      x.run.run_for(3s);
      const auto settled = elections(x);
      x.run.run_for(5s);
      CHECK(elections(x) == settled);
    }
  }
}

} // namespace network_scenarios_test
