// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>
#include <understudy/detail/runtime/api/open_endings.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/lease_messages.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>
#include <future>
#include <vector>

namespace endings_test {

using namespace understudy;
using namespace understudy::structures;
using namespace coordination_support;
using namespace std::chrono_literals;
using jobs = queue<>;

TEST_CASE("a stop waits for all earlier endings, and for no later one") {
  understudy::detail::open_endings endings;
  auto earlier = endings.open();
  const auto first = endings.all_closed();
  const auto second = endings.all_closed();
  const auto later = endings.open();
  CHECK(second.wait_for(0s) == std::future_status::timeout);
  earlier = nullptr;
  CHECK(first.wait_for(0s) == std::future_status::ready);
  CHECK(second.wait_for(0s) == std::future_status::ready);
}

TEST_CASE_FIXTURE(small_cluster<jobs>, "acknowledged jobs are gone after a stop in order") {
  const auto work_at = [this](const caller<jobs>& worker) {
    got(first.submit_all(std::vector(80, jobs::push{"mail", "Hello"}), patience));
    const auto batch
        = got(queue_client{system, worker}.take_many({{.keys = {"mail"}}, 80})).value();
    REQUIRE(batch.jobs.size() == 80);
    for (const auto& job : batch.jobs)
      job.acknowledge();
  };
  SUBCASE("of a node") {
    const auto worker = add_voters().back();
    work_at(worker);
    REQUIRE(got(worker.shut_down()));
  }
  SUBCASE("of a client, which refuses other calls at once") {
    const auto worker = add_client();
    work_at(worker);
    const auto ended = worker.stop();
    CHECK(got(worker.submit(jobs::push{"mail", "late"})).error().code == errc::stopped);
    ended.wait();
  }
  CHECK(got(first.query(jobs::get_usage{})).value().jobs == 0);
}

TEST_CASE_FIXTURE(small_cluster<locks<>>, "a stop sends the release of a lock, if it can") {
  const auto holder = add_client();
  const auto held = got(lock_client{system, holder}.acquire({.key = "door", .lease = 10h})).value();
  bool has_cluster = true;
  SUBCASE("with a cluster") {}
  SUBCASE("without one") {
    testing::freeze(first);
    has_cluster = false;
  }
  auto released = held.release();
  REQUIRE(holder.stop().wait_for(patience) == std::future_status::ready);
  CHECK(got(std::move(released)).has_value() == has_cluster);
}

} // namespace endings_test
