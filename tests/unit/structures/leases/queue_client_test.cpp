// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/queue_client.hpp>
#include <understudy/status/node_metrics.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/lease_messages.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace queue_client_test {

using namespace understudy;
using namespace understudy::structures;
using namespace coordination_support;
using namespace std::chrono_literals;
using jobs = queue<>;

/// No renewal falls into a test, so only a watcher can end a wait.
const job_request<> mail{.key = "mail", .timeout = 10h, .lease = 10h};

struct office : small_cluster<jobs> {
  void await_waiters(std::uint64_t count) {
    await(jobs::count{"mail"}, [&](const queue_counts& is) { return is.waiters == count; });
  }
};

TEST_CASE_FIXTURE(office, "workers wait in order for pushed and for delayed jobs") {
  auto early = queue_client{system, add_client()}.claim(mail);
  await_waiters(1);
  std::promise<expected<jobs::job>> late;
  queue_client{system, first}.async_claim({}, mail).then(
      [&](expected<jobs::job> job) { late.set_value(std::move(job)); });
  await_waiters(2);

  REQUIRE(got(first.submit(jobs::push{"mail", "now"})));
  const auto job = got(std::move(early)).value();
  CHECK(job.payload == "now");
  REQUIRE(got(first.submit(jobs::retry{"mail", job.token, 10ms})));
  const auto again = got(late.get_future()).value();
  CHECK(again.attempts == 2);
  CHECK(got(first.submit(jobs::acknowledge{"mail", again.token})).value().done);
  CHECK(got(first.query(jobs::get_usage{})).value() == queue_usage{});
}

TEST_CASE_FIXTURE(office, "a worker that gives up leaves the line, and takes no job") {
  const queue_client client{system, first};
  CHECK(got(client.claim({.key = "mail", .wait = 0s})).error().code == errc::timed_out);
  const std::stop_source stop;
  auto cancelled = client.claim(mail, stop.get_token());
  await_waiters(1);
  stop.request_stop();
  CHECK(got(std::move(cancelled)).error().code == errc::stopped);
  REQUIRE(got(first.submit(jobs::push{"mail", "kept"})));

  const caf::scoped_actor self{system};
  ask(self, client.spawn_actor(), patience, mail)
      .receive([](const jobs::job& job) { CHECK(job.attempts == 1); },
               [](const caf::error& why) { FAIL(as_failure(why)); });
}

const work_request<> work{.keys = {"mail"}, .limit = 10h, .lease = 10h};

