// SPDX-License-Identifier: BSL-1.0
#include <understudy/change.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <support/alarms.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace time_and_watch_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::alarms;

namespace {

/// Has a query that reads the time.
struct wall : alarms {
  struct now {
    using reply = log_time;
    template <class Archive> void serialize(Archive&) {}
  };
  using queries = understudy::queries<now>;
  [[nodiscard]] log_time query(const now&, read_at at) const { return at.stamp; }
};

struct watched {
  std::vector<applied_command> changes;
  log_index next;
};

template <class M = alarms> struct cluster : testing::simulation<M> {
  explicit cluster(std::uint64_t seed = 1, testing::simulation_options chosen = {})
      : testing::simulation<M>{std::move(chosen), seed} {
    this->found("a");
    for (const auto* name : {"b", "c", "d", "e"})
      this->enter(name);
    this->run_for(3s);
    REQUIRE(this->settled());
    client = this->add_client("client");
  }

  expected<reply> wait(ticket id) {
    REQUIRE(this->run_until([&] { return this->answer(id).has_value(); }, 20s));
    return *this->answer(id);
  }

  template <class C> typename C::reply write(const C& what) {
    return decode_reply<C>(wait(this->submit(client, what)).value().body).value();
  }

  [[nodiscard]] const M& data() { return this->machine(this->leader()); }

  expected<watched> watch(member_id at, log_index from, interval limit = {}) {
    return wait(this->call(at, wire::as_query({from, limit}))).and_then([&](const reply& got) {
      wire::watch_reader reader{from};
      return reader.read(got.body).transform(
          [&](auto all) { return watched{all, reader.position()}; });
    });
  }

  /// Returns the index after the leader's last applied entry.
  log_index end() { return watch(this->leader(), {1}).value().next; }

  void isolate(member_id node) {
    for (const auto other : this->nodes())
      if (other != node)
        this->cut(node, other);
  }

  member_id client;
};

} // namespace

TEST_CASE("a deadline expires on time in an idle cluster, and then the ticks stop") {
  cluster run;
  const auto deadline = run.write(alarms::set{2'500ms});
  run.run_for(3s);
  REQUIRE(run.data().rung.size() == 1);
  CHECK(run.data().rung.begin()->first >= deadline);
  CHECK(run.data().rung.begin()->first - deadline < 10ms);
  REQUIRE(run.wait(run.call(run.client, close_session{run.write(alarms::own_session{})})));
  const auto end = run.end();
  run.run_for(5s);
  CHECK(run.end() == end);
  run.check_all();
}

TEST_CASE("log time stops while all nodes are paused") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    cluster run{seed};
    run.write(alarms::set{5s});
    for (const auto node : run.nodes())
      run.pause(node);
    run.submit(run.client, alarms::set{1h}); // the leader finds it when it continues
    run.run_for(7s);
    for (const auto node : run.nodes())
      run.resume(node);
    run.run_for(4s);
    CHECK(run.data().rung.empty());
    run.run_for(3s);
    CHECK(run.data().rung.size() == 1);
    run.check_all();
  }
}

TEST_CASE("the only node leaves a pause out of log time, but expires a deadline if it is slow") {
  testing::simulation<alarms> run{{}, 1};
  const auto only = run.found("a");
  run.run_for(1s);
  run.submit(only, alarms::set{5s});
  const auto stand_still = [&](interval length) {
    run.run_for(1ms);
    run.pause(only);
    run.run_for(length);
    run.resume(only);
  };
  run.run_for(100ms);
  stand_still(45s);
  run.run_for(100ms);
  CHECK(run.machine(only).rung.empty());
  for (int i = 0; i < 20; ++i)
    stand_still(1s);
  CHECK(run.machine(only).rung.size() == 1);
}

TEST_CASE("a new leader continues a deadline, neither early nor from its beginning") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    cluster run{seed};
    const auto begun = run.now();
    run.write(alarms::set{10s});
    run.run_for(9'000ms + 100ms * static_cast<int>(seed));
    run.crash(run.leader());
    REQUIRE(run.run_until([&] { return run.leader() && !run.data().rung.empty(); }, 4s));
    CHECK(run.now() - begun >= 10s);
    run.run_for(1s);
    for (const auto node : run.nodes())
      if (run.runs(node))
        CHECK(run.machine(node).rung == run.data().rung);
    run.check_all();
  }
}

