// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/parts.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/network.hpp>
#include <understudy/parts/call_gate.hpp>

#include <doctest/doctest.h>

#include "support/nodes.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace incarnations_test {

using namespace understudy;
using test_support::inventory;
using test_support::inventory_node;
using test_support::is_over;
using test_support::patience;
using test_support::value;

namespace {

/// The only voter, and a listener that enters again.
struct fixture : test_support::node_fixture {
  inventory_node start_listener(const std::function<void(node_options&)>& adjust = {}) {
    grow_to(1, 1);
    auto o = options("b");
    o.seeds = {nodes[0]};
    o.random_seed = 7;
    o.rejoin = true;
    if (adjust)
      adjust(o);
    auto started = spawn_node<inventory>(system, std::move(o)).value();
    wait(started, [](const node_status& s) { return s.ready; });
    return started;
  }

  /// Makes the leader evict `who`, as after a false alarm.
  void evict(const inventory_node& who) {
    post_from_outside(nodes[0].body().engine->monitor, from_sibling{peer_lost{who.id(), true}});
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "handles, actors, watchers and subscribers outlast an eviction") {
  const auto b = start_listener();
  const auto first_actor = b.actor();
  auto changes = b.watch(b.status().applied.next());
  const caf::scoped_actor subscriber{system};
  b.subscribe(caf::actor{subscriber});
  for (int round = 1; round <= 2; ++round) {
    const auto before = b.id();
    auto waiting = changes.next(patience);
    evict(b);
    wait(b, [&](const node_status& s) { return s.ready && s.id != before; });
    for (bool has_entered = false; !has_entered;)
      subscriber->receive([&](const node_event& e) {
        has_entered = e.what == node_event::kind::entered && e.who != before;
      });
    CHECK(value(b.submit(inventory::restock{"apple", 1})) == round);
    CHECK(b.id() == b.status().id);
    CHECK(waiting.get().value().size() == 1);
    const caf::scoped_actor asker{system};
    ask(asker, first_actor, patience, inventory::in_stock{"apple"})
        .receive([&](int stock) { CHECK(stock == round); },
                 [](const caf::error&) { FAIL_CHECK("the first actor does not reply"); });
  }
  CHECK(b.leave().get().value().how == leave_outcome::left);
  CHECK(is_over(b.body().over));
}

TEST_CASE_FIXTURE(fixture, "the first actor of a forwarder with a part outlasts an eviction") {
  const auto allow = [](const auto&, instant) { return expected<void>{}; };
  const call_gate<inventory, decltype(allow)> gate{allow};
  const auto b
      = start_listener([&](node_options& o) { o.parts = {in_front_of<forwarder>("gate", gate)}; });
  const auto first_actor = b.actor();
  const auto before = b.id();
  evict(b);
  wait(b, [&](const node_status& s) { return s.ready && s.id != before; });
  REQUIRE(value(b.submit(inventory::restock{"apple", 1})) == 1);
  const caf::scoped_actor asker{system};
  int replies = 0;
  for (int i = 0; i < 100; ++i) // enough for several marks of `bounded_mailbox`
    ask(asker, first_actor, patience, inventory::in_stock{"apple"})
        .receive([&](int) { ++replies; }, [](const caf::error&) {});
  CHECK(replies == 100);
}

TEST_CASE_FIXTURE(fixture, "a node that is stopped at its eviction ends") {
  const auto b = start_listener();
  const auto id = b.id();
  evict(b);
  wait(b, [&](const node_status& s) { return !s.ready || s.id != id; });
  REQUIRE(is_over(b.stop()));
  CHECK(b.status().stopped);
  CHECK(test_support::code(b.submit(inventory::restock{"apple", 1})) == errc::stopped);
}

TEST_CASE_FIXTURE(fixture, "a node that cannot start again stops with the reason") {
  const auto b = start_listener([](node_options& o) {
    o.network = [starts = std::make_shared<std::atomic<int>>(0)](
                    caf::actor_system& in, network_wish wish) -> expected<opened_network> {
      if (++*starts > 1)
        return fail(errc::invalid_option, "the port is taken");
      return open_local_network(in, std::move(wish));
    };
  });
  evict(b);
  REQUIRE(is_over(b.body().over));
  CHECK(b.status().stopped);
  CHECK(b.status().trouble.detail == "the port is taken");
}

TEST_CASE_FIXTURE(fixture, "a node logs that its last handle is gone, unless it was stopped") {
  std::vector<std::string> lines;
  const auto start = [&] {
    const auto log = [&](std::string_view line) { lines.emplace_back(line); };
    return spawn_node<inventory>(system, {.name = "a", .found = true, .log = log}).value();
  };
  start().stop();
  CHECK(lines.empty());
  static_cast<void>(start().actor());
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].starts_with("understudy: node a: stops because its last handle is gone"));
}

} // namespace incarnations_test
