// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace counters_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

using numbers = counters<>;
using fixture = structure_support::stepped<numbers>;

static_assert(freezable<numbers> && has_deadlines<numbers>);

} // namespace

TEST_CASE_FIXTURE(fixture, "a sum beyond a bound or beyond 64 bits changes nothing") {
  CHECK(apply(numbers::add{.key = "a", .by = 3, .most = 3}) == counted{true, 3});
  CHECK(apply(numbers::add{.key = "a", .most = 3}) == counted{false, 3});
  CHECK_FALSE(machine.would_be_done({.key = "a", .by = -4, .least = 0}, now));
  CHECK(machine.would_be_done({.key = "a", .by = -3, .least = 0}, now));
  CHECK(apply(numbers::add{"a", INT64_MAX}) == counted{false, 3});
  CHECK(apply(numbers::set{"a", INT64_MIN}) == 3);
  CHECK(apply(numbers::add{"a", -1}) == counted{false, INT64_MIN});
  CHECK(machine.value_of("a") == INT64_MIN);
}

TEST_CASE("in version 3, the ids jump once after each restore, and survive a snapshot") {
  constexpr std::int64_t restored = std::int64_t{1} << 48;
  numbers machine;
  const auto take = [&](const char* key, std::int64_t index) {
    return machine.apply(numbers::take_ids{key}, {{static_cast<std::uint64_t>(index)}}).first;
  };
  machine.use_version(numbers::version_in(13));
  CHECK(take("old", 7) == 1);
  machine.use_version(numbers::version_in(12));
  CHECK(take("old", restored) == 2);
  machine.use_version(numbers::version_in(13));
  CHECK(take("old", restored) == restored + 1);

  numbers loaded;
  loaded.use_version(3);
  REQUIRE(wire::decode_into(wire::encode(machine).view(), "snapshot", loaded));
  machine = loaded;
  CHECK(take("old", restored + 100) == restored + 2);
  CHECK(take("new", restored + 200) == restored + 1);
  machine.forget_lost_history({});
  CHECK(take("old", 2 * restored) == 2 * restored + 1);
}

TEST_CASE_FIXTURE(fixture, "list_all returns more counters than a page has") {
  for (std::uint32_t i = 0; i <= page_keys_max; ++i)
    apply(numbers::add{std::to_string(i), 7});
  const auto all = machine.query(numbers::list_all{}, {now.index, now.stamp});
  CHECK(all.items.size() == page_keys_max + 1);
  CHECK(all.items.back().second == 7);
  CHECK_FALSE(all.next);
}

TEST_CASE_FIXTURE(fixture, "a counter that returns to 0 takes no space, unless it has a deadline") {
  apply(numbers::add{"a", 2});
  apply(numbers::add{"a", -2});
  CHECK(machine.usage() == key_usage{});
  apply(numbers::add{.key = "a", .ttl = 1s});
  apply(numbers::add{"a", -1});
  CHECK(machine.due() == log_time{1s});
}

TEST_CASE_FIXTURE(fixture, "a counter vanishes when it is idle, or at the end of its window") {
  const numbers::add idle{.key = "idle", .ttl = 10s};
  const numbers::add window{.key = "window", .ttl = 10s, .keep_ttl = true};
  for (int i = 1; i <= 2; ++i) {
    CHECK(apply(idle).value == i);
    CHECK(apply(window).value == i);
    pass(5s);
  }
  reload();
  CHECK(apply(window).value == 1);
  pass(5s);
  CHECK(machine.value_of("idle", now.stamp) == 0);
  CHECK(tick() == std::vector<std::string>{"idle"});
  CHECK(machine.due() == log_time{20s});
}

TEST_CASE_FIXTURE(fixture, "blocks of ids follow each other, until the sequence has none left") {
  CHECK(apply(numbers::take_ids{"a", 10}) == id_block{1, 10});
  CHECK(apply(numbers::take_ids{.key = "a", .least = 5}) == id_block{11, 11});
  CHECK(apply(numbers::take_ids{"a", 1, INT64_MAX - 1}) == id_block{INT64_MAX - 1, INT64_MAX - 1});
  CHECK(refusal_of(numbers::take_ids{"a", 2}) == "count is 2, but the sequence has 1 ids left");
  CHECK(apply(numbers::take_ids{"a"}) == id_block{INT64_MAX, INT64_MAX});
  CHECK(is_refused_for("has 0 ids left", numbers::take_ids{"a"}));
}

TEST_CASE_FIXTURE(fixture, "only erase_sequence can make a sequence repeat its ids") {
  apply(numbers::take_ids{"ids", 7});
  apply(numbers::add{"hits"});
  reload();
  CHECK(is_refused_for("is a sequence", numbers::add{"ids", -1}));
  CHECK(is_refused_for("is a sequence", numbers::set{"ids", 0}));
  CHECK(is_refused_for("is a counter", numbers::take_ids{"hits"}));
  CHECK(is_refused_for("is a counter", numbers::erase_sequence{"hits"}));
  CHECK(apply(numbers::erase_sequence{"ids"}) == 7);
  CHECK(apply(numbers::take_ids{"ids"}).first == 1);
}

TEST_CASE_FIXTURE(fixture, "counters refuse invalid commands, and new keys beyond a limit") {
  CHECK(is_refused_for("least is 1, which is above", numbers::add{.least = 1, .most = 0}));
  CHECK(is_refused_for("ttl is", numbers::add{.ttl = -1s}));
  CHECK(is_refused_for("ttl is", numbers::set{.ttl = interval::max()}));
  CHECK(is_refused_for("count is 0", numbers::take_ids{.count = 0}));
  CHECK(is_refused_for("least is", numbers::take_ids{.least = INT64_MIN}));
  apply(numbers::set_limits{{.keys_max = 1}});
  apply(numbers::add{"a"});
  CHECK(is_refused_for("keys_max is 1", numbers::take_ids{"b"}));
  CHECK(machine.why_refused(numbers::add{"b"}, now) == refusal_of(numbers::add{"b"}));
  CHECK(apply(numbers::set{"b", 0}) == 0);
  CHECK(apply(numbers::add{"a"}).value == 2);
}

} // namespace counters_test
