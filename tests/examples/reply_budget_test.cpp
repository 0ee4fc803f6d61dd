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
    const auto place = budget.add(bytes, [&begun, name] { begun += name; });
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

} // namespace reply_budget_test
