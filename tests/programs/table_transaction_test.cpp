// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/key_value.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace table_transaction_test {

using namespace node_program;
using namespace std::chrono_literals;
using enum key_step::kind;

namespace {

struct fixture {
  key_value table;

  fixture() {
    table.use_version(4);
    table.apply(key_value::put{"a", "1"}, {.index = {2}});
    table.apply(key_value::lock{"job"}, {.index = {3}, .session = {1}});
  }

  transacted run(const std::vector<key_step>& steps) {
    return table.apply(key_value::transact{.then = steps}, {.index = {9}});
  }

  /// Checks that the steps fail, and that they leave no trace.
  verdict failure_of(const std::vector<key_step>& steps) {
    const auto before = understudy::wire::encode_in({}, table);
    const auto reply = run(steps);
    CHECK(understudy::wire::encode_in({}, table) == before);
    CHECK(reply.results.empty());
    CHECK(reply.moves.handed.empty());
    return reply.what;
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a step that fails undoes the earlier steps") {
  table.apply(key_value::enter_line{.key = "job", .wait = 1s}, {.index = {4}, .session = {2}});
  CHECK(failure_of({{put, "b", "1", 5s}, {put, "job"}}) == verdict::locked);
  CHECK(failure_of({{erase, "job"}, {add, "a", {}, {}, INT64_MAX}}) == verdict::overflow);
  CHECK(run({{erase, "job"}}).moves.handed.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "the limits of the table judge a transaction as a whole") {
  table.apply(key_value::limit{3, 9});
  CHECK(failure_of({{put, "b"}, {put, "c"}}) == verdict::too_many_keys);
  CHECK(failure_of({{put, "b", "12"}, {put, "a", "123"}}) == verdict::too_many_bytes);
  CHECK(run({{put, "b"}, {put, "c"}, {erase, "a"}}).what == verdict::done);
  CHECK(table.query(key_value::size{}).keys_max == 3);
  CHECK(table.query(key_value::size{}).bytes == 5);
}

TEST_CASE_FIXTURE(fixture, "a reply stays within the size that its command promises") {
  std::vector<key_step> steps;
  for (std::size_t i = 0; i < key_value::parts_max - 1; ++i) {
    const auto key = std::string(key_value::key_bytes_max - 3, 'k') + std::to_string(i);
    table.apply(key_value::lock{key}, {.index = {4}, .session = {1}});
    table.apply(
        key_value::enter_line{key, std::string(key_value::waiter_value_bytes_max, 'v'), {}, 1s},
        {.index = {5}, .session = {2}});
    steps.push_back({erase, key});
  }
  table.apply(key_value::put_for{"a", std::string(key_value::read_bytes_max, 'v'), 1s}, {});
  CHECK(failure_of({{put, "b", "1"}, {get, "b"}, {get, "a"}}) == verdict::reads_too_large);
  steps.push_back({get, "a"});
  for (const auto& each : {steps, std::vector<key_step>(key_value::parts_max, {describe, "a"})}) {
    const auto reply = run(each);
    CHECK(reply.what == verdict::done);
    CHECK(understudy::wire::encode(reply).size() <= key_value::reply_bytes_max({.then = each}));
  }
}

TEST_CASE_FIXTURE(fixture, "a token guards a transaction for as long as it holds its lock") {
  const key_value::transact guarded{
      {{.what = key_test::kind::token_is, .key = "job", .token = {3}}}};
  table.apply(key_value::lock{"job"}, {.index = {4}, .session = {1}});
  CHECK(table.apply(guarded, {}).succeeded);
  table.end_session({1}, {});
  CHECK_FALSE(table.apply(guarded, {}).succeeded);
  table.apply(key_value::lock{"job"}, {.index = {6}, .session = {2}});
  CHECK_FALSE(table.apply(guarded, {}).succeeded);
}

} // namespace table_transaction_test
