// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/protocol_raise.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <variant>

namespace protocol_raise_test {

using namespace understudy;
using namespace std::chrono_literals;
using doctest::Contains;

namespace {

/// Three members with the data of the protocol before the oldest one. Member 1 leads.
struct old_data : membership_test::drill {
  old_data() : drill{3} {
    auto old = content();
    old.protocol_version = protocol_oldest - 1;
    put(old);
    lead(1);
  }

  [[nodiscard]] const order_request* last_request() const {
    const auto found = std::ranges::find_last_if(
        sent, [](const letter& one) { return one.what.is<order_request>(); });
    return found.empty() ? nullptr : found.front().what.as<order_request>();
  }
};

} // namespace

TEST_CASE_FIXTURE(old_data, "the raise is the first change of old data, after a wait for others") {
  const auto presences = count_sent<presence>(2);
  const auto before = log().newest().index;
  run(1900ms);
  CHECK(log().newest().index == before);
  CHECK(count_sent<presence>(2) == presences);
  run(200ms);
  CHECK(content().protocol_version == protocol_oldest);
  run(2s);
  CHECK(count_sent<presence>(2) > presences);
}

TEST_CASE_FIXTURE(old_data, "a leader stops instead of raising old data beside an older member") {
  const auto hear_older_member = [&] {
    for (int i = 0; i < 4; ++i) {
      tell(2, 1, presence{});
      run(1s);
    }
  };
  CHECK_THROWS_WITH_AS(hear_older_member(), Contains{"nodectl finish-update"}, invariant_broken);
  CHECK(content().awaits_raise());
}

TEST_CASE_FIXTURE(old_data, "a deposed leader takes no report on links for an older member") {
  auto view = log().view_of({1});
  view.fresh_until = now();
  const signs_of_life signs;
  ticket_sequence tickets;
  journal notes;
  outbox out;
  detail::protocol_raise raise{std::make_shared<const monitor_inputs>(founder(1, 5))};
  const auto hear = [&](interval after) {
    raise.on_presence({2}, {{1}, view, signs, now() + after, tickets, notes, out});
  };
  for (auto after = 0s; after < 5s; ++after)
    CHECK_NOTHROW(hear(after));
  view.fresh_until = now() + 6s; // a quorum confirms that it still leads
  CHECK_THROWS_AS(hear(5s), invariant_broken);
}

TEST_CASE_FIXTURE(old_data, "the presence of a member that stops only delays the raise") {
  run(1s);
  tell(2, 1, presence{});
  run(1500ms);
  CHECK(content().awaits_raise());
  run(1s);
  CHECK_FALSE(content().awaits_raise());
}

TEST_CASE_FIXTURE(old_data, "a follower stops if its leader keeps the version of the old data") {
  loses = [](const letter& one) { return one.what.is<order_request>(); };
  stop(3);
  run(1500ms);
  REQUIRE(last_request());
  const auto asked = *last_request();
  CHECK(std::get<use_protocol_version>(asked.what).version == protocol_oldest - 1);
  CHECK_THROWS_WITH_AS(tell(1, 2, order_reply{asked.id, log().newest().index}),
                       Contains{"nodectl finish-update"}, invariant_broken);
}

TEST_CASE_FIXTURE(old_data, "a newcomer that an older leader admits to old data leaves at once") {
  loses = [](const letter&) { return true; };
  const auto newcomer = options(4, {1});
  start(newcomer);
  auto admitted = content();
  admitted.members.push_back(newcomer.self);
  const placed_configuration roster{{99}, std::make_shared<const configuration>(admitted)};
  tell(1, 4, enter_reply{.roster = roster, .leader = {1}});
  CHECK(state(4) == membership::failed);
  CHECK(obstacle(4) == detail::older_member_runs(admitted, {1}));
  CHECK(node(4).entered.empty());
  REQUIRE(last_request());
  CHECK(std::get<mark_member>(last_request()->what).who == newcomer.self.id);
}

} // namespace protocol_raise_test
