// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "drivers/sweeps/operator_trials.hpp"
#include "unit/testing/scripted_cluster.hpp"

#include <chrono>
#include <cstdint>

namespace operator_trials_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

TEST_CASE("L6: with two dead voters of five, the operator removes no voter that is needed") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    test_support::scripted_cluster x{5, {.rules = {.evict_after_ms = 5'000}}};
    x.run.crash(x.d);
    x.run.crash(x.e);
    x.run.run_for(100ms);
    operator_trials trials{x.run, random_stream{seed}};
    CHECK_NOTHROW(trials.give_orders());
  }
}

} // namespace operator_trials_test
