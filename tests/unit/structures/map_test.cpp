// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/map.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace map_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

using texts = map<std::string, std::string>;
using keys = std::vector<std::string>;

static_assert(freezable<texts> && has_deadlines<texts> && !follows_sessions<texts>);

struct fixture : structure_support::stepped<texts> {
  template <class Query> [[nodiscard]] auto ask(const Query& what) const {
    return machine.query(what, {now.index, now.stamp});
  }

  [[nodiscard]] std::string value_of(const std::string& key) const {
    return ask(texts::get{key}).value_or(texts::entry{"missing"}).value;
  }

  /// Returns the keys of each page.
  [[nodiscard]] std::vector<keys> pages_of(texts::list what) const {
    std::vector<keys> all;
    do {
      const auto page = ask(what);
      all.emplace_back();
      for (const auto& [key, entry] : page.items)
        all.back().push_back(key);
      what.keys.from = page.next;
    } while (what.keys.from);
    return all;
  }
};

/// A key with only `<`, and a value whose second release has added a field.
struct seat {
  int row = 0;
  friend bool operator<(seat a, seat b) { return a.row < b.row; }
  template <class Archive> void serialize(Archive& archive) { archive(row); }
};
struct guest {
  std::string name = {};
  std::string note = {};
  template <class Archive> void serialize(Archive& archive) { archive(name, added_in<2>(note)); }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a revision is the index of the last put, and never returns") {
  CHECK(apply(texts::put{"a", "1"}) == written{true, {0}, {1}});
  CHECK(apply(texts::put{"a", "2"}) == written{true, {1}, {2}});
  CHECK(apply(texts::erase{"a"}) == written{true, {2}, {0}});
  CHECK(apply(texts::erase{"a"}) == written{true, {0}, {0}});
  CHECK(apply(texts::put{"a", "2"}) == written{true, {0}, {5}});
  CHECK(apply(texts::put{.key = "a", .only_if = has_revision({2})}) == written{false, {5}, {5}});
  CHECK(*machine.find(std::string_view{"a"}) == "2");
  CHECK(machine.revision_of("a") == log_index{5});
}

TEST_CASE_FIXTURE(fixture, "a change whose condition fails changes nothing") {
  CHECK_FALSE(apply(texts::put{.key = "a", .value = "1", .only_if = is_present}).done);
  const auto first = apply(texts::put{.key = "a", .value = "2", .only_if = is_absent});
  CHECK_FALSE(apply(texts::put{.key = "a", .value = "3", .only_if = is_absent}).done);
  CHECK_FALSE(apply(texts::erase{"a", is_absent}).done);
  CHECK_FALSE(apply(texts::touch{"a", 1s, has_revision({99})}).done);
  CHECK(value_of("a") == "2");
  CHECK_FALSE(machine.due());
  CHECK(apply(texts::erase{"a", has_revision(first.revision)}).done);
  CHECK(machine.usage() == key_usage{});
}

TEST_CASE_FIXTURE(fixture, "a key is missing from its deadline on, also before the tick") {
  apply(texts::put{"a", "1", 10s});
  pass(10s - 1ns);
  CHECK(ask(texts::get{"a"}).value().ttl == 1ns);
  pass(1ns);
  CHECK(value_of("a") == "missing");
  CHECK(pages_of({}) == std::vector<keys>{{}});
  CHECK_FALSE(apply(texts::touch{"a", 1s}).done);
  CHECK(apply(texts::put{"a", "2", 5s, true, is_absent}).previous == log_index{});
  CHECK(tick().empty());
  CHECK(machine.due() == now.stamp + 5s);
}

TEST_CASE_FIXTURE(fixture, "put replaces a deadline or keeps it, and touch keeps the revision") {
  apply(texts::put{"a", "1", 10s});
  apply(texts::put{.key = "a", .value = "2", .ttl = 1s, .keep_ttl = true});
  CHECK(machine.due() == log_time{10s});
  CHECK(apply(texts::touch{"a", 20s}) == written{true, {2}, {2}});
  CHECK(machine.due() == log_time{20s});
  apply(texts::put{"a", "3"});
  CHECK_FALSE(machine.due());
}

