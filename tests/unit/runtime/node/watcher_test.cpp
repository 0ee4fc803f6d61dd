// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/api/watcher.hpp>
#include <understudy/client.hpp>

#include <doctest/doctest.h>

#include <support/detached_task.hpp>
#include <support/nodes.hpp>

#include <chrono>
#include <future>
#include <string>
#include <vector>

namespace watcher_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support;

namespace {

/// Returns the replies of the next changes, until there are `count`.
std::vector<int> replies(watcher<inventory>& from, std::size_t count) {
  std::vector<int> all;
  while (all.size() < count) {
    const auto batch = from.next(patience).get();
    REQUIRE_MESSAGE(batch, batch.error());
    REQUIRE_FALSE(batch->empty());
    for (const auto& one : *batch)
      all.push_back(one.as<inventory::restock>()->reply);
  }
  return all;
}

detached_task await_one(watcher<inventory> from, std::promise<int> to) {
  const auto batch = co_await from.async_next({}, patience);
  to.set_value(batch.value().at(0).as<inventory::restock>()->reply);
}

const inventory::restock apple{"apple", 1};

} // namespace

TEST_CASE_FIXTURE(node_fixture, "a watcher continues at another node where it stopped") {
  grow_to(3, 3);
  const auto client = spawn_client<inventory>(system, {nodes[0], nodes[1]}).value();
  auto at_client = client.watch({});
  auto at_node = nodes[0].watch({});
  value(nodes[2].submit(apple));
  CHECK(replies(at_client, 1) == std::vector{1});
  CHECK(replies(at_node, 1) == std::vector{1});

  nodes[0].body().crash();
  value(nodes[2].submit(apple));
  value(nodes[2].submit(apple));
  CHECK(replies(at_client, 2) == std::vector{2, 3});
  CHECK(at_node.next().get().error().code == errc::stopped);
  at_node = nodes[1].watch(at_node.position());
  CHECK(replies(at_node, 2) == std::vector{2, 3});
}

TEST_CASE_FIXTURE(node_fixture, "a watcher from the future is refused until the log gets there") {
  const auto last = found().submit_with_receipt(apple).get().value().receipt.index;
  CHECK(nodes[0].watch(last + 1).next(1ms).get().value().empty());
  CHECK(nodes[0].watch({UINT64_MAX}).next(-1s).get().error().code == errc::stale);
  auto ahead = nodes[0].watch(last + 2);
  CHECK(ahead.next(1ms).get().error().code == errc::stale);
  value(nodes[0].submit(apple));
  value(nodes[0].submit(apple));
  CHECK(replies(ahead, 1) == std::vector{3});
}

TEST_CASE_FIXTURE(node_fixture, "a watcher has one open call, which ends with its node") {
  auto one = found().watch({});
  auto first = one.next(interval::max());
  CHECK(one.next().get().error().code == errc::busy);
  nodes[0].stop();
  CHECK(first.get().error().code == errc::stopped);
}

TEST_CASE_FIXTURE(node_fixture, "a coroutine awaits changes") {
  std::promise<int> reply;
  auto seen = reply.get_future();
  await_one(found().watch({}), std::move(reply));
  value(nodes[0].submit(apple));
  CHECK(seen.get() == 1);
}

TEST_CASE_FIXTURE(node_fixture, "a change that cannot be read ends the batch, and is not skipped") {
  value(found().submit(apple));
  const auto second = nodes[0].submit_with_receipt(apple).get().value().receipt.index;
  const std::shared_ptr<const node_body> body{std::make_shared<inventory_node>(nodes[0]),
                                              &nodes[0].body()};
  const auto cursor = std::make_shared<watch_cursor>(body, log_index{});
  const auto next = [&] {
    const auto done = std::make_shared<std::promise<expected<void>>>();
    auto result = done->get_future();
    const auto add = [&](const applied_command& c) {
      return c.index == second ? fail(errc::undecodable) : expected<void>{};
    };
    cursor->next(patience,
                 {add, [done](expected<void> good) { done->set_value(std::move(good)); }});
    return result.get();
  };
  CHECK(next());
  CHECK(next().error().code == errc::undecodable);
  CHECK(cursor->position() == second);
}

TEST_CASE_FIXTURE(node_fixture,
                  "ten stuck watchers of a thousand are notified, and delay no other") {
  add({.found = true, .watch_bytes = 4'000});
  std::vector<watcher<inventory>> all;
  while (all.size() < 1'000)
    all.push_back(nodes[0].watch({}));
  for (int round = 1; round <= 6; ++round) {
    std::vector<std::future<watcher<inventory>::batch>> open;
    for (std::size_t i = 10; i < all.size(); ++i)
      open.push_back(all[i].next(patience));
    value(nodes[0].submit(inventory::restock{std::string(1'000, 'x'), 1}));
    for (auto& one : open)
      REQUIRE(one.get().value().at(0).as<inventory::restock>()->reply == round);
  }
  for (std::size_t i = 0; i < 10; ++i)
    CHECK(all[i].next().get().error().code == errc::history_lost);
}

TEST_CASE_FIXTURE(node_fixture, "a client's watcher finds the node with a longer history") {
  const auto forgetful = add({.found = true, .watch_bytes = 0});
  const auto other = join("b");
  wait(other, [](const node_status& s) { return s.ready; });
  for (int i = 0; i < 3; ++i)
    value(other.submit(inventory::restock{std::string(5'000, 'x'), 1}));
  CHECK(forgetful.watch({}).next().get().error().code == errc::history_lost);
  auto roaming = spawn_client<inventory>(system, {forgetful, other}).value().watch({});
  CHECK(replies(roaming, 3) == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(node_fixture,
                  "a node's watcher can read the leader's history if its own is lost") {
  const auto leader = add({.found = true});
  const auto forgetful = add({.seeds = {leader}, .watch_bytes = 4'000});
  for (int i = 0; i < 3; ++i)
    value(leader.submit(inventory::restock{std::string(5'000, 'x'), 1}));
  wait(forgetful,
       [end = leader.status().commit](const node_status& s) { return s.applied >= end; });
  CHECK(forgetful.watch({}).next().get().error().code == errc::history_lost);
  auto helped = forgetful.watch({}, {.also_leader = true});
  CHECK(replies(helped, 3) == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(node_fixture, "a change that is larger than a reply arrives whole") {
  add({.found = true, .rules = {.command_bytes_max = 4 << 20}});
  auto open = nodes[0].watch({}).next(patience);
  const std::string name(3 << 20, 'x');
  value(nodes[0].submit(inventory::restock{name, 1}));
  CHECK(open.get().value().at(0).as<inventory::restock>()->command.sku == name);
}

TEST_CASE_FIXTURE(node_fixture, "many watchers share the size of replies, but not a raised one") {
  const auto node = found();
  for (int i = 0; i < 8; ++i)
    value(node.submit(inventory::restock{std::string(400'000, 'x'), 1}));
  std::vector<watcher<inventory>> crowd;
  while (crowd.size() < 32)
    crowd.push_back(node.watch({}));
  CHECK(crowd[0].next(patience).get().value().size() == 1);
  CHECK(node.watch({}, {.batch_bytes = 4 << 20}).next(patience).get().value().size() == 8);
}

} // namespace watcher_test
