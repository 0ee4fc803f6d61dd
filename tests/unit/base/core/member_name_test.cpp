// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/members/member_name.hpp>

#include <doctest/doctest.h>

namespace member_name_test {

using namespace understudy;

TEST_CASE("a label has the id only if the name is shared or unknown") {
  const configuration in{.cluster = {1}, .members = {{{1}, "a"}, {{2}, "b"}, {{3}, "b"}, {{4}}}};
  CHECK(label_of(in, {1}) == "member a");
  CHECK(label_of(in, {3}) == "member b (3)");
  CHECK(label_of(in, {4}) == "member 4");
  CHECK(label_of(in, {5}) == "member 5");
  CHECK(label_of(in, {5}, "c") == "member c");
  CHECK(label_of(in, {5}, "a") == "member a (5)");
}

TEST_CASE("a name cannot break a log line") {
  CHECK(display_name({1}, "a\nb") == "a?b");
}

} // namespace member_name_test
