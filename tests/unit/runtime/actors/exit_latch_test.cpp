// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/shell/exit_latch.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <future>

namespace exit_latch_test {

using namespace understudy;

TEST_CASE("a node is over when the last of its actors has left") {
  exit_latch exits;
  const auto is_over
      = [&] { return exits.over().wait_for(std::chrono::seconds{0}) == std::future_status::ready; };
  exits.enter();
  exits.enter();
  exits.leave();
  CHECK_FALSE(is_over());
  exits.leave();
  CHECK(is_over());
}

} // namespace exit_latch_test
