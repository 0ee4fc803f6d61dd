// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/admin/give_up_vote.hpp>

#include <chrono>
#include <future>
#include <string>

namespace give_up_vote_test {

using namespace understudy;

namespace {

/// Member 1, whose status never changes. It must not get as far as an admin request.
struct frozen_node {
  node_status now = {};

  [[nodiscard]] node_status status() const { return now; }

  [[nodiscard]] expected<node_status> wait_until(auto condition, interval) const {
    return condition(now) ? expected<node_status>{now} : fail(errc::timed_out);
  }

  [[nodiscard]] std::future<expected<cluster_survey>> survey() const { return {}; }
  [[nodiscard]] std::future<expected<log_index>> pin(member_id) const { return {}; }
  [[nodiscard]] std::future<expected<log_index>> unpin(member_id) const { return {}; }
};

/// Returns a node that has just restarted. It knows the newest voters, but no committed roster.
frozen_node restarted() {
  frozen_node node;
  node.now.id = {1};
  node.now.voters = {{1}, {2}, {3}};
  return node;
}

/// Returns the reason why the node must stay; empty if it may leave.
std::string refusal_of(const frozen_node& node) {
  const auto done = node_program::give_up_vote(node, std::chrono::seconds{1});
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

} // namespace give_up_vote_test
