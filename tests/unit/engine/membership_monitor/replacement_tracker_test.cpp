// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/replacement_tracker.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <memory>

namespace replacement_tracker_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::group;
using membership_test::ids;

namespace {

plan_result change_to(std::initializer_list<std::uint64_t> voters) {
  return {plan_reason::change, ids(voters), {}};
}

/// Member 1 leads the voters 1, 2 and 3, and has asked the core to replace 2 with 4.
struct leader {
  static constexpr ticket request{7};
  static constexpr log_index mark{10};

  leader() {
    view.newest = {mark, std::make_shared<const configuration>(group(5, {1, 2, 3}, 3))};
    tracker.requested(request, {2}, change_to({1, 3, 4}), s);
  }

  void accept() { tracker.taken({.id = request, .index = mark, .replaces = true}, s); }

  core_view view;
  signs_of_life signs;
  ticket_sequence tickets;
  journal notes;
  outbox out;
  monitor_context s{{1}, view, signs, instant{1h}, tickets, notes, out};
  replacement_tracker tracker{10s};
};

} // namespace

TEST_CASE_FIXTURE(leader, "the core gets a successor only for one seat, from a leader that stays") {
  CHECK(swapped_for({2}, change_to({1, 3, 4}), s) == member_id{4});
  CHECK_FALSE(swapped_for({2}, change_to({1, 4, 5}), s)); // two seats change
  CHECK_FALSE(swapped_for({2}, change_to({1, 4}), s));    // the group shrinks
  CHECK_FALSE(swapped_for({2}, change_to({1, 2, 4}), s)); // another seat changes
  CHECK_FALSE(swapped_for({5}, change_to({1, 3, 4}), s)); // a listener is evicted
  CHECK_FALSE(swapped_for({1}, change_to({2, 3, 4}), s)); // the leader is evicted
  s.self = {4};
  CHECK_FALSE(swapped_for({2}, change_to({1, 3, 4}), s));
}

TEST_CASE_FIXTURE(leader, "a seat is delegated from the start of a replacement to its end") {
  CHECK(tracker.delegated(s).empty());
  accept();
  CHECK(tracker.delegated(s) == ids({1, 3, 4}));
  CHECK(out.wake_at == s.now + 10s);
  SUBCASE("the configuration changes") {
    view.newest.index = mark + 1;
  }
  SUBCASE("the core cancels the replacement") {
    tracker.taken({request, fail(errc::busy)}, s);
  }
  SUBCASE("the timeout expires") {
    s.now += 10s;
  }
  CHECK(tracker.delegated(s).empty());
  CHECK(notes.lines().empty());
}

TEST_CASE_FIXTURE(leader, "the monitor assigns the seat if the core only marks the voter") {
  tracker.taken({request, mark}, s);
  CHECK(tracker.delegated(s).empty());
  CHECK(notes.lines().empty());
}

TEST_CASE_FIXTURE(leader, "a replacement continues after the core refuses a second request") {
  accept();
  tracker.requested({8}, {3}, change_to({1, 2, 5}), s);
  tracker.taken({{8}, fail(errc::busy)}, s);
  CHECK(tracker.delegated(s) == ids({1, 3, 4}));
}

TEST_CASE_FIXTURE(leader, "the journal records each step of a replacement once") {
  accept();
  tracker.taken({{8}, mark + 1}, s); // another task's ticket
  CHECK(notes.lines().empty());
  for (const auto at : {mark + 1, mark + 3, mark + 3})
    tracker.taken({request, at}, s);
  REQUIRE(notes.lines().size() == 2);
  CHECK(notes.lines().front().summary == "The leader seats 4 in place of 2.");
  CHECK(notes.lines().back().text == "member 2 was evicted, and has no vote");
}

} // namespace replacement_tracker_test
