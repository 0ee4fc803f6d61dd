// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/text/nearest_name.hpp>

#include <doctest/doctest.h>

namespace nearest_name_test {

using namespace understudy;

TEST_CASE("edits are counted one by one, and a swap of neighbours is one") {
  CHECK(edit_distance("", "") == 0);
  CHECK(edit_distance("", "abc") == 3);
  CHECK(edit_distance("found", "fuond") == 1);
  CHECK(edit_distance("kitten", "sitting") == 3);
}

TEST_CASE("only a similar name is suggested") {
  CHECK(hint_at("wirte", {"read", "write"}) == "; did you mean write?");
  CHECK(hint_at("WRITE", {"read", "write"}) == "; did you mean write?");
  CHECK(hint_at("dance", {"read", "write"}).empty());
}

} // namespace nearest_name_test
