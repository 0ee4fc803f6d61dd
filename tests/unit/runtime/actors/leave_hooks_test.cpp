// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/shell/leave_hooks.hpp>

#include <doctest/doctest.h>

#include "support/nodes.hpp"

#include <chrono>
#include <future>

namespace leave_hooks_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::inventory;
using test_support::node_fixture;
using test_support::value;

TEST_CASE_FIXTURE(node_fixture, "a node serves calls until its hooks have replied") {
  grow_to(2, 1);
  const caf::scoped_actor hook{system};
  nodes[1].before_leave(caf::actor{hook}, 1h);
  auto first = nodes[1].leave();
  auto second = nodes[1].leave();
  hook->receive([&](node_leaves) {
    CHECK(value(nodes[1].submit(inventory::restock{"apple", 1})) == 1);
    CHECK(nodes[1].status().leaving == leave_step{});
  });
  CHECK(first.get().value().how == leave_outcome::left);
  CHECK(second.get().value().how == leave_outcome::left);
  CHECK(hook->mailbox().empty());
}

TEST_CASE_FIXTURE(node_fixture, "a hook that is silent or has ended does not prevent a shutdown") {
  grow_to(1, 1);
  const caf::scoped_actor silent{system};
  const auto ended = system.spawn([] {});
  silent->wait_for(ended);
  nodes[0].before_leave(ended, 1h);
  SUBCASE("its own limit") {
    nodes[0].before_leave(caf::actor{silent}, 1ms);
    CHECK(nodes[0].shut_down().get());
  }
  SUBCASE("the limit of the shutdown") {
    nodes[0].before_leave(caf::actor{silent}, 1h);
    CHECK(nodes[0].shut_down(20ms).get());
  }
  const caf::scoped_actor late{system};
  nodes[0].before_leave(caf::actor{late}, 1h);
  late->receive([](node_leaves) {});
}

} // namespace leave_hooks_test
