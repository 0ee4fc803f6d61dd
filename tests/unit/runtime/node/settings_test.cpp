// SPDX-License-Identifier: BSL-1.0
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>

namespace settings_test {

using namespace understudy;
using namespace test_support;

TEST_CASE_FIXTURE(node_fixture, "each node reads a change of the settings from its index on") {
  grow_to(4, 3);
  auto rules = nodes.back().settings().value();
  rules.sessions_max = 42;
  const auto index = nodes.back().change_settings(rules).get().value();
  for (const auto& n : nodes) {
    wait(n, [&](const node_status& s) { return s.commit >= index; });
    CHECK(n.settings().value() == rules);
  }
}

TEST_CASE_FIXTURE(node_fixture, "a listener passes on the leader's zone and a protocol version") {
  grow_to(2, 1);
  REQUIRE(nodes[1].prefer_leader_zone("west").get());
  wait(nodes[0], [](const node_status& s) { return s.leader_zone == "west"; });
  CHECK(nodes[1].use_protocol_version(protocol_newest).get());
  CHECK(nodes[1].use_protocol_version(protocol_newest + 1).get().error().code
        == errc::version_unsupported);
}

TEST_CASE_FIXTURE(node_fixture, "a node outside a cluster has no settings to read") {
  REQUIRE(is_over(found().stop()));
  const auto rules = join("b").settings();
  REQUIRE_FALSE(rules);
  CHECK(rules.error().code == errc::no_leader);
}

} // namespace settings_test
