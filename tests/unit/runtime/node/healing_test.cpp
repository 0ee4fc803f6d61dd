// SPDX-License-Identifier: BSL-1.0

#include <doctest/doctest.h>

#include "support/nodes.hpp"
#include "support/scratch.hpp"

#include <chrono>
#include <future>
#include <thread>

namespace healing_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::inventory;
using test_support::inventory_node;
using test_support::value;

namespace {

struct fixture : test_support::node_fixture {
  ~fixture() {
    for (const auto& one : nodes)
      one.stop().wait();
  }

  /// Starts a node whose state machine begins as `first`.
  inventory_node start(node_options o, const inventory& first = {}) {
    o.timing = timing::slow;
    o.found = nodes.empty();
    if (!o.found)
      o.seeds = {nodes.front()};
    nodes.push_back(spawn_node<inventory>(system, std::move(o), first).value());
    wait(nodes.back(), [](const node_status& s) { return s.ready; });
    return nodes.back();
  }

  /// Returns the apples in the data of `at`, once it has all commands.
  int apples_at(const inventory_node& at) {
    wait(at, [all = nodes[0].status().commit](const node_status& s) { return s.applied >= all; });
    return value(at.query(inventory::in_stock{"apple"}, {.consistency = consistency::local}));
  }

  test_support::scratch disk;
};

bool has_stopped(const node_status& s) {
  return s.trouble.code == errc::machine_stopped;
}

bool differs(const node_status& s) {
  return !s.divergences.empty();
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a member that differs stops after each start, until it is replaced") {
  const auto a = start(options("a"));
  auto durable = options("b");
  durable.directory = disk.make("b");
  auto b = start(durable, {.stock = {{"apple", 665}}});
  REQUIRE(b.snapshot_now().get());
  CHECK(value(a.submit(inventory::restock{"apple", 1})) == 1);
  wait(b, has_stopped);
  CHECK_FALSE(b.snapshot_now().get());
  b.stop().wait();

  durable.seeds = {a};
  b = nodes.emplace_back(spawn_node<inventory>(system, durable).value());
  wait(b, has_stopped);

  REQUIRE(b.leave().get());
  b.ended().wait();
  CHECK(apples_at(start(durable)) == 1);
  wait(a, [](const node_status& s) { return !differs(s); });
}

TEST_CASE_FIXTURE(fixture, "a node starts pinned, as a newcomer and as a member that resumes") {
  auto o = options("b");
  o.found = o.listener = true;
  CHECK_FALSE(spawn_node<inventory>(system, o));
  const auto a = start(options("a"));
  o.directory = disk.make("b");
  const auto b = start(o);
  CHECK(b.status().member(b.id())->pinned);
  REQUIRE(a.unpin(b.id()).get());
  wait(b, [](const node_status& s) { return !s.member(s.id)->pinned; });
  REQUIRE(b.snapshot_now().get());
  b.stop().wait();
  wait(start(o), [](const node_status& s) { return s.member(s.id)->pinned; });
}

TEST_CASE_FIXTURE(fixture, "calls end while the application blocks all of CAF's threads") {
  std::promise<void> release; // its end releases the actors
  const auto released = release.get_future().share();
  for (auto left = 4 * std::max(4U, std::thread::hardware_concurrency()); left > 0; --left)
    system.spawn([released] { released.wait(); });
  const auto a = start(options("a"));
  const auto b = start(options("b"));
  const auto outside = spawn_client<inventory>(system, {a}).value();
  auto changes = a.watch(log_index{1});
  CHECK(value(b.submit(inventory::restock{"apple", 1})) == 1);
  CHECK(value(outside.submit(inventory::restock{"apple", 1})) == 2);
  CHECK(changes.next(10ms).get());
  CHECK(b.leave().get());
}

} // namespace healing_test
