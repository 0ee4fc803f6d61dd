// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/queue_client.hpp>

#include <doctest/doctest.h>

#include "coordination/support/lease_messages.hpp"
#include "coordination/support/small_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <stop_token>
#include <string>
#include <utility>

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

} // namespace queue_client_test
