// SPDX-License-Identifier: BSL-1.0
#include <understudy/coordination/lock_client.hpp>

#include <doctest/doctest.h>

#include "support/detached_task.hpp"
#include "unit/structures/leases/support/lease_messages.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace lock_client_test {

using namespace understudy;
using namespace understudy::structures;
using namespace coordination_support;
using namespace std::chrono_literals;
using doors = locks<>;

/// No renewal falls into a test, so only a watcher can end a wait.
const lock_request<> door{.key = "door", .lease = 10h};

struct hall : small_cluster<doors> {
  void await_waiters(std::uint64_t count) {
    await(doors::describe{"door"}, [&](const lock_state& is) { return is.waiters == count; });
  }
};

TEST_CASE_FIXTURE(hall, "waiters at a node and at a client get a lock in order, without polling") {
  const lock_client near{system, first};
  const lock_client far{system, add_client()};
  auto held = got(near.acquire(door)).value();
  std::vector<std::future<expected<held_lock>>> line;
  for (const auto* from : {&far, &near, &far}) {
    line.push_back(from->acquire(door));
    await_waiters(line.size());
  }
  for (auto& next : line) {
    CHECK(held.is_held());
    CHECK(got(held.release()));
    CHECK_FALSE(held.is_held());
    CHECK(got(held.ended()));
    const auto before = held.token();
    held = got(std::move(next)).value();
    CHECK(held.token() > before);
  }
  held = {};
  await(doors::get_usage{}, [](const lock_usage& is) { return is.locks == 0; });
}

TEST_CASE_FIXTURE(hall, "a wait that fails names its reason, and leaves the line") {
  const lock_client client{system, first};
  const auto held = got(client.acquire(door)).value();
  const auto failure_of = [&](const lock_request<>& request, const std::stop_token& stop = {}) {
    const auto result = got(client.acquire(request, stop));
    return result ? errc::none : result.error().code;
  };
  CHECK(failure_of({.key = "door", .lease = 10h, .wait = 0s}) == errc::timed_out);
  CHECK(failure_of({.key = "door", .lease = 10h, .wait = 20ms}) == errc::timed_out);
  CHECK(failure_of({.key = "door", .lease = 10h, .permits = 2}) == errc::rejected);
  CHECK(failure_of({.key = "door", .lease = interval::max()}) == errc::rejected);
  CHECK(failure_of({.key = "door", .lease = 10h, .permits = 0}) == errc::rejected);
  await_waiters(0);

  const std::stop_source stop;
  auto cancelled = client.acquire(door, stop.get_token());
  await_waiters(1);
  stop.request_stop();
  CHECK(got(std::move(cancelled)).error().code == errc::stopped);
  CHECK(failure_of({.key = "window"}, stop.get_token()) == errc::stopped);
  await_waiters(0);
}

TEST_CASE_FIXTURE(hall, "a held lock renews itself, and learns that its lease was taken away") {
  const caf::scoped_actor self{system};
  const auto held = got(lock_client{system, first}.acquire({.key = "door", .lease = 1s})).value();
  held.notify(self);
  const auto before = got(first.query(doors::describe{"door"})).value();
  // On an overloaded host, the lease may end in place of its renewal.
  await(doors::describe{"door"},
        [&](const lock_state& is) { return is != before || is.permits == 0; });
  REQUIRE(got(first.submit(doors::release{"door", held.holder()})));
  REQUIRE_FALSE(got(held.ended())); // otherwise no message would arrive
  self->receive([&](const lock_lost& lost) { CHECK(lost.token == held.token()); });
  CHECK_FALSE(held.is_held());
  CHECK(got(held.release()));
}

TEST_CASE_FIXTURE(hall, "a holder and a waiter continue through a change of the leader") {
  const auto others = add_voters();
  const auto held = got(lock_client{system, others[0]}.acquire(door)).value();
  auto next = lock_client{system, others[1]}.acquire(door);
  await_waiters(1);
  first.stop();
  CHECK(got(held.release()));
  CHECK(got(std::move(next)).value().token() > held.token());
}

TEST_CASE_FIXTURE(hall, "a waiter gets its lock at a node that keeps no history") {
  const auto forgetful = add_node({.name = "b", .watch_bytes = 0});
  const auto held = got(lock_client{system, first}.acquire(door)).value();
  auto next = lock_client{system, forgetful}.acquire(door);
  await_waiters(1);
  held.release();
  CHECK(got(std::move(next)));
}

TEST_CASE_FIXTURE(hall, "the end of a node ends its waits and its releases") {
  const lock_client client{system, first};
  const auto held = got(client.acquire(door)).value();
  auto next = client.acquire(door);
  await_waiters(1);
  first.stop().wait();
  CHECK(got(std::move(next)).error().code == errc::stopped);
  CHECK_FALSE(got(held.release()));
  CHECK(got(client.acquire(door)).error().code == errc::stopped);
}

test_support::detached_task pass_through(lock_client<> client, std::promise<bool>& done) {
  const auto held = co_await client.async_acquire({}, door);
  const auto released = co_await held.value().async_release({});
  const auto ended = co_await held.value().async_ended({});
  done.set_value(released && ended);
}

TEST_CASE_FIXTURE(hall, "a coroutine acquires and releases a lock") {
  std::promise<bool> done;
  pass_through({system, first}, done);
  CHECK(got(done.get_future()));
}

TEST_CASE_FIXTURE(hall, "an actor requests a lock, and its wait ends with it") {
  const auto gate = lock_client{system, first}.spawn_actor();
  const caf::scoped_actor self{system};
  held_lock held;
  errc refused = errc::none;
  for (const auto& request : {door, lock_request<>{.key = "door", .wait = 0s}})
    ask(self, gate, patience, request)
        .receive([&](const held_lock& given) { held = given; },
                 [&](const caf::error& why) { refused = as_failure(why).code; });
  CHECK(held.is_held());
  CHECK(refused == errc::timed_out);

  const auto impatient = system.spawn([gate](caf::event_based_actor* in) {
    ask(in, gate, caf::infinite, door).then([](const held_lock&) {});
  });
  await_waiters(1);
  kill(impatient);
  await_waiters(0);
}

} // namespace lock_client_test
