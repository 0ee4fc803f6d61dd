// SPDX-License-Identifier: BSL-1.0

// UNDERSTUDY_SEED is the first seed (default 1), and UNDERSTUDY_SEEDS the number of runs (default
// 1,000, which UNDERSTUDY_THIN divides).

#include <understudy/testing/sweeps/random_deployment.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"

#include <string>

namespace random_deployment_test {

using namespace understudy::testing;
using test_support::number_from;

TEST_CASE("L13 to L16: a scheduler that knows only readiness and stops deploys in any order") {
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto count = number_from("UNDERSTUDY_SEEDS", test_support::walks(1'000));
  for (auto seed = first; seed < first + count; ++seed) {
    std::string report;
    try {
      detail::random_deployment{seed}.execute();
    } catch (const run_failed& broken) {
      report = broken.rule() + ", " + broken.what();
    }
    REQUIRE(report == "");
  }
}

} // namespace random_deployment_test
