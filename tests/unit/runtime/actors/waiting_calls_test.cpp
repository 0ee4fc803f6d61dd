// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "support/nodes.hpp"

#include <chrono>
#include <cstddef>
#include <future>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace waiting_calls_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::inventory;

namespace {

struct fixture : test_support::node_fixture {
  /// Starts a node with space for 16 commands, which needs its seed to serve if it has one.
  void start(std::size_t waiting_max, std::vector<contact> seeds = {}) {
    auto o = options("a");
    o.found = seeds.empty();
    o.seeds = std::move(seeds);
    o.forwarder.calls.calls_max = 17;
    o.forwarder.calls.waiting_max = waiting_max;
    o.forwarder.calls.deadline_default = test_support::patience;
    add(std::move(o));
  }

  /// Sends `count` commands at once. The future has the number of results of each code.
  std::future<std::map<errc, int>> burst(int count) {
    const auto done = std::make_shared<std::promise<std::map<errc, int>>>();
    auto results = done->get_future();
    system.spawn([done, count, to = nodes[0].actor()](caf::event_based_actor* self) {
      const auto seen = std::make_shared<std::pair<int, std::map<errc, int>>>();
      const auto note = [done, count, seen](errc code) {
        ++seen->second[code];
        if (++seen->first == count)
          done->set_value(seen->second);
      };
      for (int i = 1; i <= count; ++i)
        ask(self, to, caf::infinite, inventory::restock{"apple", 1})
            .then([note, i](int stock) { note(stock == i ? errc::none : errc::sequence_reused); },
                  [note](const caf::error& why) { note(as_failure(why).code); });
    });
    return results;
  }
};

const contact nobody{{1}, "local:0"};

} // namespace

TEST_CASE_FIXTURE(fixture, "an actor's commands wait for space, and keep their order") {
  start(1'000);
  CHECK(burst(1'000).get() == std::map<errc, int>{{errc::none, 1'000}});
}

TEST_CASE_FIXTURE(fixture, "commands beyond waiting_max are refused, and a stop ends the others") {
  start(10, {nobody});
  auto results = burst(30);
  wait(nodes[0],
       [](const node_status& s) { return s.measures.calls.refused.of(errc::overloaded) == 4; });
  nodes[0].stop();
  CHECK(results.get() == std::map<errc, int>{{errc::overloaded, 4}, {errc::stopped, 26}});
}

TEST_CASE_FIXTURE(fixture, "the futures and the messages of one sender keep their order") {
  start(1'000);
  int applied = 0;
  for (int round = 0, sent = 0; round < 20; ++round) {
    std::vector<std::pair<int, std::future<expected<int>>>> futures;
    for (int i = 0; i < 10; ++i) {
      for (int messages = i == 0 ? 100 : 1; messages > 0; --messages, ++sent)
        post_from_outside(forget_type(nodes[0].actor()), inventory::restock{"apple", 1});
      futures.emplace_back(sent, nodes[0].submit(inventory::restock{"apple", 0}));
    }
    for (auto& [before, future] : futures) {
      const auto stock = future.get();
      CHECK((stock ? *stock == before : stock.error().code == errc::overloaded));
      applied += stock ? 1 : 0;
    }
  }
  CHECK(applied > 0);
}

TEST_CASE_FIXTURE(fixture, "a future behind waiting requests ends at its own deadline") {
  start(100, {nobody});
  for (int i = 0; i < 30; ++i)
    post_from_outside(forget_type(nodes[0].actor()), inventory::restock{"apple", 1});
  CHECK(test_support::code(nodes[0].submit(inventory::restock{"apple", 1}, 10ms))
        == errc::overloaded);
  CHECK(nodes[0].status().measures.calls.refused.of(errc::no_leader) == 0); // the others still wait
}

} // namespace waiting_calls_test
