// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/key_value.hpp>
#include <node/store/lease_table.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace lease_table_test {

using namespace understudy;
using namespace std::chrono_literals;
using kv = node_program::key_value;
using result = node_program::verdict;

TEST_CASE("a touch restarts a ttl, other writes keep it, and put and erase remove it") {
  kv table;
  table.apply(kv::put_for{"a", "1", 30s}, {.stamp = {1s}});
  table.apply(kv::add{"a", 1});
  table.apply(kv::compare_and_set{"a", "2", "3"});
  CHECK(table.due() == log_time{31s});
  table.apply(kv::touch{"a"}, {.stamp = {20s}});
  CHECK(table.due() == log_time{50s});
  SUBCASE("put") {
    table.apply(kv::put{"a", "4"});
  }
  SUBCASE("erase") {
    table.apply(kv::erase{"a"});
  }
  SUBCASE("clear") {
    table.apply(kv::clear{""});
  }
  CHECK_FALSE(table.due());
}

TEST_CASE("a write that does not fit sets no deadline") {
  kv table;
  table.apply(kv::limit{0, 0});
  CHECK(table.apply(kv::put_for{"a", "1", 30s}, {}).what == result::too_many_keys);
  CHECK_FALSE(table.due());
}

TEST_CASE("a command with a ttl of zero or of a century does not enter the log") {
  CHECK(kv::check(kv::put_for{"a", "", 0s}));
  CHECK(kv::check(kv::put_for{"a", "", std::chrono::years{100}}));
  CHECK(kv::check(kv::touch{"a", interval::max()}));
  CHECK(kv::check(kv::lock{"a", "", -1s}));
}

TEST_CASE("only its holder changes a lock, and keeps its token") {
  kv table;
  table.apply(kv::lock{"job", "1"}, {.index = {5}, .session = {1}});
  CHECK(table.apply(kv::put{"job", "x"}).what == result::locked);
  CHECK(table.apply(kv::add{"job", 1}).what == result::locked);
  CHECK(table.apply(kv::touch{"job", 1s}, {.session = {2}}).what == result::locked);
  CHECK(table.apply(kv::lock{"job", "2"}, {.index = {9}, .session = {1}}).number == 5);
  CHECK(table.query(kv::get{"job"}).value == "2");
  table.apply(kv::put{"data", "x"});
  CHECK(table.apply(kv::lock{"data"}, {.session = {1}}).what == result::key_exists);
  CHECK(table.apply(kv::unlock{"data"}, {.session = {1}}).what == result::key_missing);
}

TEST_CASE("leases survive a snapshot, and each ends only its own key") {
  kv before;
  before.use_version(3);
  before.apply(kv::put_for{"late", "", 9s}, {});
  before.apply(kv::lock{"brief", "", 2s}, {.session = {1}});
  before.apply(kv::lock{"long"}, {.session = {1}});
  kv table;
  REQUIRE(wire::decode_in(3, wire::encode_in({.used = 3}, before).view(), "snapshot", table));
  CHECK(table.expire({}).key == "brief");
  table.apply(kv::lock{"brief"}, {.session = {2}});
  CHECK(table.end_session({1}, {}).keys == std::vector<std::string>{"long"});
  CHECK(table.expire({}).key == "late");
  CHECK(table.query(kv::size{}).keys == 1);
  CHECK(table.query(kv::size{}).bytes == 5);
}

} // namespace lease_table_test
