// SPDX-License-Identifier: BSL-1.0
//
// Whole nodes that agree on the layout of their types.

#include <understudy/testing/simulation.hpp>
#include <understudy/testing/simulator/simulated_cluster.hpp>

#include <doctest/doctest.h>

#include "node/builds.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace layout_scenarios_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("nodes that found a cluster together record a layout only once all of them agree") {
  const std::vector<std::string> names{"a", "b", "c"};
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    CAPTURE(seed);
    testing::simulation<builds::shop<builds::first>> run{{}, seed};
    const auto recorded
        = [&] { return run.cluster().look(run.leader()).committed.content->layout; };
    run.use_other_build<builds::shop<builds::swapped_fields>>();
    const auto bad = run.expect(names[seed % 3], names);
    run.use_own_build();
    run.expect(names[(seed + 1) % 3], names);
    run.expect(names[(seed + 2) % 3], names);
    run.run_for(20s);
    REQUIRE(run.settled());
    CHECK(recorded().version == 0);

    run.enter("d");
    run.run_for(2s);
    run.leave(bad);
    run.run_for(10s);
    CHECK(recorded() == wire::detail::types_of(*builds::port<builds::first>()).layout_in(1));
  }
}

} // namespace layout_scenarios_test
