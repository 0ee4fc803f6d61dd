// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "deployment_runs.hpp"
#include "unit/testing/deployment/random_deployment.hpp"

namespace random_deployment_test {

TEST_CASE("L13 to L16: a scheduler that knows only readiness and stops deploys in any order") {
  test_support::run_deployments([](auto& run) { run.execute(); });
}

} // namespace random_deployment_test