TEST_CASE("a deadline in a century waits, with one tick a second") {
  cluster run;
  run.write(alarms::set{std::chrono::years{100}});
  const auto before = run.end();
  run.run_for(10'500ms);
  CHECK(run.end() - before == 10);
  CHECK(run.data().rung.empty());
}

TEST_CASE("a hundred thousand deadlines expire a thousand at a time, between commands") {
  cluster run;
  run.write(alarms::set{0s, 100'000});
  run.write(alarms::own_session{});
  CHECK_FALSE(run.data().pending.empty());
  REQUIRE(run.run_until([&] { return run.data().pending.empty(); }, 5s));
  CHECK(run.data().rung.size() == 100);
}

TEST_CASE("a deadline that is always due takes at most a hundred entries a second") {
  cluster run;
  run.write(alarms::set{-1h, 1, alarms::fault::stays_due});
  const auto before = run.data().rung.size();
  run.run_for(500ms);
  CHECK(run.data().rung.size() - before > 10);
  CHECK(run.data().rung.size() - before <= 51);
  CHECK(run.write(alarms::own_session{}));
}

TEST_CASE("the time of queries advances without commands, and never goes back at a new leader") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    cluster<wall> run{seed};
    const auto time = [&] {
      return decode_reply<wall::now>(run.wait(run.ask(run.client, wall::now{})).value().body)
          .value();
    };
    const auto first = time();
    run.run_for(2s);
    const auto second = time();
    CHECK(second - first > 1'850ms);
    run.crash(run.leader());
    CHECK(time() >= second);
  }
}

TEST_CASE("the state machine is notified when a session is closed or its node leaves") {
  cluster run;
  const auto leaver = run.nodes().back();
  const auto asked = run.submit(leaver, alarms::own_session{});
  const auto of_node = decode_reply<alarms::own_session>(run.wait(asked).value().body).value();
  const auto of_client = run.write(alarms::own_session{});
  const auto from = run.end();
  REQUIRE(run.wait(run.call(run.client, close_session{of_client})));
  run.leave(leaver);
  run.run_for(5s);
  CHECK(run.data().ended == std::vector{of_client, of_node});
  const auto seen = decode_change<alarms>(run.watch(run.leader(), from).value().changes.at(0));
  CHECK(std::get<sessions_ended<alarms>>(seen.value().what).sessions == std::vector{of_client});
  run.check_all();
}

TEST_CASE("a client's watcher sees each change once while leaders fail and commands are retried") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    cluster run{seed};
    random_source random{seed};
    const auto reader = run.add_client("reader");
    std::vector<ticket> calls;
    for (std::uint32_t i = 0; i < 60; ++i) // every third one is refused
      run.schedule(i * 2ms, [&, i] {
        calls.push_back(run.submit(run.client, alarms::set{i * 20ms, i % 3}));
      });
    run.schedule(static_cast<int>(random.below(100)) * 1ms, [&] { run.crash(run.leader()); });
    run.schedule(1s, [&] { run.isolate(run.leader()); });

    std::vector<log_index> commands;
    std::size_t expiries = 0;
    log_index from{1};
    for (const auto until = run.now() + 8s; run.now() < until;) {
      const auto got = run.watch(reader, from, 1s).value();
      for (const auto& one : got.changes) {
        REQUIRE(one.index >= std::exchange(from, one.index.next()));
        const auto typed = decode_change<alarms>(one).value();
        if (typed.as<alarms::set>())
          commands.push_back(one.index);
        else if (const auto* due = std::get_if<expired<alarms>>(&typed.what))
          expiries += due->results.size();
      }
      from = got.next;
    }
    std::vector<log_index> receipts;
    for (const auto id : calls)
      if (const auto got = run.wait(id))
        receipts.push_back(got->index);
    std::ranges::sort(receipts);
    CHECK(receipts == commands); // also for retried commands
    CHECK(commands.size() == 40);
    CHECK(expiries == 60);
  }
}

TEST_CASE("a node serves its history without the leader, and then reports that it is cut off") {
  cluster run;
  run.write(alarms::own_session{});
  run.run_for(1s);
  const auto node = run.nodes().back();
  run.isolate(node);
  const auto got = run.watch(node, {1}).value();
  CHECK(got.changes.size() == 1);
  CHECK(run.watch(node, got.next, 4s).error().code == errc::no_leader);
}

TEST_CASE("a waiting watcher does not delay a node that shuts down") {
  cluster run;
  const auto node = run.nodes().back();
  const auto asked = run.call(node, wire::as_query({run.end(), 1h}));
  run.run_for(10ms);
  const auto begun = run.now();
  run.shut_down(node);
  CHECK(run.wait(asked).error().code == errc::stopped);
  CHECK(run.now() - begun < 500ms);
}

TEST_CASE("an idle session ends although each leader leads for less than a sweep's period") {
  cluster run;
  run.give_order(run.leader(), set_rules{{.session_expiry_ms = 30'000}});
  const auto session = run.write(alarms::own_session{});
  for (int i = 0; i < 22; ++i) {
    run.give_order(run.leader(), transfer_leadership{});
    run.run_for(2'300ms);
  }
  CHECK(run.data().ended == std::vector{session});
}

TEST_CASE("each restart of a durable node ends the session of its previous process, and no other") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    cluster run{seed, {.rules = {.session_expiry_ms = 5'000}, .durable = 1}};
    const auto node = run.nodes().at(seed % 5);
    const auto session = [&] {
      const auto got = run.wait(run.submit(node, alarms::own_session{}));
      return decode_reply<alarms::own_session>(got.value().body).value();
    };
    std::vector<session_id> previous;
    for (int i = 0; i < 3; ++i) {
      previous.push_back(session());
      run.restart(node);
      run.run_for(2s);
      CHECK(run.data().ended == previous);
      run.snapshot_now(node);
    }
    run.run_for(15s); // a member's session does not expire
    CHECK(run.data().ended == previous);
    previous.push_back(session());
    run.leave(node);
    run.run_for(5s);
    CHECK(run.data().ended == previous);
    run.check_all();
  }
}

} // namespace time_and_watch_test
