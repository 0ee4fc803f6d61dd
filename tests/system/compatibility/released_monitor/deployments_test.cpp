// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "release.hpp"
#include "unit/testing/deployment_runs.hpp"

namespace deployments_test {

TEST_CASE("L13 to L16: a scheduler deploys nodes of the last release beside new ones") {
  test_support::run_deployments(
      [](auto& run) { run.execute_beside(test_support::last_release()); });
}

} // namespace deployments_test
