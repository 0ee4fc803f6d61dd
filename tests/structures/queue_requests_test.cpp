// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace queue_requests_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using q = queue<>;

struct office : structure_support::stepped<q> {
  office() { use_version(2); }

  q::job claim() { return apply(q::claim{"a", {now.index.value + 1}, 1s}).claimed.value(); }
  [[nodiscard]] queue_counts counts() const { return machine.query(q::count{"a"}); }

  /// Returns the time until the next deadline, after handling it.
  interval await_deadline() {
    const auto time = machine.due().value() - now.stamp;
    pass(time);
    tick();
    return time;
  }
};

std::string payloads_of(const q::claims& reply) {
  std::string all;
  for (const auto& one : reply.jobs)
    all += one.what.payload;
  return all;
}

TEST_CASE_FIXTURE(office, "the pause between attempts doubles, also after a timeout") {
  apply(q::enqueue{.key = "a", .attempts_max = 9, .backoff = {10s, 30s}});
  reload();
  apply(q::retry{"a", claim().token});
  CHECK(await_deadline() == 10s);
  claim();
  CHECK(await_deadline() == 1s);
  CHECK(await_deadline() == 20s);
  apply(q::put_back{"a", claim().token});
  const auto third = claim();
  CHECK(third.attempts == 3);
  apply(q::retry{"a", third.token});
  CHECK(await_deadline() == 30s);
  apply(q::retry{"a", claim().token, 2s});
  CHECK(await_deadline() == 2s);
  CHECK(job_backoff{1ns, duration_max}.after(UINT32_MAX) == duration_max);
}

TEST_CASE_FIXTURE(office, "a failed job keeps its reason until it is revived") {
  const auto id = apply(q::push{"a"}).id;
  const auto before = machine.query(q::get_usage{});
  CHECK(apply(q::fail{"a", claim().token, "no such user"}).done);
  reload();
  CHECK(machine.query(q::list_details{"a"}).jobs.at(0).reason == "no such user");
  apply(q::revive{"a", id});
  CHECK(machine.query(q::get_usage{}) == before);
}

TEST_CASE_FIXTURE(office, "a unique id is taken while its job exists, and for its minimum time") {
  const q::enqueue report{.key = "a", .unique_id = "monday", .unique_for = 1min};
  const auto id = apply(report).id;
  apply(q::acknowledge{"a", claim().token});
  reload();
  CHECK(apply(report) == enqueued{id});
  CHECK(counts() == queue_counts{});
  pass(1min); // without a tick
  CHECK(apply(report).is_new);
  pass(1h);
  CHECK_FALSE(apply(report).is_new);
  apply(q::acknowledge{"a", claim().token});
  CHECK(machine.query(q::get_usage{}) == queue_usage{});
}

TEST_CASE_FIXTURE(office, "a batch follows the priorities, and ends at its count or its size") {
  for (const auto* name : {"a", "a", "a", "a", "b"})
    apply(q::push{name, name});
  const q::claim_many three{{"b", "a"}, {1}, 1s, {}, 3};
  const auto first = apply(three);
  CHECK(payloads_of(first) == "baa");
  CHECK(wire::encode(apply(three)) == wire::encode(first));
  CHECK(payloads_of(apply(q::claim_many{{"a"}, {2}, 1s, {}, 3, 1})) == "a");
  CHECK(is_refused_for("twice", q::claim_many{{"a", "a"}, {3}, 1s}));
  CHECK(is_refused_for("count is 1001", q::claim_many{{"a"}, {3}, 1s, {}, 1'001}));
}

TEST_CASE_FIXTURE(office, "a worker that waits in two lines passes on its second reservation") {
  const q::claim_many both{{"b", "a"}, {1}, 1s, 1s};
  CHECK(apply(both).waits);
  apply(q::claim{"a", {2}, 1s, 1s});
  apply(q::push{"a", "a"});
  apply(q::push{"b", "b"});
  const auto got = apply(both);
  CHECK(payloads_of(got) == "b");
  CHECK(got.next == granted{{{2}}});
}

TEST_CASE_FIXTURE(office, "a revival and a purge take bounded steps, and end under new work") {
  for (int i = 0; i < 1'002; ++i) {
    apply(q::push{"a"});
    apply(q::fail{"a", claim().token});
  }
  const auto revived = apply(q::revive_all{"a"});
  CHECK(revived.count == 1'000);
  apply(q::fail{"a", claim().token});
  CHECK(apply(q::revive_all{"a", revived.cursor}) == jobs_changed{2});
  claim();
  const auto purged = apply(q::purge{"a"});
  apply(q::push{"a"});
  CHECK(apply(q::purge{"a", {}, purged.cursor}) == jobs_changed{2});
  CHECK(counts() == queue_counts{.ready = 1});
  CHECK(machine.query(q::get_usage{}).workers == 0);
}

TEST_CASE_FIXTURE(office, "queues are listed in pages, and their ready jobs age") {
  apply(q::claim{"b", {1}, 1s, 1h});
  CHECK_FALSE(machine.needs_ticks());
  apply(q::push{"a"});
  apply(q::push{"c"});
  CHECK(machine.needs_ticks());
  const auto page = machine.query(q::list_queues{.limit = 2}, {.stamp = {7s}});
  CHECK(page.more);
  CHECK(page.queues.at(0).ready_age == 7s);
  CHECK(page.queues.at(1).counts == queue_counts{.waiters = 1});
  CHECK(machine.query(q::list_queues{"b"}, {}).queues.at(0).key == "c");
}

} // namespace queue_requests_test
