// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/give_up_vote.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace give_up_vote_test {

using namespace understudy;

namespace {

/// Member 1, whose status never changes. No other member replies to its survey.
struct frozen_node {
  node_status now = {};
  expected<log_index> outcome = {}; ///< of each admin request
  std::vector<bool> pins = {};

  [[nodiscard]] node_status status() const { return now; }
  void await(auto condition, interval, auto then) const { then(condition(now)); }
  void survey(auto then) const { then(cluster_survey{now}); }

  void execute(const pin_member& what, interval, auto then) {
    pins.push_back(what.pinned);
    then(outcome);
  }
};

/// Returns a node that has just restarted. It knows the newest voters, but no committed roster.
frozen_node restarted() {
  frozen_node node;
  node.now.id = {1};
  node.now.voters = {{1}, {2}, {3}};
  return node;
}

expected<void> outcome_of(frozen_node& node) {
  std::optional<expected<void>> done;
  web::give_up_vote(node, std::chrono::seconds{1}, [&](const auto& got) { done = got; });
  REQUIRE(done);
  return *done;
}

/// Returns the reason why the node must stay; empty if it may leave.
std::string refusal_of(frozen_node& node) {
  const auto done = outcome_of(node);
  CHECK((done || done.error().code == errc::rejected));
  return done ? "" : done.error().detail;
}

} // namespace

TEST_CASE("a voter that has just restarted does not take itself for the only member") {
  auto node = restarted();
  CHECK(refusal_of(node) == "it reaches no leader that could take its vote");
  node.now.members = {{.id = {1}}}; // the roster of the founding
  CHECK(refusal_of(node) == "it reaches no leader that could take its vote");
}

TEST_CASE("a voter that reaches a leader but has not caught up must try again") {
  auto node = restarted();
  node.now.leader = {2};
  CHECK(refusal_of(node) == "it votes, but has not caught up yet; try again");
}

TEST_CASE("a restarted node stays during a change of the voters, which may need it") {
  auto node = restarted();
  node.now.voters = {{2}};
  node.now.changing = true;
  CHECK(refusal_of(node) == "it reaches no leader that could take its vote");
}

TEST_CASE("a restarted listener may leave, and so may the only member") {
  auto node = restarted();
  node.now.voters = {{2}, {3}, {4}};
  CHECK(refusal_of(node).empty());
  node.now.voters = {{1}};
  node.now.members = {{.id = {1}}};
  CHECK(refusal_of(node).empty());
}

TEST_CASE("a voter that is still needed removes its pin, or reports that it may have kept it") {
  auto node = restarted();
  node.now.leader = {2};
  node.now.members = {{.id = {1}, .name = "a"}, {.id = {2}, .name = "b"}};
  CHECK(refusal_of(node).ends_with("there is no reply from b"));
  CHECK(node.pins == std::vector{true, false});
  node.outcome = fail(errc::outcome_unknown, "late");
  CHECK(outcome_of(node).error().detail.starts_with("a does not leave, but may be pinned"));
}

} // namespace give_up_vote_test
