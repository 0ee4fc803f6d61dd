// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/error_counts.hpp>

#include <doctest/doctest.h>

namespace error_counts_test {

using namespace understudy;

TEST_CASE("errors add up by code, also codes that this release does not know") {
  shared_error_counts shared;
  shared.add(errc::overloaded, 5);
  shared.add(errc{255});
  error_counts sum;
  sum.add(errc::overloaded);
  shared.add_to(sum);
  CHECK(sum.of(errc::overloaded) == 6);
  CHECK(sum.of(errc{255}) == 1);
  CHECK(sum.of(errc::stale) == 0);
  CHECK(sum.rows().size() == 2);
}

} // namespace error_counts_test
