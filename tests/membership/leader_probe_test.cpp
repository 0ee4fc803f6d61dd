// SPDX-License-Identifier: BSL-1.0
#include <understudy/membership/leader_probe.hpp>

#include <doctest/doctest.h>

#include <chrono>

namespace leader_probe_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("only the reply of a leader about itself is proof, for two election timeouts") {
  const auto start = instant{} + 1h;
  const core_view view{.leader = {1}};
  leader_probe probe{600ms};
  probe.heard({2}, {.leader = {1}}, view, start); // a second-hand report
  probe.heard({2}, {.leader = {2}}, view, start); // this node does not send its requests there
  probe.heard({1}, {}, view, start);              // the leader has stepped down
  CHECK(probe.is_cut_off(start));
  probe.heard({1}, {.leader = {1}}, view, start);
  CHECK_FALSE(probe.is_cut_off(start + 1'199ms));
  CHECK(probe.is_cut_off(start + 1'200ms));
}

} // namespace leader_probe_test
