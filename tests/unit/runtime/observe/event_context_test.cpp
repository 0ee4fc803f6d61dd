// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/announcer.hpp>
#include <understudy/detail/runtime/observe/event_context.hpp>

#include <doctest/doctest.h>

#include <map>
#include <memory>
#include <vector>

namespace event_context_test {

using namespace understudy;
using kind = node_event::kind;

/// Node 2, which has the same name as node 3.
struct fixture {
  placed_configuration roster{
      {4},
      std::make_shared<const configuration>(configuration{
          .cluster = {9}, .members = {{{1}, "a"}, {{2}, "b"}, {{3}, "b"}}, .voters = {{1}}})};
  announcer core;
  event_context context{{2}, "b"};

  node_event completed(node_event e) {
    context.complete(e);
    return e;
  }

  std::map<kind, node_event> announce(const core_view& view) {
    outbox out;
    core.announce({2}, view, out);
    std::map<kind, node_event> events;
    for (const auto& notice : out.notices)
      if (const auto* e = notice.as<node_event>())
        events[e->what] = completed(*e);
    return events;
  }
};

TEST_CASE_FIXTURE(fixture, "an event of any component has the role, the leader and the members") {
  announce({.leader = {1}, .committed = roster, .newest = roster});
  const auto e = completed({.what = kind::protocol_violation, .who = {3}});
  CHECK(static_cast<bool>(e.role != role::joining));
  CHECK(e.leader == member_id{1});
  CHECK(e.leader_name == "a");
  CHECK(e.node_name == "b (2)");
  CHECK(e.who_name == "b (3)");
  CHECK(e.members == std::vector<event_member>{{{1}, "a", true}, {{2}, "b"}, {{3}, "b"}});
}

TEST_CASE_FIXTURE(fixture, "a leader without a vote shows in the fields and in the detail") {
  const auto e = announce({.leader = {2}, .leads = true, .committed = roster, .newest = roster})
                     .at(kind::role_changed);
  CHECK(static_cast<bool>(e.role == role::leader));
  CHECK_FALSE(e.votes);
  CHECK(e.copies == 1);
  CHECK(e.detail == "leader without a vote");
}

TEST_CASE_FIXTURE(fixture, "a node with an empty log names itself and its leader") {
  CHECK(completed({.what = kind::enter_failed, .who = {2}}).who_name == "b");
  core.learn(roster);
  CHECK(announce({.leader = {1}}).at(kind::leader_changed).leader_name == "a");
  CHECK(announce({.leader = {7}}).at(kind::leader_changed).leader_name == "7");
  CHECK(announce({}).at(kind::leader_changed).leader_name.empty());
}

TEST_CASE_FIXTURE(fixture, "events have the state from `founded` until a roster is committed") {
  const std::vector<event_member> founders{{{2}, "b", true}};
  CHECK(completed({.what = kind::founded, .leader = {2}, .members = founders}).members == founders);
  CHECK(completed({.what = kind::decided}).leader == member_id{2});
  CHECK(announce({.leader = {2}}).at(kind::leader_changed).members == founders);
  CHECK(announce({.committed = roster}).at(kind::roster_changed).members.size() == 3);
}

} // namespace event_context_test
