// SPDX-License-Identifier: BSL-1.0

// Tests whole nodes that purge their logs under load, and while one of them crashes.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

namespace purge_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

TEST_CASE("each node drops the entries before a purge, whenever another node restarts") {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    CAPTURE(seed);
    test_support::scripted_cluster x{4, {.rules = {.max_voters = 3}, .durable = 1}, seed};
    const auto purge = [&](member_id at) {
      const auto asked = x.run.call(at, understudy::detail::purge_history{});
      x.wait([&] { return x.run.answer(asked).has_value(); }, 20s);
      return x.run.answer(asked)->value().index;
    };
    for (int i = 0; i < 20; ++i)
      x.bump(x.b);
    for (int i = 0; i < 20; ++i)
      x.run.submit(x.b, tally::bump{1});
    purge(x.b);
    x.run.run_for(seed * 500us);
    const auto victim = std::array{x.a, x.c, x.d}[seed % 3];
    REQUIRE(x.run.restart(victim) == victim);
    x.wait([&] { return x.run.open_calls() == 0; }, 60s);
    x.rest();

    const auto index = purge(x.b);
    x.wait([&] {
      return std::ranges::all_of(std::array{x.a, x.b, x.c, x.d}, [&](member_id node) {
        const auto& state = x.run.part<raft_core>(node).state();
        return std::min(state.log.oldest(), state.durable.files_after()) >= index;
      });
    });
    const auto newcomer = x.run.enter("e");
    x.rest();
    CHECK(x.base(newcomer) >= index);
    CHECK(x.count(newcomer) == 40);
  }
}

} // namespace purge_scenarios_test
