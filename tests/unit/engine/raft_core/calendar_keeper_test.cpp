// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/calendar_keeper.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/group.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace calendar_keeper_test {

using namespace support;
using namespace std::chrono_literals;
using understudy::detail::calendar_report;

constexpr interval offset = std::chrono::years{60};
constexpr interval year = std::chrono::years{1};

/// Node 1 leads. Log time equals its monotonic clock.
struct three_clocks {
  [[nodiscard]] calendar_time shown(interval ahead) const {
    return calendar_time{now.time_since_epoch() + offset + ahead};
  }
  void hear(std::uint64_t peer, interval ahead = {}) {
    keeper.on_clock({peer}, shown(ahead), now, now);
  }
  std::optional<calendar_report> step(interval ahead = {}) {
    return keeper.step(voters, shown(ahead), founded_at, now);
  }
  [[nodiscard]] bool reports(interval least, interval most, interval own = {}) {
    const auto got = step(own).value_or(calendar_report{});
    return got.is_known && got.least == offset + least && got.most == offset + most;
  }

  instant now{1h};
  instant founded_at;
  std::vector<member_id> voters = ids({1, 2, 3});
  understudy::detail::calendar_keeper keeper{{1}, 600ms, now};
};

TEST_CASE_FIXTURE(three_clocks,
                  "a leader reports once a majority agrees, and again after a drift") {
  CHECK_FALSE(step());
  hear(2, 100ms);
  CHECK(reports(0s, 100ms));
  hear(3, 200ms);
  CHECK_FALSE(step());
  hear(2, 400ms);
  hear(3, 500ms);
  CHECK(reports(400ms, 400ms));
  CHECK(keeper.wrong_clocks(voters, founded_at).empty());
}

TEST_CASE_FIXTURE(three_clocks, "one clock that is a year off does not count, and is named") {
  for (const auto error : {year, -year})
    for (const std::uint64_t wrong : {1U, 2U}) {
      keeper = {{1}, 600ms, now};
      const auto own = wrong == 1 ? error : 0s;
      hear(2, error - own);
      CHECK_FALSE(step(own));
      hear(3);
      CHECK(reports(0s, 0s, own));
      const auto named = keeper.wrong_clocks(voters, founded_at);
      REQUIRE(named.size() == 1);
      CHECK(named[0].of.value == wrong);
      CHECK(named[0].ahead == error);
    }
}

TEST_CASE_FIXTURE(three_clocks, "without the deciding voter, the leader reports both bounds") {
  hear(2, year);
  CHECK_FALSE(step());
  now += 600ms;
  CHECK(reports(0s, year));
}

TEST_CASE_FIXTURE(three_clocks, "after a jump of its clock, the leader waits for new readings") {
  hear(2);
  REQUIRE(reports(0s, 0s));
  const auto before = std::exchange(now, now + 1ms);
  CHECK(step(1h).transform([](const auto& got) { return got.is_known; }) == false);
  keeper.on_clock({2}, shown(0s), before, now);
  keeper.on_clock({3}, shown(0s), before, now);
  CHECK_FALSE(step(1h));
  hear(2, 1h);
  CHECK(reports(1h, 1h, 1h));
}

TEST_CASE_FIXTURE(three_clocks, "a slow reply does not set the calendar back") {
  hear(2);
  REQUIRE(reports(0s, 0s));
  const auto asked = std::exchange(now, now + 3s);
  keeper.on_clock({2}, shown(-3s), asked, now);
  CHECK_FALSE(step());
}

TEST_CASE_FIXTURE(three_clocks, "a pause that log time leaves out raises the offset") {
  hear(2);
  REQUIRE(reports(0s, 0s));
  now += 5s;
  founded_at += 5s;
  CHECK(reports(5s, 5s));
}

TEST_CASE("the calendar precedes the first command after an election, and after a pause") {
  core_inputs options;
  options.read_calendar
      = [](instant now) { return calendar_time{now.time_since_epoch() + offset}; };
  options.encode_calendar = [](const calendar_report& what, std::uint32_t, std::uint32_t) {
    return std::vector{bytes{std::to_string(what.is_known ? what.least.count() : 0)}};
  };
  group all{made_of({1, 2, 3}, {1, 2, 3}), options};
  const auto is_dated = [&](std::uint64_t leader) {
    all.propose(leader, "order");
    const auto& log = all[leader].log();
    const auto* before = log.at(log.last().index.previous()).as<no_op>();
    return before
           && before->calendar.text()
                  == std::to_string(
                      (all.now.time_since_epoch() + offset - log.last_stamp().since_founding)
                          .count());
  };
  all.elect(1);
  CHECK(is_dated(1));
  all.exchange();
  all.now += 5s;
  CHECK(is_dated(1));
  all.exchange();
  all.part({1});
  all.elect(2);
  CHECK(is_dated(2));
}

} // namespace calendar_keeper_test
