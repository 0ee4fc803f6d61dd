// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/recovery_plan.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>

namespace recovery_plan_test {

using namespace understudy;

namespace {

/// Returns a log of the members 1 to 3, whose roster has dropped member 3.
recovered_state log_of(cluster_id cluster) {
  auto first = support::made_of({1, 2, 3}, {1});
  auto second = support::made_of({1, 2}, {1});
  first.cluster = second.cluster = cluster;
  return {.entries = {support::entry_of(1, 1, first), support::entry_of(2, 1, second)}};
}

} // namespace

TEST_CASE("the founder of a recovered cluster has an id that the old cluster does not know") {
  random_source random{1};
  const auto id_for = [&](std::uint64_t drawn) {
    return plan_recovery({.id = {drawn}}, {4}, log_of({7}), random).founder.id.value;
  };
  for (const std::uint64_t used : {1u, 3u, 4u})
    CHECK(id_for(used) > 4);
  CHECK(id_for(5) == 5);
}

TEST_CASE("a recovered cluster has a new id, even with the seed of the old one") {
  const cluster_id old{random_source{1}.next()};
  random_source random{1};
  const auto plan = plan_recovery({.id = {5}}, {1}, log_of(old), random);
  CHECK(plan.cluster);
  CHECK(plan.cluster != old);
}

TEST_CASE("the founder replaces an empty store or one of the old cluster, and no other") {
  CHECK(check_recovery_store({}, log_of({7})));
  CHECK(check_recovery_store(log_of({7}), log_of({7})));
  CHECK(check_recovery_store(log_of({8}), log_of({7})).error().code == errc::cluster_mismatch);
}

} // namespace recovery_plan_test
