// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/testing/simulator/run_failed.hpp>

#include "drivers/sweep.hpp"
#include "drivers/sweeps/random_run.hpp"
#include "drivers/sweeps/run_plan.hpp"
#include "drivers/sweeps/run_summary.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace understudy::testing {

UNDERSTUDY_SEAM std::optional<broken_run> failure_of(const run_plan& plan) {
  try {
    static_cast<void>(random_run{plan}.execute());
    return std::nullopt;
  } catch (const run_failed& broken) {
    return broken_run{plan.seed, broken.rule(), broken.what()};
  } catch (const std::exception& thrown) {
    return broken_run{plan.seed, {}, thrown.what()};
  }
}

namespace detail {

/// The state that the threads of a sweep share. Each thread calls `work`.
class sweeper {
public:
  explicit sweeper(const sweep_options& how) : how_{how}, next_{how.first} {}

  void work() {
    for (auto seed = next_++; goes_on(seed); seed = next_++) {
      auto plan = how_.cuts.applied_to(draw_plan(seed));
      plan.options.events_kept = how_.events_kept;
      plan.options.parts = how_.parts;
      plan.guest = how_.guest;
      try {
        random_run run{plan};
        const auto one = run.execute();
        if (how_.twice && random_run{plan}.execute().hash != one.hash)
          throw run_failed{"I16",
                           "seed " + std::to_string(seed) + ": two runs of this seed differ"};
        const std::lock_guard lock{mutex_};
        ++result_.runs;
        result_.total += one;
        if (how_.done)
          how_.done(plan, run, one);
      } catch (const run_failed& broken) {
        fail({seed, broken.rule(), broken.what()});
      } catch (const std::exception& thrown) {
        fail({seed, {}, thrown.what()});
      }
    }
  }

  [[nodiscard]] sweep_result result() && { return std::move(result_); }

private:
  [[nodiscard]] bool goes_on(std::uint64_t seed) const {
    const bool in_time = how_.time_limit.count() == 0
                         || std::chrono::steady_clock::now() - began_ < how_.time_limit;
    return !stop_ && in_time && seed - how_.first < how_.seeds;
  }

  void fail(broken_run what) {
    const std::lock_guard lock{mutex_};
    stop_ = true;
    // Keeps the failure that a single thread would have found first.
    if (!result_.failure || what.seed < result_.failure->seed)
      result_.failure = std::move(what);
  }

  const sweep_options& how_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::atomic<std::uint64_t> next_;
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  sweep_result result_;
};

} // namespace detail

UNDERSTUDY_SEAM sweep_result sweep(const sweep_options& how) {
  detail::sweeper all{how};
  std::vector<std::thread> crew;
  for (unsigned i = 1; i < how.threads; ++i)
    crew.emplace_back([&] { all.work(); });
  all.work();
  for (auto& member : crew)
    member.join();
  return std::move(all).result();
}

UNDERSTUDY_SEAM std::vector<std::string> standing_of(random_run& run) {
  return run.run().status();
}

} // namespace understudy::testing
