// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/testing/deployment/random_deployment.hpp"

#include <string>

namespace test_support {

/// Calls `execute` with one `random_deployment` for each seed. UNDERSTUDY_SEED is the first seed
/// (default 1), and UNDERSTUDY_SEEDS the number of runs (default 1,000, which UNDERSTUDY_THIN
/// divides).
void run_deployments(auto execute) {
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto count = number_from("UNDERSTUDY_SEEDS", walks(1'000));
  for (auto seed = first; seed < first + count; ++seed) {
    std::string report;
    try {
      understudy::testing::detail::random_deployment run{seed};
      execute(run);
    } catch (const understudy::testing::run_failed& broken) {
      report = broken.rule() + ", " + broken.what();
    }
    REQUIRE(report == "");
  }
}

} // namespace test_support
