// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "deployment_runs.hpp"
#include "unit/testing/deployment/random_deployment.hpp"

namespace random_deployment_test {

TEST_CASE("L13 to L16: a scheduler that knows only readiness and stops deploys in any order") {
  test_support::run_deployments([](auto& run) { run.execute(); });
}

TEST_CASE("L14: a newcomer that no odd group needs is ready beside two stopped voters") {
  CHECK_NOTHROW(understudy::testing::detail::random_deployment{17'160}.execute());
}

} // namespace random_deployment_test
