// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/budget_line.hpp>
#include <node/store/reply_budget.hpp>

#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <string>

namespace reply_budget_test {

using namespace std::chrono_literals;
using node_program::reply_budget;
using enum reply_budget::lane;

struct fixture {
  void add(char name, std::size_t bytes, std::chrono::seconds limit = 9s,
           reply_budget::lane in = transactions) {
    budget.add(in, bytes, reply_budget::time_point{limit},
               [this, name](bool has_space) { (has_space ? begun : expired) += name; });
    budget.advance();
  }

  void release(std::size_t bytes) {
    budget.release(bytes);
    budget.advance();
  }

  reply_budget budget{10};
  std::string begun;
  std::string expired;
};

TEST_CASE_FIXTURE(fixture, "commands begin in their order, as soon as their replies fit") {
  add('a', 6, 1s);
  add('b', 6, 1s);
  add('c', 4);
  add('d', 6);
  CHECK(begun == "a");
  budget.expire(reply_budget::time_point{1s});
  budget.advance();
  CHECK(expired == "b");
  CHECK(begun == "ac");
  release(4);
  CHECK(begun == "ac");
  release(6);
  CHECK(begun == "acd");
}

TEST_CASE_FIXTURE(fixture, "a long line of claims delays a transaction by at most one claim") {
  for (const char name : std::string{"cccccccctt"})
    add(name, 10, 9s, name == 'c' ? claims : transactions);
  for (int i = 0; i < 5; ++i)
    release(10);
  CHECK(begun == "ctctcc");
}

TEST_CASE("a line ends a wait at its limit, and begins the next command after a release") {
  std::promise<bool> hasty;
  std::promise<bool> patient;
  node_program::io_loop loop;
  const auto line = std::make_shared<node_program::budget_line>(loop, 1);
  REQUIRE(line->try_take(1));
  loop.call([&] {
    const auto now = std::chrono::steady_clock::now();
    line->add(reads, 1, now + 1h, [&](bool has_space) { patient.set_value(has_space); });
    line->add(reads, 1, now + 30ms, [&](bool has_space) { hasty.set_value(has_space); });
  });
  CHECK_FALSE(hasty.get_future().get());
  loop.call([&] { line->release(1); });
  CHECK(patient.get_future().get());
}

} // namespace reply_budget_test
