// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/leader_zone.hpp>

#include <doctest/doctest.h>

#include "support/zoned.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace leader_zone_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// Member 1 leads, and member 2 is the voter in the leader's zone.
struct leader {
  leader() {
    auto in = test_support::zoned("ABC");
    in.leader_zone = "b";
    view.committed = view.newest = {{3}, std::make_shared<const configuration>(std::move(in))};
    for (const auto id : {member_id{3}, member_id{2}})
      view.peers.push_back({.id = id, .caught_up = true, .in_contact = true});
  }

  /// Returns the time until the leader hands over to member 2, or an hour.
  interval time_to_hand_over() {
    const auto begin = now;
    for (; now - begin < 1h; now += 1s) {
      outbox out;
      keeper.pump({{1}, view, signs, now, tickets, notes, out}, {}, 600ms, false);
      if (std::ranges::any_of(out.notices, [](const sibling_message& one) {
            const auto* transfer = one.as<transfer_leadership>();
            return transfer && transfer->to == member_id{2};
          }))
        break;
    }
    return now - begin;
  }

  peer_progress& candidate() { return view.peers.back(); }

  core_view view{.leader = {1}, .leads = true, .term_committed = true};
  signs_of_life signs = {};
  instant now = instant{} + 1h;
  ticket_sequence tickets{};
  journal notes = {};
  leader_zone_keeper keeper = {};
};

} // namespace

TEST_CASE("Z5: each attempt doubles the wait, until the zone has kept the leadership") {
  leader x;
  for (const interval wait : {5s, 10s, 20s, 40s, 80s, 160s, 320s, 320s})
    CHECK(x.time_to_hand_over() == wait);
  x.view.leads = false;
  x.view.leader = {2};
  CHECK(x.time_to_hand_over() == 1h);
  x.view.leads = true;
  x.view.leader = {1};
  CHECK(x.time_to_hand_over() == 5s);
}

TEST_CASE("Z5: the leader keeps its role until the voter is warm") {
  for (const auto cold : {&peer_progress::loading, &peer_progress::busy, &peer_progress::unfit}) {
    leader x;
    x.candidate().*cold = true;
    CHECK(x.time_to_hand_over() == 1h);
    x.candidate().*cold = false;
    CHECK(x.time_to_hand_over() <= 5s);
  }
  leader x;
  x.candidate().caught_up = false;
  CHECK(x.time_to_hand_over() == 1h);
}

} // namespace leader_zone_test
