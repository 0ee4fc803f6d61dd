// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/machine.hpp>

#include <doctest/doctest.h>

#include <node/store/key_value.hpp>
#include <node/store/store_machine.hpp>

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace key_value_test {

using node_program::key_value;
using node_program::verdict;
using understudy::errc;

static_assert(understudy::freezable<key_value>);

namespace {

constexpr auto most = std::numeric_limits<std::int64_t>::max();
constexpr auto least = std::numeric_limits<std::int64_t>::min();

std::string value_of(const key_value& table, const std::string& key) {
  return table.query(key_value::get{key}).value.value_or("(none)");
}

template <class Command> errc checked(const Command& what) {
  const auto good
      = understudy::check_command<key_value>(understudy::encode_command<key_value>(what));
  return good ? errc::none : good.error().code;
}

} // namespace

TEST_CASE("a value is put, read, replaced and erased") {
  key_value table;
  CHECK(table.apply(key_value::put{"a", "1"}).what == verdict::created);
  CHECK(table.apply(key_value::put{"a", "22"}).what == verdict::done);
  CHECK(value_of(table, "a") == "22");
  CHECK(table.query(key_value::size{}).keys == 1);
  CHECK(table.query(key_value::size{}).bytes == 3);
  CHECK(table.apply(key_value::erase{"a"}).what == verdict::done);
  CHECK(table.apply(key_value::erase{"a"}).what == verdict::key_missing);
  CHECK(value_of(table, "a") == "(none)");
  CHECK(table.query(key_value::size{}).bytes == 0);
}

TEST_CASE("compare-and-set puts a value only where things are as expected") {
  key_value table;
  CHECK(table.apply(key_value::compare_and_set{"a", "1", "2"}).what == verdict::key_missing);
  CHECK(table.apply(key_value::compare_and_set{"a", std::nullopt, "1"}).what == verdict::created);
  CHECK(table.apply(key_value::compare_and_set{"a", std::nullopt, "2"}).what
        == verdict::key_exists);
  CHECK(table.apply(key_value::compare_and_set{"a", "0", "2"}).what == verdict::value_differs);
  CHECK(value_of(table, "a") == "1");
  CHECK(table.apply(key_value::compare_and_set{"a", "1", "2"}).what == verdict::done);
  CHECK(value_of(table, "a") == "2");
}

TEST_CASE("a counter begins at 0, and refuses what does not fit into 64 bits") {
  key_value table;
  CHECK(table.apply(key_value::add{"n", most}).number == most);
  CHECK(table.apply(key_value::add{"n", 1}).what == verdict::overflow);
  CHECK(value_of(table, "n") == std::to_string(most));
  CHECK(table.apply(key_value::add{"n", least}).number == -1);
  CHECK(table.apply(key_value::add{"n", least}).what == verdict::overflow);
  CHECK(value_of(table, "n") == "-1");
}

TEST_CASE("only a decimal integer can be added to") {
  for (const auto* text : {"", "x", "1x", " 1", "+1", "1.5", "9223372036854775808"}) {
    CAPTURE(text);
    key_value table;
    table.apply(key_value::put{"n", text});
    CHECK(table.apply(key_value::add{"n", 1}).what == verdict::not_a_number);
    CHECK(value_of(table, "n") == text);
  }
}

TEST_CASE("a full table refuses what would make it larger, and nothing else") {
  key_value table;
  table.apply(key_value::limit{2, 10});
  CHECK(table.apply(key_value::put{"a", "1"}).what == verdict::created);
  CHECK(table.apply(key_value::put{"b", "1"}).what == verdict::created);
  CHECK(table.apply(key_value::put{"c", "1"}).what == verdict::too_many_keys);
  CHECK(table.apply(key_value::add{"c", 1}).what == verdict::too_many_keys);
  CHECK(table.apply(key_value::put{"a", "1234567"}).what == verdict::done); // ten bytes in all
  CHECK(table.apply(key_value::put{"b", "12"}).what == verdict::too_many_bytes);
  CHECK(table.apply(key_value::put{"b", "2"}).what == verdict::done);
  CHECK(table.query(key_value::size{}).bytes == 10);
  table.apply(key_value::limit{1, 1});
  CHECK(table.apply(key_value::put{"a", "123456"}).what == verdict::done);
  CHECK(table.apply(key_value::erase{"a"}).what == verdict::done);
}

TEST_CASE("keys and values over their limits are refused before they enter the log") {
  const std::string key(key_value::key_bytes_max, 'k');
  const std::string value(key_value::value_bytes_max, 'v');
  CHECK(checked(key_value::put{key, value}) == errc::none);
  CHECK(checked(key_value::compare_and_set{key, value, value}) == errc::none);
  CHECK(checked(key_value::put{"", "1"}) == errc::rejected);
  CHECK(checked(key_value::put{key + 'k', "1"}) == errc::rejected);
  CHECK(checked(key_value::put{"a", value + 'v'}) == errc::rejected);
  CHECK(checked(key_value::erase{""}) == errc::rejected);
  CHECK(checked(key_value::add{"", 1}) == errc::rejected);
  CHECK(checked(key_value::compare_and_set{"a", value + 'v', ""}) == errc::rejected);
  CHECK(checked(key_value::compare_and_set{"a", std::nullopt, value + 'v'}) == errc::rejected);
}

TEST_CASE("the largest command fits into what the program has the cluster take") {
  const std::string key(key_value::key_bytes_max, 'k');
  const std::string value(key_value::value_bytes_max, 'v');
  const auto largest
      = understudy::encode_command<key_value>(key_value::compare_and_set_for{key, value, value});
  CHECK(largest.size() <= key_value::command_bytes_max);
}

TEST_CASE("a snapshot holds the whole table, its limits and its sizes") {
  key_value table;
  table.apply(key_value::limit{3, 100});
  table.apply(key_value::put{"a", std::string{"\0\xff", 2}});
  table.apply(key_value::put{"b", ""});
  auto copy = understudy::wire::decode<key_value>(understudy::wire::encode(table).view());
  REQUIRE(copy);
  CHECK(value_of(*copy, "a") == std::string{"\0\xff", 2});
  CHECK(copy->query(key_value::size{}).bytes == 4);
  CHECK(copy->query(key_value::size{}).keys_max == 3);
  CHECK(understudy::wire::encode(*copy) == understudy::wire::encode(table));
}

TEST_CASE("clearing takes what begins with the prefix, and says how much it was") {
  key_value table;
  for (const char* key : {"a", "a/", "a/1", "a/2", "b", "aa"})
    table.apply(key_value::put{key, "v"});
  CHECK(table.apply(key_value::clear{"a/"}).number == 3);
  CHECK(value_of(table, "a") == "v");
  CHECK(value_of(table, "aa") == "v");
  CHECK(table.query(key_value::size{}).keys == 3);
  CHECK(table.query(key_value::size{}).bytes == 7);
  CHECK(table.apply(key_value::clear{"c"}).number == 0);
  CHECK(table.apply(key_value::clear{}).number == 3);
  CHECK(table.query(key_value::size{}).bytes == 0);
}

TEST_CASE("a table is written for those who know the version that is used") {
  key_value table;
  table.apply(key_value::put{"a", "1"});
  const auto first = understudy::wire::encode(table);
  table.use_version(2);
  const auto second = understudy::wire::encode(table);
  CHECK(understudy::wire::decode<std::uint32_t>(first.part(0, 4).view()).value() == 1);
  CHECK(understudy::wire::decode<std::uint32_t>(second.part(0, 4).view()).value() == 2);
  const auto copy = understudy::wire::decode<key_value>(second.view());
  REQUIRE(copy);
  CHECK(understudy::wire::encode(*copy) == second);
}

TEST_CASE("a frozen table keeps the bytes of the releases, while the table changes") {
  using namespace std::chrono_literals;
  for (const std::uint32_t version : {1U, 2U, 3U}) {
    CAPTURE(version);
    key_value table;
    table.use_version(version);
    table.apply(key_value::limit{7, 900});
    table.apply(key_value::put{"b", "2"});
    table.apply(key_value::put_for{"a", "1", 5s}, {.stamp = {1s}});
    const auto frozen = table.freeze();
    table.apply(key_value::add{"b", 1});
    table.apply(key_value::touch{"a"}, {.stamp = {2s}});
    table.apply(key_value::clear{});

    understudy::wire::output_archive released;
    released(version, std::uint64_t{7}, std::uint64_t{900},
             std::map<std::string, std::string>{{"a", "1"}, {"b", "2"}});
    if (version == 3)
      released(std::vector<std::string>{"a"}, understudy::interval{5s}, understudy::log_time{1s},
               understudy::session_id{}, understudy::log_index{});
    CHECK(understudy::wire::encode_in({.used = version}, frozen) == released.take());
  }
}

TEST_CASE("a snapshot of another version of the machine is refused by name") {
  const auto strange = understudy::wire::encode(std::uint32_t{7});
  const auto read = understudy::wire::decode<key_value>(strange.view(), "snapshot");
  REQUIRE_FALSE(read);
  CHECK(read.error().code == errc::undecodable);
  CHECK(read.error().detail.find("version 7") != std::string::npos);
}

TEST_CASE("the order in which keys came does not show in the bytes") {
  key_value one;
  key_value other;
  one.apply(key_value::put{"a", "1"});
  one.apply(key_value::put{"b", "2"});
  other.apply(key_value::put{"b", "2"});
  other.apply(key_value::put{"a", "1"});
  CHECK(understudy::wire::encode(one) == understudy::wire::encode(other));
}

TEST_CASE("a node that replays the log and a node that loads a snapshot agree on every revision") {
  const auto revision = [](const key_value& of, const char* key) {
    return of.query(key_value::read{key}, {}).entry.value().revision.value;
  };
  key_value replayed;
  replayed.use_version(3);
  replayed.apply(key_value::put{"old", "1"}, {.index = {5}});
  replayed.apply(key_value::put{"new", "1"}, {.index = {6}});
  auto loaded
      = understudy::wire::decode<key_value>(understudy::wire::encode(replayed).view()).value();
  for (auto* table : {&replayed, &loaded}) {
    CHECK(table->apply(key_value::put{"late", "1"}, {.index = {7}}).number == 0);
    CHECK(revision(*table, "old") == 0);
    table->use_version(4);
    CHECK(table->apply(key_value::put{"new", "1"}, {.index = {9}}).number == 9);
    table->apply(key_value::touch{"new"}, {.index = {10}});
    CHECK(revision(*table, "old") == 1);
    CHECK(revision(*table, "late") == 1);
    CHECK(revision(*table, "new") == 9);
  }
  const auto image = understudy::wire::encode(replayed);
  CHECK(image == understudy::wire::encode(loaded));
  CHECK(revision(understudy::wire::decode<key_value>(image.view()).value(), "new") == 9);
}

TEST_CASE("the store has the name, the replies and the results of the table of version 3") {
  using namespace understudy;
  using namespace std::chrono_literals;
  const auto store = make_port<node_program::store_machine>();
  store->use_version(3);
  const auto apply = [&](const auto& command) {
    return store->apply(encode_command<key_value>(command), {.session = {2}}, nullptr).value();
  };
  CHECK(store->kind().service == "node_program::key_value");
  CHECK_FALSE(store->kind().reads_time);
  CHECK(apply(key_value::put_for{"a", "1", 1s}) == wire::encode(verdict::created, std::int64_t{0}));
  CHECK(apply(key_value::erase{"b"}) == wire::encode(verdict::key_missing, std::int64_t{0}));
  apply(key_value::lock{"job"});
  using keys = std::vector<std::string>;
  CHECK(store->expire({.stamp = {1s}}) == wire::encode(keys{"a"}));
  CHECK(store->end_sessions(std::vector{session_id{2}}, {})
        == wire::encode(std::vector<keys>{{"job"}}));
  key_value alone;
  alone.use_version(3);
  wire::output_archive image;
  store->save(image);
  CHECK(image.take() == wire::encode(alone));
}

TEST_CASE("version 4 replies to an erase without waiters as the first release does") {
  using namespace understudy;
  const auto store = make_port<node_program::store_machine>();
  store->use_version(4);
  CHECK(store->apply(encode_command<key_value>(key_value::erase{"a"}), {}, nullptr).value()
        == wire::encode(verdict::key_missing, std::int64_t{0}));
}

TEST_CASE("a page ends at its number of keys, at its size, or at the end of the range") {
  key_value table;
  for (const char* key : {"a", "b/1", "b/2", "b/\xff", "c"})
    table.apply(key_value::put{key, std::string(node_program::row_table::page_bytes / 2, 'v')});
  const auto keys = understudy::structures::with_prefix("b/");
  CHECK(table.query(key_value::list{keys, 1}, {}).next == "b/2");
  CHECK(table.query(key_value::list{keys}, {}).next == "b/\xff");
  const auto all = table.query(key_value::list{keys, 3, false}, {.index = {8}});
  CHECK(all.items.size() == 3);
  CHECK(all.items.at(2).second.value.empty());
  CHECK(all.index.value == 8);
  CHECK_FALSE(all.next);
  CHECK(table.query(key_value::list{{"c", "a"}}, {}).items.empty());
}

} // namespace key_value_test
