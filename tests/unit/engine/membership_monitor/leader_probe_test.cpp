// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/leader_probe.hpp>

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

TEST_CASE("a node keeps its relay while that replies, and drops it for a direct reply") {
  const auto start = instant{} + 1h;
  const core_view view{.leader = {1}};
  const census_reply proof{.leader = {1}};
  leader_probe probe{600ms};
  probe.heard({1}, proof, view, start);
  probe.heard_through({2}, {1}, proof, start + 449ms); // the direct reply is not overdue yet
  probe.heard_through({2}, {4}, proof, start + 450ms); // the relay has asked a former leader
  CHECK_FALSE(probe.relay());
  probe.heard_through({2}, {1}, proof, start + 500ms);
  probe.heard_through({3}, {1}, proof, start + 501ms);
  CHECK(probe.relay() == member_id{2});
  CHECK_FALSE(probe.is_cut_off(start + 1'699ms));
  probe.heard_through({3}, {1}, proof, start + 950ms);
  CHECK(probe.relay() == member_id{3});
  probe.heard({1}, proof, view, start + 1s);
  CHECK_FALSE(probe.relay());
}

} // namespace leader_probe_test
