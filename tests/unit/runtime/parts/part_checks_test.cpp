// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/parts/part_checks.hpp>
#include <understudy/parts/make_part.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace part_checks_test {

using namespace understudy;

std::string errors_in(const std::vector<node_part>& all) {
  std::string text;
  for (const auto& one : complaints(all))
    text += one;
  return text;
}

TEST_CASE("each error in a list of parts names the part") {
  const basic_part idle;
  auto a = added("a", idle);
  const auto p = in_front_of<puller>("p", idle);
  CHECK(errors_in({a, added("b", idle), p, in_place_of<monitor>("m", idle)}).empty());
  CHECK(errors_in({added("", idle)}) == "every part needs a name");
  CHECK(errors_in({a, a}) == "two parts have the name \"a\"");
  CHECK(errors_in({node_part{"x"}}).starts_with("\"x\" is empty"));
  CHECK(errors_in({p, in_place_of<puller>("q", idle)}).starts_with("\"p\" and \"q\" belong to"));
  CHECK(errors_in(std::vector(65, a)) == "a node can have 64 parts, and this node has 65");
  a.backlog_max = 255;
  CHECK(errors_in({a}) == "backlog_max of \"a\" must be at least 256, and is 255");
}

} // namespace part_checks_test
