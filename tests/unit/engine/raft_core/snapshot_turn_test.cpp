// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/engine/raft_core/snapshot_turn.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/group.hpp"

#include <cstdint>
#include <set>
#include <vector>

namespace snapshot_turn_test {

using namespace support;

namespace {

using numbers = std::vector<std::uint64_t>;

core_inputs inputs_of(std::size_t turn_bytes, bool freezes) {
  core_inputs inputs{{.snapshot_turn_bytes = turn_bytes, .snapshot_turn_limit = 5s}};
  inputs.machine_freezes = freezes;
  return inputs;
}

/// Three voters with a snapshot of 5 bytes each. Node 1 leads.
struct voters : group {
  explicit voters(std::size_t turn_bytes = 5, bool freezes = false)
      : group{made_of({1, 2, 3}, {1, 2, 3}), inputs_of(turn_bytes, freezes)} {
    elect(1);
    propose(1, "state");
    pass_time(1s);
    order_all();
    propose(1, "!");
    pass_time(1s);
    forget_told();
  }

  void order_all() {
    for (const auto id : {1u, 2u, 3u})
      tell(id, order_snapshot{{1}});
  }

  /// Orders snapshots that last until `finish_machine`.
  void order_slow_snapshots() {
    for (const auto id : {1u, 2u, 3u})
      stall_machine(id);
    order_all();
  }

  /// Returns the nodes that have begun a snapshot within `length`.
  numbers begin_within(interval length) {
    pass_time(length);
    numbers all;
    for (const auto id : {1u, 2u, 3u})
      if (!told<take_snapshot>(id).empty())
        all.push_back(id);
    forget_told();
    return all;
  }
};

} // namespace

TEST_CASE("voters write large snapshots one after the other, and the leader hands over first") {
  voters g;
  g.order_slow_snapshots();
  std::set<std::uint64_t> written;
  for (int turn = 0; turn < 3; ++turn) {
    const auto writers = g.begin_within(2s);
    REQUIRE(writers.size() == 1);
    CHECK(g.leader() != 0);
    CHECK(g.leader() != writers[0]);
    CHECK((g.leader() == 1) == (turn < 2));
    written.insert(writers[0]);
    g.finish_machine(writers[0]);
  }
  CHECK(written.size() == 3);
  CHECK(g[1].vote().term == term_number{3}); // one election, and one transfer
}

TEST_CASE("a voter that exceeds its turn delays the others only for the time limit") {
  voters g;
  g.order_slow_snapshots();
  CHECK(g.begin_within(4s).size() == 1);
  CHECK(g.begin_within(2s).size() == 1);
  CHECK(g.leader() == 1);
}

TEST_CASE("small snapshots and frozen states need no turn, and cause no change of leader") {
  for (const bool freezes : {false, true}) {
    voters g{freezes ? 5u : 6u, freezes};
    g.order_slow_snapshots();
    CHECK(g.begin_within(1ms) == numbers{1, 2, 3});
    g.pass_time(2s);
    CHECK(g.leader() == 1);
  }
}

TEST_CASE("the leadership is never handed to a voter that writes a snapshot") {
  voters g;
  g.stall_machine(2);
  g.tell(2, order_snapshot{{1}});
  REQUIRE(g.begin_within(1s) == numbers{2});
  SUBCASE("on request") {
    g.tell(1, transfer_leadership{{2}});
    g.propose(1, "?");
    g.pass_time(10ms);
    CHECK(g.leader() == 1);
    CHECK(g.applied(1) == "state!?"); // no transfer has held it back
  }
  SUBCASE("by a leader that does not know of it yet") {
    g.receive(2, 1, timeout_now{g[1].vote().term});
    g.pass_time(10ms);
    CHECK(g.leader() == 1);
  }
  SUBCASE("as the best successor") {
    g.tell(1, transfer_leadership{});
    g.pass_time(10ms);
    CHECK(g.leader() == 3);
  }
}

TEST_CASE("a voter whose leader does not reply to requests for a turn writes without one") {
  voters g;
  g.hold<turn_request>(2, 1);
  g.tell(2, order_snapshot{{1}});
  CHECK(g.begin_within(1s).empty());
  CHECK(g.begin_within(1s) == numbers{2});
}

TEST_CASE("a leader without a possible successor writes its snapshot itself") {
  voters g;
  for (const auto id : {2u, 3u})
    g.tell(id, machine_failed{.index = {9}});
  g.tell(1, order_snapshot{{1}});
  CHECK(g.begin_within(1s) == numbers{1});
  CHECK(g.leader() == 1);
}

TEST_CASE("a leader does not make way for voters that are leaving, which would hand back") {
  voters g;
  for (const auto id : {2u, 3u})
    g.tell(1, change_roster{mark_member{{id}, standing::leaving}});
  g.tell(1, order_snapshot{{1}});
  CHECK(g.begin_within(1s) == numbers{1});
  CHECK(g.leader() == 1);
}

TEST_CASE("a listener gets no seat while it loads its snapshot") {
  group g{made_of({1, 2, 3}, {1}), {{.retain_entries = 0}}};
  g.elect(1);
  g.propose(1, "state");
  g.tell(1, order_snapshot{{1}});
  g.stall_machine(3);
  g.catch_up(1, {2, 3});
  g.pass_time(200ms);
  REQUIRE(g[3].commit() == g[1].commit());
  CHECK_FALSE(g.change_voters(1, {1, 2, 3}).index);
  g.finish_machine(3);
  g.pass_time(200ms);
  CHECK(g.change_voters(1, {1, 2, 3}).index);
}

TEST_CASE("a leader does not hand over for a snapshot while a time limit runs for a member") {
  voters g;
  g.tell(1, track_members{.times_a_member = true});
  g.order_all();
  CHECK(g.begin_within(5s) == numbers{2, 3});
  CHECK(g.leader() == 1);
  g.tell(1, track_members{});
  CHECK(g.begin_within(2s) == numbers{1});
  CHECK(g.leader() != 1);
}

} // namespace snapshot_turn_test
