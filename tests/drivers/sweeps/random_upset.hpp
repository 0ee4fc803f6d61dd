// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Disturbs a load that the cluster can carry, and checks that the disturbance passes (F7).

#include "drivers/sweeps/random_burst.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace understudy::testing::detail {

struct upset_plan {
  enum class upset : std::uint8_t { stall, burst, election, hang_ups };

  burst_plan load = {};
  upset what = upset::stall;
  interval length = std::chrono::milliseconds{3'500};
  interval patience = std::chrono::seconds{2}; ///< of the callers who hang up in a wave
};

/// The usual callers wait for up to two thirds of their patience, or use half of the capacity.
[[nodiscard]] inline upset_plan draw_upset(std::uint64_t seed) {
  using namespace std::chrono_literals;
  using enum burst_plan::crowd;
  auto random = random_stream{seed}.fork("upset");
  burst_plan load{.seed = seed, .value_bytes = 5'000, .deadline = 10s, .patience = 3s};
  load.bottleneck = static_cast<burst_plan::limit>(random.below(3));
  load.callers = random.chance(0.5) ? patient : random.chance(0.5) ? readers : flood;
  load.at = static_cast<burst_plan::entrance>(random.below(load.callers == flood ? 5 : 4));
  load.capacity = random.between<std::uint64_t>(100, 300);
  load.caller_count = random.between<std::size_t>(load.capacity / 2, 2 * load.capacity);
  load.flood_share = 0.5;
  const auto what = static_cast<upset_plan::upset>(random.below(4));
  // Behind a full link the old leader would never catch up, and its callers would wait longer.
  if (what == upset_plan::upset::election && load.bottleneck == burst_plan::limit::link)
    load.bottleneck = burst_plan::limit::disk;
  return {load, what, random.between(1s, 4s), random.between(200ms, 2'500ms)};
}

class upset_run {
public:
  explicit upset_run(const upset_plan& plan) : plan_{plan}, usual_{plan_.load} {}

  /// Throws `run_failed`.
  void execute() {
    using namespace std::chrono_literals;
    usual_.begin();
    const auto before = observe(); // the start is a disturbance too
    require(before.unserved() == 0, "the cluster cannot carry the usual load");
    disturb();
    const auto after = observe();
    require(after.unserved() == 0, std::to_string(after.unserved()) + " calls were not served");
    require(after.served >= before.served * 9 / 10, std::to_string(after.served)
                                                        + " calls were served, and before "
                                                        + std::to_string(before.served));
    require(after.longest_wait <= before.longest_wait * 5 / 4 + 200ms,
            "a call waited for " + std::to_string(after.longest_wait / 1ms) + " ms, and before for "
                + std::to_string(before.longest_wait / 1ms) + " ms");
  }

private:
  [[nodiscard]] typed_cluster<tally>& run() { return usual_.cluster(); }

  /// Waits for ten seconds, and then counts for longer than the patience of the usual callers.
  burst_crowd::results observe() {
    run().run_for(std::chrono::seconds{10});
    usual_.crowd().forget_results();
    run().run_for(std::chrono::seconds{4});
    return usual_.crowd().seen();
  }

  void disturb() {
    using enum upset_plan::upset;
    const auto leader = run().leader();
    const auto part
        = plan_.load.callers == burst_plan::crowd::readers ? place_of::replica : place_of::writer;
    if (plan_.what == stall)
      for (const auto id : run().nodes())
        run().stall(id, part, plan_.length);
    else if (plan_.what == election)
      run().pause(leader);
    else
      others_.begin(usual_.entrances());
    run().run_for(plan_.length);
    others_.end();
    if (plan_.what == election)
      run().resume(leader);
  }

  /// Returns the callers of a burst or a wave, who use the route of the usual callers.
  [[nodiscard]] burst_plan plan_of_others() const {
    using namespace std::chrono_literals;
    auto others = plan_.load;
    others.caller_count = 1'000;
    others.flood_share = burst_plan{}.flood_share;
    others.deadline = 3s;
    others.patience = plan_.what == upset_plan::upset::hang_ups ? plan_.patience : 0s;
    return others;
  }

  void require(bool holds, const std::string& otherwise) {
    if (!holds)
      run().fail_run("F7", "around one disturbance, " + otherwise);
  }

  upset_plan plan_;
  burst_run usual_;
  burst_plan others_plan_ = plan_of_others();
  burst_crowd others_{others_plan_, usual_.cluster()};
};

} // namespace understudy::testing::detail
