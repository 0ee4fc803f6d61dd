// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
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
  q::claims claim_batch() {
    return apply(q::claim_many{{"b", "a"}, {now.index.value}, 1s, {}, 99});
  }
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

// -- version 3 ------------------------------------------------------------------------------------

struct newer_office : office {
  newer_office() { use_version(3); }

  q::enqueued_unique sync(unique_until until) {
    return apply(q::enqueue_unique{{.key = "a", .attempts_max = 2, .unique_id = "7"}, until});
  }
};

TEST_CASE_FIXTURE(office, "from version 3 on, a job whose claim has expired is handed out alone") {
  apply(q::push{"a", "x"});
  apply(q::push{"a", "y"});
  claim_batch();
  await_deadline();
  use_version(3);
  const q::claim_many both{{"a"}, {99}, 1s, {}, 2};
  CHECK(payloads_of(apply(both)) == "xy");
  SUBCASE("a tick ends the claims") {
    await_deadline();
  }
  SUBCASE("the worker asks again before the tick") {
    pass(1s);
    CHECK(payloads_of(apply(both)) == "x");
    apply(q::withdraw_many{both.keys, both.worker});
  }
  reload();
  for (const auto* name : {"a", "a", "b", "b"})
    apply(q::push{name, name});
  for (const std::string wanted : {"bb", "x", "y", "aa"})
    CHECK(payloads_of(claim_batch()) == wanted);
}

TEST_CASE_FIXTURE(newer_office, "a job stays in batches after a retry or an expired reservation") {
  apply(q::claim{"a", {99}, 1s, 1s});
  apply(q::push{"a", "x"});
  apply(q::push{"a", "y"});
  await_deadline();
  apply(q::retry{"a", claim().token});
  CHECK(payloads_of(claim_batch()) == "xy");
}

TEST_CASE_FIXTURE(newer_office, "jobs that expire together return apart, and never early") {
  for (int i = 0; i < 50; ++i)
    apply(q::enqueue{.key = "a", .backoff = {40s, 40s}});
  claim_batch();
  await_deadline();
  std::set<interval> pauses;
  for (interval sum{0}; machine.due();)
    pauses.insert(sum += await_deadline());
  CHECK(pauses.size() == 50);
  CHECK(std::chrono::floor<std::chrono::seconds>(*pauses.begin()) == 40s);
  CHECK(std::chrono::ceil<std::chrono::seconds>(*pauses.rbegin()) == 50s);
  apply(q::retry{"a", claim().token, 2s});
  CHECK(await_deadline() == 2s);
}

TEST_CASE_FIXTURE(newer_office, "a push learns the state of the job that has its unique id") {
  const auto id = sync(unique_until::done).id;
  const auto state = [&] { return sync(unique_until::claimed).state; };
  CHECK(state() == job_state::ready);
  const auto token = claim().token;
  CHECK(state() == job_state::claimed);
  apply(q::fail{"a", token});
  CHECK(state() == job_state::failed);
  apply(q::revive{"a", id});
  apply(q::acknowledge{"a", claim().token});
  CHECK(state() == std::nullopt);
  CHECK(is_refused_for("until is 3", q::enqueue_unique{{}, unique_until{3}}));
}

TEST_CASE_FIXTURE(newer_office, "a failure frees a unique id on request, and the job stays") {
  const auto first = sync(unique_until::failed).id;
  apply(q::retry{"a", claim().token});
  const auto token = claim().token;
  reload();
  CHECK_FALSE(sync(unique_until::failed).is_new);
  SUBCASE("fail") {
    apply(q::fail{"a", token});
  }
  SUBCASE("the last retry") {
    apply(q::retry{"a", token});
  }
  SUBCASE("the last timeout") {
    await_deadline();
  }
  const auto second = sync(unique_until::failed);
  CHECK(second.is_new);
  CHECK(machine.query(q::list_details{"a"}).jobs.at(0).unique_id.empty());
  CHECK(apply(q::revive{"a", first}).done);
  for (int i = 0; i < 2; ++i)
    apply(q::acknowledge{"a", claim().token});
  CHECK(sync(unique_until::failed).id == second.id);
}