TEST_CASE_FIXTURE(fixture, "keys expire by deadline and then by key, also after a snapshot") {
  apply(texts::put{"c", "", 1s});
  apply(texts::put{"b", "", 2s});
  apply(texts::put{"a", "", 2s});
  apply(texts::put{"d", "stays"});
  const auto before = machine.usage();
  reload();
  CHECK(machine.usage() == before);
  pass(2s);
  CHECK(tick() == keys{"c", "a", "b"});
  CHECK(machine.usage() == key_usage{1, 8});
}

TEST_CASE_FIXTURE(fixture, "a transaction makes all its changes or none, and reads the old data") {
  const auto from = apply(texts::put{"from", "10"}).revision;
  texts::transact move{{texts::put{"to", "10"}, texts::get{"to"}, texts::erase{"from"},
                        texts::get{"from"}, texts::require{"open", is_present}}};
  CHECK_FALSE(machine.would_be_done(move, now));
  const auto failed = apply(move);
  CHECK_FALSE(failed.done);
  CHECK(failed.failed == 4);
  CHECK(failed.found.at(1).value().revision == from);
  CHECK(pages_of({}) == std::vector<keys>{{"from"}});

  apply(texts::put{"open"});
  CHECK(machine.would_be_done(move, now));
  const auto moved = apply(move);
  CHECK(moved.done);
  CHECK_FALSE(moved.found.at(0));
  CHECK(moved.found.at(1).value().value == "10");
  CHECK(machine.revision_of("to") == moved.revision);
  CHECK(pages_of({}) == std::vector<keys>{{"open", "to"}});
}

TEST_CASE_FIXTURE(fixture, "an invalid command is refused with its field, by check and by apply") {
  CHECK(texts::check(texts::put{"a", "", -1ns})
        == "ttl is -1 ns, but must be from 0 ns to 3650 days");
  CHECK_FALSE(texts::check(texts::put{"a", "", duration_max}));
  CHECK(is_refused_for("ttl is", texts::put{"a", "", interval::max()}));
  CHECK(is_refused_for("ttl is", texts::touch{"a", duration_max + 1ns}));
  CHECK(is_refused_for("step 1: ttl", texts::transact{{texts::put{}, texts::touch{"a", -1s}}}));
  CHECK(refusal_of(texts::transact{{texts::put{"b"}, texts::put{"a"}, texts::erase{"b"}}})
        == "the steps 0 and 2 change the same key");
  texts::transact many{std::vector<texts::step>(transaction_steps_max, texts::require{})};
  CHECK_FALSE(texts::check(many));
  many.steps.emplace_back();
  CHECK(is_refused_for("has 10001 steps", many));
}

TEST_CASE_FIXTURE(fixture, "a full map refuses growth, names the limit, and can shrink") {
  apply(texts::set_limits{{.keys_max = 2, .bytes_max = 10}});
  apply(texts::put{"a", "1"});
  apply(texts::put{"b", "2"});
  const texts::put third{"c", ""};
  CHECK(refusal_of(third)
        == "the command would raise the number of keys to 3, but keys_max is 2: raise it with "
           "set_limits");
  CHECK(machine.why_refused(third, now) == refusal_of(third));
  CHECK(is_refused_for("bytes to 11, but bytes_max is 10", texts::put{"a", "1234"}));
  CHECK(is_refused_for("keys_max", texts::transact{{texts::put{"a", ""}, third}}));
  CHECK_FALSE(apply(texts::put{.key = "c", .only_if = is_present}).done);

  CHECK(apply(texts::set_limits{{0, 0}}) == key_usage{2, 8, {0, 0}});
  CHECK(apply(texts::transact{{third, texts::erase{"b"}}}).done);
  CHECK(apply(texts::put{"a", ""}).done);
}

