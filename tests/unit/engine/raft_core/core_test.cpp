// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/core.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/engine/raft_core/support/group.hpp"
#include "unit/engine/raft_core/support/walk.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace core_test {

using namespace support;

static_assert(component<raft_core>);

namespace {

/// Runs the walk for `seed`. Returns the violation, or an empty string.
std::string walk_of(std::uint64_t seed, int steps, coverage& all) {
  walk w{seed};
  try {
    for (int i = 0; i < steps; ++i)
      w.step();
    if (!w.settle_down())
      return "the nodes do not come together again (L1, L2)";
  } catch (const std::exception& broken) {
    return broken.what();
  }
  const auto seen = w.covered();
  all.elections += seen.elections;
  all.from_outside += seen.from_outside;
  all.truncations += seen.truncations;
  all.installs += seen.installs;
  all.committed += seen.committed;
  all.returns += seen.returns;
  all.joint += seen.joint > 0 ? 1 : 0;
  return {};
}

} // namespace

TEST_CASE("under network and disk faults, committed entries stay and all nodes converge") {
  const char* wish = std::getenv("UNDERSTUDY_SEED");
  const auto first = wish ? std::strtoull(wish, nullptr, 10) : 1;
  const auto walks = wish ? 1 : std::max<std::uint64_t>(120, test_support::walks(240));
  coverage all;
  for (auto seed = first; seed < first + walks; ++seed) {
    CAPTURE(seed);
    CHECK(walk_of(seed, 2'000, all) == "");
  }
  if (wish)
    return;
  // The walks must reach these cases. The bounds are well below the means, which vary.
  CHECK(all.elections > walks);
  CHECK(all.from_outside > walks / 40);
  CHECK(all.committed > 20 * walks);
  CHECK(all.truncations > walks / 4);
  CHECK(all.installs > walks / 4);
  CHECK(all.joint > walks / 8);
  CHECK(all.returns > walks);
}

TEST_CASE("a node reports a pull source with another history, and keeps its log") {
  group g{made_of({1, 2}, {1})};
  g.forget_told();
  g.tell(2, pulled_divergence{});
  const auto events = g.told<node_event>(2);
  REQUIRE(events.size() == 1);
  CHECK(events[0].what == node_event::kind::protocol_violation);
  CHECK(events[0].index == log_index{1});
  CHECK(g[2].log().last() == log_position{{1}, {1}});
}

TEST_CASE("a failure of the storage stops the core with its reason") {
  group g{made_of({1, 2}, {1})};
  CHECK_THROWS_WITH_AS(g.tell(1, store_failed{"input/output error"}),
                       doctest::Contains{"storage failed: input/output error"}, invariant_broken);
}

} // namespace core_test
