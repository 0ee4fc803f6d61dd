// SPDX-License-Identifier: BSL-1.0
#include <understudy/status/readiness.hpp>

#include <doctest/doctest.h>

namespace readiness_test {

using namespace understudy;

TEST_CASE("the most serious reason explains why a node is not ready") {
  node_status now{.leader = {1}, .ready = true};
  CHECK(readiness_of(now) == readiness::ready);
  now.ready = false;
  CHECK(readiness_of(now) == readiness::catching_up);
  now.cut_off = true;
  CHECK(readiness_of(now) == readiness::no_leader);
  now = {};
  CHECK(readiness_of(now) == readiness::no_leader);
  now.catch_up.incoming = 5;
  CHECK(readiness_of(now) == readiness::catching_up);
  now.cluster = {7};
  CHECK(readiness_of(now) == readiness::no_leader);
  now.catch_up.loading = 5;
  CHECK(readiness_of(now) == readiness::catching_up);
  now.stopped = true;
  CHECK(readiness_of(now) == readiness::stopping);
  now.trouble = {errc::machine_stopped, "apply has thrown"};
  CHECK(readiness_of(now) == readiness::failed);
}

} // namespace readiness_test
