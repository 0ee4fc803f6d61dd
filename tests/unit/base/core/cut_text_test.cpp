// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/text/cut_text.hpp>

#include <doctest/doctest.h>

namespace cut_text_test {

using understudy::detail::cut_text;

TEST_CASE("a cut text ends with a whole character") {
  CHECK(cut_text("a€b", 3) == "a");
  CHECK(cut_text("a€b", 4) == "a€");
  CHECK(cut_text("a€b", 9) == "a€b");
  CHECK(cut_text("€", 1).empty());
}

} // namespace cut_text_test
