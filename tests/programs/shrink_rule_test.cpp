// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/process/shrink_rule.hpp>

#include <cstdint>
#include <vector>

namespace shrink_rule_test {

TEST_CASE("a shrinking table gets a snapshot at each half, until little is left") {
  node_program::shrink_rule rule;
  for (std::uint64_t mebibytes = 0; mebibytes <= 256; ++mebibytes)
    REQUIRE_FALSE(rule.has_shrunk(mebibytes << 20));
  std::vector<std::uint64_t> snapshots;
  for (std::uint64_t mebibytes = 255; mebibytes > 0; --mebibytes)
    if (rule.has_shrunk(mebibytes << 20))
      snapshots.push_back(mebibytes);
  CHECK(snapshots == std::vector<std::uint64_t>{128, 64, 32, 16});
}

} // namespace shrink_rule_test
