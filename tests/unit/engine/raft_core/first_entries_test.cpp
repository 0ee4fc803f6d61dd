// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/engine/raft_core/first_entries.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

namespace first_entries_test {

using namespace understudy;
using support::with_writer;

namespace {

configuration_ptr of_three(std::uint64_t cluster = 42) {
  auto made = std::make_shared<configuration>();
  made->cluster = {cluster};
  for (std::uint64_t id = 1; id <= 3; ++id) {
    made->members.push_back({.id = {id}, .entered = {id}});
    made->voters.push_back({id});
  }
  return made;
}

bool candidate_after(core_state& state, const found_together& step) {
  outbox out;
  state.next.reset();
  take_step(step, state, out);
  return state.next && std::holds_alternative<become_candidate>(*state.next);
}

} // namespace

TEST_CASE("a founder stores the configuration of its vote, and campaigns when all have it") {
  core_state state{{1}, {}, 1};
  CHECK_FALSE(candidate_after(state, {.vote = {{4}, {1}}}));
  CHECK(state.vote() == ballot{{4}, {1}});
  CHECK_FALSE(candidate_after(state, {.vote = {{4}, {1}}, .first = of_three()}));
  CHECK(state.log.last() == log_position{{3}, {4}});
  CHECK(state.newest().index == log_index{1});
  CHECK_FALSE(state.may_campaign());
  CHECK(candidate_after(state, {.vote = {{4}, {1}}, .all_stored = true}));
  CHECK(state.may_campaign());
}

TEST_CASE("the other founders may campaign as well, and leave the first turn to the first member") {
  core_state state{{2}, {}, 1};
  CHECK_FALSE(candidate_after(state, {.vote = {{4}, {1}}}));
  CHECK_FALSE(candidate_after(state, {.vote = {{4}, {1}}, .first = of_three()}));
  CHECK_FALSE(candidate_after(state, {.vote = {{4}, {1}}, .all_stored = true}));
  CHECK(state.may_campaign());
}

TEST_CASE("one vote in a term: the configuration of another founder is not stored (B1)") {
  core_state state{{2}, {}, 1};
  static_cast<void>(candidate_after(state, {.vote = {{4}, {1}}}));
  static_cast<void>(candidate_after(state, {.vote = {{4}, {3}}, .first = of_three()}));
  static_cast<void>(candidate_after(state, {.vote = {{3}, {3}}, .first = of_three()}));
  CHECK(state.vote() == ballot{{4}, {1}});
  CHECK_FALSE(state.newest().content);
}

TEST_CASE("a founder of a newer term replaces the configuration, and all must store it again") {
  core_state state{{2}, {}, 1};
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}}));
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}, .first = of_three()}));
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}, .all_stored = true}));
  REQUIRE(state.may_campaign());
  static_cast<void>(candidate_after(state, {.vote = {{2}, {3}}}));
  CHECK_FALSE(state.may_campaign());
  const auto next = of_three();
  static_cast<void>(candidate_after(state, {.vote = {{2}, {3}}, .first = next}));
  CHECK(state.newest().content == next);
  CHECK(state.log.last() == log_position{{3}, {2}});
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}, .all_stored = true}));
  CHECK_FALSE(state.may_campaign());
}

TEST_CASE("once a leader has written to the log, no founder has a vote in it") {
  core_state state{{2}, {}, 1};
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}}));
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}, .first = of_three()}));
  CHECK(view_founding(state).possible);
  state.append({.index = {4}, .term = {2}, .what = share(no_op{})});
  CHECK_FALSE(view_founding(state).possible);
  static_cast<void>(candidate_after(state, {.vote = {{9}, {3}}}));
  CHECK(state.term() == term_number{2});
  CHECK(state.may_campaign());
}

TEST_CASE("stored entries are reported once they are durable") {
  core_state state{{2}, with_writer(), 1};
  CHECK(view_founding(state).stored);
  static_cast<void>(candidate_after(state, {.vote = {{1}, {1}}}));
  CHECK_FALSE(view_founding(state).stored);
  outbox out;
  state.durable.flush({}, out);
  CHECK_FALSE(view_founding(state).stored);
  state.durable.confirmed({.write = {1}, .ballots = {1}}, {}, out);
  CHECK(view_founding(state).stored);
  CHECK(view_founding(state).voted == member_id{1});
}

TEST_CASE("a founder that crashed while it stored the first entries continues the founding") {
  for (const auto kept : {1U, 2U, 3U}) {
    recovered_state found{.vote = {{4}, {1}}, .entries = detail::first_entries(of_three(), {4})};
    found.entries.resize(kept);
    const raft_core core{{2}, with_writer(), 1, found};
    CHECK(core.log().last() == log_position{{3}, {4}});
    CHECK(core.state().can_found());
    CHECK_FALSE(core.state().may_campaign());
  }
}

TEST_CASE("the event `founded` shows a single founder as the leader and the only member") {
  raft_core core{{1}, {}, 1};
  found_cluster found{{.cluster = {42}, .members = {{{1}, "a"}}, .voters = {{1}}}};
  outbox out;
  core.on(found, {}, out);
  const auto& e = out.notices.back().get<node_event>();
  CHECK(static_cast<bool>(e.role == role::leader));
  CHECK(e.leader == member_id{1});
  CHECK(e.leader_name == "a");
  CHECK(e.members == std::vector<event_member>{{{1}, "a", true}});
}

TEST_CASE("the event `founded` of a common founding lists all founders, and no leader") {
  core_state state{{1}, {}, 1};
  outbox out;
  take_step({.vote = {{4}, {1}}, .first = of_three(), .all_stored = true}, state, out);
  const auto& e = out.notices.back().get<node_event>();
  CHECK(static_cast<bool>(e.role == role::follower));
  CHECK(e.leader == member_id{});
  CHECK(e.members.size() == 3);
}

} // namespace first_entries_test