TEST_CASE_FIXTURE(fixture, "pages cover a range once, and end at their number of keys") {
  for (const auto* key : {"a", "b/1", "b/2", "b/3", "b0", "\xff", "\xff\xff"})
    apply(texts::put{key, "value"});
  CHECK(pages_of({with_prefix("b/"), 2}) == std::vector<keys>{{"b/1", "b/2"}, {"b/3"}});
  CHECK(pages_of({with_prefix("b/"), 3}).size() == 1);
  CHECK(pages_of({with_prefix("\xff"), 0}) == std::vector<keys>{{"\xff"}, {"\xff\xff"}});
  CHECK(pages_of({with_prefix("")}).at(0).size() == 7);
  CHECK(with_prefix("a\x7f\xff").to == "a\x80");
  CHECK(pages_of({{"c", "b"}}) == std::vector<keys>{{}});
  const auto page = ask(texts::list{.keys_only = true});
  CHECK(page.items.at(0).second.value.empty());
  CHECK(page.index == now.index);
}

TEST_CASE_FIXTURE(fixture, "large values shorten a page, and a transaction reads a limited size") {
  for (const auto* key : {"a", "b", "c"})
    apply(texts::put{key, std::string(page_bytes_max / 2, 'v')});
  CHECK(pages_of({}) == std::vector<keys>{{"a", "b"}, {"c"}});
  CHECK(pages_of({.keys_only = true}).size() == 1);
  CHECK(is_refused_for("the transaction reads", texts::transact{{32, texts::get{"a"}}}));
}

TEST_CASE_FIXTURE(fixture, "list_all returns each live key of a range, beyond the size of a page") {
  for (std::uint32_t i = 0; i <= page_keys_max; ++i)
    apply(texts::put{"a/" + std::to_string(i), std::string(200, 'v')});
  apply(texts::put{"b", "brief", 1s});
  apply(texts::put{"c", "lasting"});
  const auto all = ask(texts::list_all{});
  CHECK(all.items.size() == page_keys_max + 3);
  CHECK_FALSE(all.next);
  CHECK(all.index == now.index);
  CHECK(ask(texts::list_all{with_prefix("a/")}).items.size() == page_keys_max + 1);
  const auto later = machine.query(texts::list_all{{"b"}}, {now.index, now.stamp + 1s});
  REQUIRE(later.items.size() == 1);
  CHECK(later.items[0].second.value == "lasting");
}

TEST_CASE_FIXTURE(fixture, "list_all refuses a range beyond its limit, and names the limit") {
  for (const auto* key : {"a", "b"})
    apply(texts::put{key, std::string(list_all_bytes_max / 2, 'v')});
  CHECK_THROWS_WITH_AS(static_cast<void>(ask(texts::list_all{})),
                       doctest::Contains{"but list_all_bytes_max is 7340032"}, refusal);
  CHECK(ask(texts::list_all{{"b"}}).items.size() == 1);
  CHECK(ask(texts::list_all{.keys_only = true}).items.size() == 2);
}

TEST_CASE_FIXTURE(fixture, "a frozen map keeps its content while the original changes") {
  apply(texts::put{"a", "1", 1s});
  apply(texts::touch{"a", 2s});
  const auto frozen = machine.freeze();
  const auto image = wire::encode(machine);
  apply(texts::touch{"a", 3s});
  apply(texts::put{"a", "2"});
  CHECK(wire::encode(frozen) == image);
  CHECK(frozen.due() == log_time{2s});
}

TEST_CASE("keys and values have any type, and added fields do not count towards the limits") {
  using seats = map<seat, guest>;
  seats plan;
  const seats::transact both{{seats::put{{2}, {"bo", "late"}}, seats::put{{-1}, {"ann"}, 1s}}};
  CHECK(plan.apply(both, {.index = {1}}).done);
  CHECK(plan.usage().bytes == 4 + 3 + 4 + 4);
  CHECK(plan.find({2})->note == "late");
  CHECK(plan.query(seats::list{}, {}).items.at(0).second.value.name == "ann");
  CHECK(plan.expire({}).row == -1);
}

} // namespace map_test
