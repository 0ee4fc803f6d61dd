// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/transport/read_size.hpp>

#include <doctest/doctest.h>

#include <cstddef>

namespace read_size_test {

using namespace understudy;

TEST_CASE("the buffer of a connection grows with what arrives, and shrinks again") {
  const auto limit = [](std::size_t read) { return read_after(read).second; };
  CHECK(limit(0) == 4'096);
  CHECK(limit(4'096) == 16'384);
  CHECK(limit(262'144) == 262'144);
  CHECK(limit(100) == 4'096);
}

} // namespace read_size_test
