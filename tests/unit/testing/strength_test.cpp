// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "support/zoned.hpp"
#include "unit/testing/deployment/strength.hpp"

namespace strength_test {

using understudy::member_id;
using understudy::testing::detail::weakness_of;

TEST_CASE("four voters are weaker than a new cluster if two of them share a zone") {
  const auto all_run = [](member_id) { return true; };
  CHECK(weakness_of(test_support::zoned("ABCA", 5), all_run).starts_with("a new cluster would"));
  CHECK(weakness_of(test_support::zoned("ABCa", 5), all_run) == "");
  CHECK(weakness_of(test_support::zoned("ABCD", 5), all_run) == "");
}

TEST_CASE("crashed voters make a group weaker than a new cluster of the running nodes") {
  const auto five = test_support::zoned("AAAAA", 5);
  CHECK(weakness_of(five, [](member_id id) { return id.value <= 3; })
        == "the cluster survives fewer crashes than a new one");
  CHECK(weakness_of(five, [](member_id id) { return id.value <= 4; }) == "");
}

} // namespace strength_test
