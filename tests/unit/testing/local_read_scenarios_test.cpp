// SPDX-License-Identifier: BSL-1.0
//
// Whole nodes that run linearizable queries on their own copies.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <utility>

namespace local_read_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using namespace test_support;

namespace {

/// The numbers of local and of forwarded reads.
using ways = std::pair<std::uint64_t, std::uint64_t>;

/// Three voters and the listener d. The long `commit_delay` would make reads miss their index.
struct fixture : scripted_cluster {
  explicit fixture(std::uint32_t lease_ms = 0)
      : scripted_cluster{4,
                         {.rules = {.max_voters = 3, .lease_ms = lease_ms},
                          .core = {.commit_delay = 40ms},
                          .links = {.in_order = true}}} {}

  ways reads_at(member_id node) {
    const auto& counted = run.part<forwarder>(node).counters();
    return {counted.reads_local, counted.reads_forwarded};
  }

  void keep_writing() {
    run.submit(a, tally::bump{2});
    run.schedule(200us, [this] { keep_writing(); });
  }
};

} // namespace

TEST_CASE("followers and listeners read each write from their own copies, also in a stream") {
  for (const std::uint32_t lease_ms : {0U, 100U})
    for (const bool in_stream : {false, true}) {
      CAPTURE(lease_ms);
      CAPTURE(in_stream);
      fixture in{lease_ms};
      if (in_stream)
        in.keep_writing();
      for (const auto node : {in.b, in.d}) {
        for (int i = 0; i < 20; ++i) {
          const auto written = in.bump(in.a);
          CHECK(in.count(node) == written);
        }
        CHECK(in.reads_at(node) == ways{20, 0});
      }
    }
}

TEST_CASE_FIXTURE(fixture, "queries that wait together cost the leader one request") {
  std::size_t asked = 0;
  watch<requests>([&](member_id, member_id, const requests& m) { asked += m.batch.size(); });
  for (int i = 0; i < 100; ++i)
    run.ask(d, tally::count{1});
  wait([&] { return run.open_calls() == 0; });
  CHECK(asked <= 2);
  CHECK(reads_at(d) == ways{100, 0});
}

TEST_CASE_FIXTURE(fixture, "a listener without a source forwards, and stops waiting for its copy") {
  drop<pull_reply>([until = run.now() + 1s, this](auto&&...) { return run.now() < until; });
  bump(a);
  int slow = 0;
  for (int i = 0; i < 100; ++i) {
    const auto began = run.now();
    CHECK(count(d) == 1);
    CHECK(run.now() - began < 20ms);
    slow += run.now() - began > 10ms ? 1 : 0;
  }
  CHECK(slow < 10);
  run.run_for(5s);
  CHECK(count(d) == 1);
  CHECK(reads_at(d) == ways{1, 100});
}

TEST_CASE_FIXTURE(fixture, "a node whose replica is blocked forwards") {
  run.stall(d, place_of::replica, 5s);
  interval limit = 60ms;
  SUBCASE("soon, if it writes a snapshot") {
    run.snapshot_now(d);
    run.run_for(100ms);
  }
  SUBCASE("after a second, if it may be running the query") {
    limit += 1s;
  }
  bump(a);
  const auto began = run.now();
  CHECK(count(d) == 1);
  CHECK(run.now() - began < limit);
}

TEST_CASE_FIXTURE(fixture, "a listener gets no index from a leader that has lost its majority") {
  run.partition({{a, d}, {b, c}});
  const auto asked = run.ask(d, tally::count{1});
  wait([&] { return run.answer(asked).has_value(); }, 20s);
  CHECK_FALSE(run.result<tally::count>(asked));
}

} // namespace local_read_scenarios_test
