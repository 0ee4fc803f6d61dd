// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/detail/structures/leases/lease_keeper.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/lease_messages.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <latch>
#include <memory>
#include <string>
#include <vector>

namespace lease_keeper_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using namespace coordination_support;
using structures::detail::lease_agenda;
using structures::detail::lease_keeper;
using hall = small_cluster<locks<>>;

const lock_request<> door{.key = "door", .lease = 10h};

/// Blocks its callers until it is destroyed.
struct barrier {
  std::promise<void> open;
  std::shared_future<void> opened = open.get_future();
};

TEST_CASE("due timers and urgent tasks come before new waits") {
  lease_agenda agenda;
  std::string order;
  agenda.post([&] { order += 'c'; }, lease_agenda::lane::routine);
  agenda.post([&] { order += 'b'; });
  agenda.post_at({}, [&] { order += 'a'; });
  for (int i = 0; i < 3; ++i)
    agenda.next()();
  CHECK(order == "abc");
}

TEST_CASE_FIXTURE(hall, "the clients of an actor system share a keeper, which ends with them") {
  std::weak_ptr<lease_keeper> keeper;
  {
    const lock_client near{system, first};
    const lock_client far{system, add_client()};
    keeper = lease_keeper::of(system);
    CHECK(keeper.use_count() == 2);
  }
  CHECK(keeper.expired());
}

TEST_CASE_FIXTURE(hall, "locks pass on while actors, a callback and a singleton's function block") {
  const barrier end;
  const auto block = [opened = end.opened] { opened.wait(); };
  for (int i = 0; i < 512; ++i)
    system.spawn(block);
  const lock_client client{system, first};
  const auto blocked = std::make_shared<std::latch>(2);
  const auto stay = [=](const auto&) {
    blocked->count_down();
    block();
    return caf::actor{};
  };
  client.async_acquire({}, {.key = "window", .lease = 10h}).then(stay);
  const auto stuck = spawn_singleton(system, first, {.key = "one", .lease = 1h, .log = {}}, stay);
  blocked->wait();

  const auto held = got(client.acquire(door)).value();
  auto next = client.acquire(door);
  await(locks<>::describe{"door"}, [](const lock_state& is) { return is.waiters == 1; });
  CHECK(got(held.release()));
  CHECK(got(std::move(next)));
}

TEST_CASE_FIXTURE(hall, "all requests of an actor share one monitor") {
  std::stop_token ended;
  {
    const caf::scoped_actor self{system};
    ended = structures::detail::end_of(forget_type(self));
    CHECK(ended == structures::detail::end_of(forget_type(self)));
    CHECK_FALSE(ended.stop_requested());
  }
  CHECK(ended.stop_requested());
}

TEST_CASE_FIXTURE(hall, "a client of a stopped node does not keep the actor system running") {
  const lock_client client{system, first};
  first.stop().wait();
  CHECK(got(client.acquire(door)).error().code == errc::stopped);
  system.await_all_actors_done();
  CHECK(got(client.acquire(door)).error().code == errc::stopped);
}

} // namespace lease_keeper_test