TEST_CASE_FIXTURE(office, "a held job costs an attempt only if it was read") {
  const queue_client client{system, first};
  const auto take = [&] { return got(client.take(work)).value(); };
  REQUIRE(got(first.submit(jobs::push{"mail", "hello"})));
  CHECK(take().is_held());
  CHECK(take().attempts() == 1);
  const auto second = take();
  CHECK(second.attempts() == 2);
  CHECK(got(second.put_back(1ms)));
  CHECK(got(second.acknowledge()).error().code == errc::rejected);
  CHECK(got(take().retry()));
  CHECK(got(take().fail(std::string(5'000, 'x'))));
  const auto failed = got(first.query(jobs::list_details{"mail"})).value().jobs.at(0);
  CHECK(failed.attempts == 3);
  CHECK(failed.reason.size() == jobs::reason_bytes_max);
  CHECK(prometheus_text(
            first
                .wait_until([](const auto& is) { return is.measures.usage.back().used == 1; },
                            patience)
                .value())
            .find(R"(structure="queue",resource="failed_jobs"} 1)")
        != std::string::npos);
}

TEST_CASE_FIXTURE(office, "callbacks take jobs, and end them in each way") {
  const queue_client client{system, first};
  const auto take = [&] { return got_by_callback(client.async_take({}, work)).value(); };
  const auto counts = [&] { return got(first.query(jobs::count{"mail"})).value(); };
  REQUIRE(got(first.submit(jobs::push{"mail", "hello"})));
  CHECK(got_by_callback(take().async_put_back({})));
  CHECK(got_by_callback(take().async_retry({}, 1ms)));
  const auto again = take();
  CHECK(again.payload() == "hello");
  CHECK(again.attempts() == 2);
  CHECK(got_by_callback(again.async_fail({}, "no such address")));
  CHECK(counts() == queue_counts{.failed = 1});

  for (const auto* text : {"one", "two"})
    REQUIRE(got(first.submit(jobs::push{"mail", text})));
  const batch_request<> two{{.keys = {"mail"}, .lease = 10h}, 2};
  const auto batch = got_by_callback(client.async_take_many({}, two)).value();
  CHECK(batch.jobs.size() == 2);
  for (const auto& job : batch.jobs)
    CHECK(got_by_callback(job.async_acknowledge({})));
  CHECK(counts() == queue_counts{.failed = 1});
}

TEST_CASE_FIXTURE(office, "the replies to an actor's expired requests cost no attempt") {
  const auto gate = queue_client{system, first}.spawn_actor();
  std::promise<held_job<>> received;
  system.spawn([&, gate](caf::event_based_actor* self) {
    const auto ask_again = [=, &received, left = std::make_shared<int>(6)](const caf::error&) {
      if (--*left == 0)
        ask(self, gate, caf::infinite, work).then([&](const held_job<>& job) {
          received.set_value(job);
        });
    };
    for (int i = 0; i < 6; ++i)
      ask(self, gate, 1ms, work).then([](const held_job<>&) {}, ask_again);
  });
  await_waiters(7);
  REQUIRE(got(first.submit(jobs::push{"mail", "hello"})));
  const auto job = got(received.get_future());
  CHECK(job.attempts() == 1);
  CHECK(got(job.acknowledge()));
}

TEST_CASE_FIXTURE(office, "a held job is extended, and is lost at its limit") {
  const auto pushed = got(first.submit_with_receipt(jobs::push{"mail", "slow"})).value();
  const queue_client client{system, first};
  const auto job = got(client.take({.keys = {"mail"}, .limit = 2s, .lease = 1500ms})).value();
  CHECK(job.id() == pushed.value.id);
  CHECK(got(job.ended()).error().code == errc::timed_out);
  CHECK(got(client.take(work)).value().id() == job.id());
  CHECK(got(job.acknowledge()).error().code == errc::rejected);
}

TEST_CASE_FIXTURE(office, "a batch waits for its first job in any of its queues") {
  const queue_client client{system, first};
  const batch_request<> both{{.keys = {"urgent", "mail"}, .lease = 10h}, 2};
  auto waiting = client.take_many(both);
  await_waiters(1);
  REQUIRE(got(first.submit(jobs::push{"mail"})));
  CHECK(got(got(std::move(waiting)).value().jobs.at(0).put_back()));
  const caf::scoped_actor self{system};
  const auto complain = [](const caf::error& why) { FAIL(as_failure(why)); };
  ask(self, first.actor(), patience, jobs::enqueue{"urgent"})
      .receive([](const enqueued& job) { CHECK(job.is_new); }, complain);
  ask(self, client.spawn_actor(), patience, both)
      .receive(
          [](const job_batch<>& batch) {
            CHECK(batch.jobs.at(0).key() == "urgent");
            CHECK(batch.jobs.at(1).key() == "mail");
          },
          complain);
}

TEST_CASE_FIXTURE(office, "a job whose reply does not fit into the session takes one claim") {
  REQUIRE(got(first.submit(jobs::set_limits{{.payload_bytes_max = 1 << 20}})));
  const std::string large(600'000, 'x');
  log_index last;
  for (int i = 0; i < 8; ++i)
    last = got(first.submit_with_receipt(jobs::push{"mail", large})).value().receipt.index;
  const queue_client client{system, first};
  std::vector<std::future<expected<jobs::job>>> open(8);
  for (auto& one : open)
    one = client.claim(mail);
  for (auto& one : open)
    CHECK(got(std::move(one)).value().payload.size() == large.size());
  REQUIRE(got(first.submit(jobs::purge{"mail"})));
  std::size_t commands = 0;
  auto changes = first.watch(last.next());
  for (bool is_complete = false; !is_complete;) {
    const auto batch = got(changes.next(patience)).value();
    commands += batch.size();
    is_complete = batch.at(batch.size() - 1).as<jobs::purge>() != nullptr;
  }
  CHECK(commands == open.size() + 1);
}

struct old_jobs : as_member<1, jobs> {};
struct old_service : combined<old_service, old_jobs> {};

TEST_CASE("a queue without a number has the newest commands in a new cluster") {
  config prepared;
  caf::actor_system system{prepared};
  const auto only = spawn_node<old_service>(system, {.found = true, .log = {}}).value();
  REQUIRE(got(only.member<old_jobs>().submit(jobs::push{"mail"}, patience)));
  const queue_client client{system, only.member<old_jobs>()};
  CHECK(got(got(client.take(work)).value().put_back()));
  auto again = got(client.take(work)).value();
  CHECK(again.attempts() == 1);
  CHECK(got(again.fail("why")));
}

} // namespace queue_client_test
