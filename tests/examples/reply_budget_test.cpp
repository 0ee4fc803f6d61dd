// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/reply_budget.hpp>

#include <cstddef>
#include <string>

namespace reply_budget_test {

TEST_CASE("commands begin in their order, as soon as their replies fit") {
  node_program::reply_budget budget{10};
  std::string begun;
  const auto add = [&](char name, std::size_t bytes) {
    const auto place = budget.add({}, bytes, [&begun, name] { begun += name; });
    budget.advance();
    return place;
  };
  const auto first = add('a', 6);
  const auto large = add('b', 6);
  add('c', 4);
  add('d', 6);
  CHECK(begun == "a");
  CHECK_FALSE(budget.withdraw(first));
  CHECK(budget.withdraw(large));
  CHECK(begun == "ac");
  budget.release(4);
  CHECK(begun == "ac");
  budget.release(6);
  CHECK(begun == "acd");
}

TEST_CASE("a long line of claims delays a transaction by at most one claim") {
  using enum node_program::reply_budget::lane;
  node_program::reply_budget budget{1};
  std::string begun;
  for (const char name : std::string{"cccccccctt"}) {
    static_cast<void>(
        budget.add(name == 'c' ? claims : transactions, 1, [&begun, name] { begun += name; }));
    budget.advance();
  }
  for (int i = 0; i < 5; ++i)
    budget.release(1);
  CHECK(begun == "ctctcc");
}

} // namespace reply_budget_test
