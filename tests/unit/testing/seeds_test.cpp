// SPDX-License-Identifier: BSL-1.0

// Whole runs from seeds. UNDERSTUDY_SEED is the first seed (default 1), and UNDERSTUDY_SEEDS the
// number of runs (default 2,000, which UNDERSTUDY_THIN divides). tools/programs/simulate.cpp runs
// any number, on all cores.

#include <doctest/doctest.h>

#include "drivers/sweep.hpp"
#include "support/environment.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace seeds_test {

using namespace understudy::testing;
using test_support::number_from;

[[nodiscard]] static std::uint64_t seeds() {
  return number_from("UNDERSTUDY_SEEDS", test_support::walks(2'000));
}

TEST_CASE("every seed keeps every rule, and the sweep meets every fault") {
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto all = sweep({.first = first, .seeds = seeds()});
  const auto report = all.failure ? all.failure->report : "";
  REQUIRE(report == "");
  CHECK(gaps(all) == std::vector<std::string>{});
}

TEST_CASE("I16: a seed gives the same run every time") {
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto count = std::min<std::uint64_t>(10, 1 + seeds() / 10);
  const auto all = sweep({.first = first, .seeds = count, .twice = true});
  const auto report = all.failure ? all.failure->report : "";
  CHECK(report == "");
  CHECK(all.runs == count);
}

} // namespace seeds_test