TEST_CASE_FIXTURE(newer_office,
                  "a claim frees a unique id on request, but a reservation keeps it") {
  const q::claim waiter{"a", {99}, 1s, 1s};
  apply(waiter);
  const auto first = sync(unique_until::claimed).id;
  reload();
  CHECK(sync(unique_until::claimed).id == first);
  apply(q::put_back{"a", apply(waiter).claimed.value().token});
  const auto second = sync(unique_until::claimed).id;
  CHECK(counts() == queue_counts{.ready = 2});
  apply(q::erase{"a", first});
  CHECK(sync(unique_until::claimed).id == second);
  apply(q::acknowledge{"a", claim().token});
  CHECK(machine.query(q::get_usage{}) == queue_usage{});
}

TEST_CASE_FIXTURE(newer_office, "no attempt begins in a paused queue, even at a reserved job") {
  apply(q::push{"a"});
  const auto running = claim().token;
  const q::claim ann{"a", {98}, 1s, 1s};
  const q::claim_many bob{{"a"}, {99}, 1s, 1s};
  apply(ann);
  apply(bob);
  apply(q::push{"a", "x"});
  apply(q::push{"a", "y"});
  CHECK(apply(q::set_paused{"a"}).done);
  reload();
  CHECK_FALSE(apply(q::set_paused{"a"}).done);
  CHECK(apply(ann).waits);
  CHECK(apply(bob).waits);
  CHECK(apply(q::push{"a", "z"}).next == granted{});
  apply(q::push{"b", "b"});
  CHECK(payloads_of(claim_batch()) == "b");
  CHECK(apply(q::acknowledge{"a", running}).done);
  CHECK(apply(q::set_paused{"a", false}).next == granted{{ann.worker, bob.worker}});
  CHECK(payloads_of(apply(bob)) == "y");
  CHECK(apply(ann).claimed.value().attempts == 1);
  CHECK(claim().payload == "z");
}

TEST_CASE_FIXTURE(office, "a pause needs version 3 but no space, and outlasts a purge") {
  CHECK(is_refused_for("version 3", q::set_paused{"a"}));
  CHECK(is_refused_for("version 3", q::enqueue_unique{}));
  use_version(3);
  const auto full = apply(q::set_limits{{.jobs_max = 0, .bytes_max = 0, .key_bytes_max = 2}});
  CHECK(is_refused_for("key_bytes_max is 2", q::set_paused{"long"}));
  apply(q::set_paused{"a"});
  CHECK_FALSE(apply(q::erase{"a", {now.index.value}}).done);
  apply(q::purge{"a"});
  CHECK(machine.query(q::get_usage{}) == full);
  CHECK_FALSE(machine.due());
  const auto listed = machine.query(q::describe_queues{}, {}).queues;
  REQUIRE(listed.size() == 1);
  CHECK(listed[0].paused);
  apply(q::set_paused{"a", false});
  CHECK(machine.query(q::describe_queues{}, {}).queues.empty());
}

TEST_CASE_FIXTURE(newer_office, "a resumed queue serves a long line in steps, and in order") {
  apply(q::set_paused{"a"});
  for (std::uint64_t i = 1; i <= 1'002; ++i) {
    apply(q::push{"a"});
    apply(q::claim{"a", {i}, 1s, 1s});
  }
  CHECK(apply(q::set_paused{"a", false}).next.holders.size() == 1'000);
  reload();
  CHECK(apply(q::claim{"a", {1}, 1s}).claimed);
  CHECK(apply(q::push{"a", "last"}).next == granted{});
  CHECK(claim_batch().jobs.empty());
  SUBCASE("the next tick serves the rest") {
    CHECK(tick().at(1).next == granted{{{1'002}}});
  }
  SUBCASE("a new pause comes first") {
    CHECK(apply(q::set_paused{"a"}).done);
    CHECK(tick().empty());
    CHECK(apply(q::set_paused{"a", false}).next.holders.size() == 2);
  }
  CHECK(claim().payload == "last");
}

} // namespace queue_requests_test
