// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/configuration.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <doctest/doctest.h>

#include <sstream>

namespace enum_text_test {

using namespace understudy;

TEST_CASE("an enum with a list of names has a text for each value, and for unknown values") {
  CHECK(to_string(standing::present) == "present");
  CHECK(to_string(standing::leaving) == "leaving");
  CHECK(to_string(standing::evicted) == "evicted");
  CHECK(to_string(standing{3}) == "unlisted");
  std::ostringstream text;
  text << standing::leaving;
  CHECK(text.str() == "leaving");
}

} // namespace enum_text_test
