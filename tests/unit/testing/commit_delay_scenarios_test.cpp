// SPDX-License-Identifier: BSL-1.0

// Whole nodes under a stream of commands, with `core_options::commit_delay`.

#include <doctest/doctest.h>

#include <unit/testing/scripted_cluster.hpp>

#include <chrono>
#include <cstdint>

namespace commit_delay_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using namespace test_support;

namespace {

constexpr interval delay = 10ms;
constexpr interval trip = 2ms; ///< more than a message needs

struct fixture : scripted_cluster {
  fixture() : scripted_cluster{3, {.core = {.commit_delay = delay}, .links = {.in_order = true}}} {}

  void stream(member_id at) {
    for (int i = 0; i < 100; ++i)
      bump(at);
  }
  std::uint64_t applied_at(member_id node) { return run.machine(node).query(tally::count{1}); }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "in a stream of commands, the commit index travels with the entries") {
  int without_entries = 0;
  run.net().drop([&](member_id, member_id, const peer_message& what) {
    const auto* sent = what.as<append_entries>();
    without_entries += sent && sent->entries.empty() ? 1 : 0;
    return false;
  });
  stream(a);
  CHECK(without_entries < 10);
}

TEST_CASE_FIXTURE(fixture, "followers apply the end of a stream before the next heartbeat") {
  for (std::uint64_t count = 100; count <= 500; count += 100) {
    stream(a);
    run.run_for(delay + trip);
    CHECK(applied_at(b) == count);
    CHECK(applied_at(c) == count);
  }
}

TEST_CASE_FIXTURE(fixture, "a follower applies what is committed even if no more messages come") {
  stream(a);
  run.partition({{a}, {b}, {c}});
  run.run_for(delay + trip);
  CHECK(std::max(applied_at(b), applied_at(c)) == 99);
}

TEST_CASE_FIXTURE(fixture, "a single command and a follower's own commands are not delayed") {
  run.run_for(delay);
  bump(a);
  run.run_for(trip);
  CHECK(applied_at(b) == 1);
  stream(b);
  run.run_for(trip);
  CHECK(applied_at(b) == 101);
}

} // namespace commit_delay_scenarios_test
