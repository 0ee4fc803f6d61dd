// SPDX-License-Identifier: BSL-1.0
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>

#include <chrono>
#include <future>

namespace sessions_test {

using namespace understudy;
using namespace test_support;

TEST_CASE_FIXTURE(node_fixture, "a command with an id is applied once, at whichever node") {
  grow_to(2, 1);
  const inventory::restock apple{"apple", 1};
  const auto session = nodes[0].open_session().get().value().value;
  for (const auto& n : nodes)
    CHECK(n.submit_as({session, {1}}, apple).get().value().value == 1);
  CHECK(nodes[1].submit_as({session, {2}}, apple).get().value().value == 2);
  CHECK(nodes[1].submit_as({session, {3}}, inventory::restock{}).get().error().code
        == errc::rejected);
  CHECK(nodes[1].close_session(session).get());
  CHECK_FALSE(nodes[0].submit_as({session, {3}}, apple).get());
  CHECK(value(nodes[0].query(inventory::in_stock{"apple"})) == 2);
}

TEST_CASE_FIXTURE(node_fixture, "any node keeps a session, until it has ended") {
  grow_to(2, 1);
  const auto session = nodes[0].open_session().get().value().value;
  CHECK(nodes[1].keep_session(session, std::chrono::hours{1}).get());
  REQUIRE(nodes[0].close_session(session).get());
  CHECK(nodes[1].keep_session(session).get().error().code == errc::session_unknown);
}

TEST_CASE_FIXTURE(node_fixture, "an admin request can be a value, and a handle reports its end") {
  grow_to(2, 1);
  REQUIRE(nodes[1].execute(pin_member{nodes[1].id(), true}).get());
  wait(nodes[0], [](const node_status& s) { return s.members.at(1).pinned; });
  CHECK(nodes[1].ended().wait_for(std::chrono::seconds{0}) == std::future_status::timeout);
  REQUIRE(nodes[1].leave().get());
  CHECK(is_over(nodes[1].ended()));
}

} // namespace sessions_test
