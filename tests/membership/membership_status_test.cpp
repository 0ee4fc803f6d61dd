// SPDX-License-Identifier: BSL-1.0
#include <understudy/membership/membership_status.hpp>

#include <doctest/doctest.h>

#include <sstream>

namespace membership_status_test {

using namespace understudy;

TEST_CASE("states print their names") {
  std::ostringstream out;
  out << membership::founding << ' ' << membership::entering << ' ' << membership::member << ' '
      << membership::failed;
  CHECK(out.str() == "founding entering member failed");
}

} // namespace membership_status_test
