// SPDX-License-Identifier: BSL-1.0
#include <understudy/options/core_options.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace raft_options_test {

using namespace understudy;

TEST_CASE("a size of 0 and a negative commit delay are refused by name") {
  core_options options;
  CHECK(complaints(options).empty());
  options.commit_delay = std::chrono::milliseconds{-1};
  options.window_bytes = 0;
  const std::vector<std::string> found = complaints(options);
  REQUIRE(found.size() == 2);
  CHECK(found[0].starts_with("commit_delay must not be negative, and is -1"));
  CHECK(found[1] == "window_bytes must not be 0");
}

} // namespace raft_options_test
