// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include <chrono>
#include <cstdint>
#include <utility>

namespace understudy::testing {

/// Chooses the targets and durations of the faults in a random run, and schedules their actions.
class fault_dice {
public:
  /// `patience` is the longest election timeout of the group.
  fault_dice(simulated_cluster& run, interval patience, random_stream random)
      : run_{run}, patience_{patience}, random_{random} {}

  fault_dice(const fault_dice&) = delete;
  fault_dice& operator=(const fault_dice&) = delete;

  /// Cancels the actions that `later` has scheduled so far.
  void cancel() { ++round_; }

  /// Cancels all actions that `later` has scheduled or will schedule.
  void stop() { over_ = true; }
  [[nodiscard]] bool over() const { return over_; }

  [[nodiscard]] random_stream& random() { return random_; }
  [[nodiscard]] interval patience() const { return patience_; }

  /// Returns a random running node. Prefers the leader, where a fault does the most harm.
  [[nodiscard]] member_id somebody() {
    const auto nodes = run_.nodes();
    const auto any = random_.pick(nodes);
    const auto leader = run_.leader();
    return leader && random_.chance(0.3) ? leader : any;
  }

  /// Returns a random duration: usually about one election timeout, sometimes far longer.
  [[nodiscard]] interval some_time() {
    const auto much = random_.chance(0.2) ? (random_.chance(0.2) ? 40 : 8) : 2;
    return random_.between(std::chrono::milliseconds{1}, patience_ * much);
  }

  /// Schedules `what`. It is skipped after `stop`, whose caller undoes the faults itself.
  template <class F> void later(interval after, F what) {
    run_.schedule(after, [this, round = round_, what = std::move(what)] {
      if (!over_ && round == round_)
        what();
    });
  }

private:
  simulated_cluster& run_;
  interval patience_;
  random_stream random_;
  std::uint64_t round_ = 0;
  bool over_ = false;
};

} // namespace understudy::testing
