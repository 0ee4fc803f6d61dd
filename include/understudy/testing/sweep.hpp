// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Many random runs, on all cores: what a test run and the simulator's program do.

#include <understudy/core/seam.hpp>
#include <understudy/parts/node_part.hpp>
#include <understudy/testing/plan_cuts.hpp>
#include <understudy/testing/run_plan.hpp>
#include <understudy/testing/run_summary.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace understudy::testing {

class random_run; // testing/random_run.hpp

/// Which runs, and how.
struct sweep_options {
  std::uint64_t first = 1; ///< seed
  std::uint64_t seeds = 500;
  unsigned threads = std::max(1u, std::thread::hardware_concurrency()); ///< > 0
  std::size_t events_kept = 200;      ///< that the report of a failure shows, the last ones
  plan_cuts cuts = {};                ///< of every plan
  bool twice = false;                 ///< each run is made again, and must be the same (I16)
  std::chrono::seconds time_limit{0}; ///< after which no run is begun any more; 0: none
  /// Called after each run that kept the rules, one at a time.
  std::function<void(const run_plan&, random_run&, const run_summary&)> done = {};
  std::vector<node_part> parts = {}; ///< of every node: see docs/parts.md
};

/// A run that broke a rule.
struct broken_run {
  std::uint64_t seed = 0;
  std::string rule = {}; ///< empty: something else was thrown
  std::string report = {};
};

/// The sum of the runs, and the first that failed: no later seed is begun then.
struct sweep_result {
  std::uint64_t runs = 0;
  run_summary total = {};
  std::optional<broken_run> failure = {};
};

/// Sweeps that are smaller may miss what is rare.
inline constexpr std::uint64_t telling_sweep_min = 500;

/// What a sweep that broke no rule has left out, and so fails for; nothing if it is small, or none
/// of the faults and histories were missing.
[[nodiscard]] inline std::vector<std::string> gaps(const sweep_result& of) {
  std::vector<std::string> found;
  if (of.runs < telling_sweep_min)
    return found;
  for (const auto& row : coverage(of.total))
    if (row.times == 0)
      found.push_back("no run contained " + std::string{row.name});
  if (of.total.not_judged * 200 > of.runs)
    found.push_back(std::to_string(of.total.not_judged) + " histories were too large to check");
  return found;
}

/// How a plan fails, if it does.
[[nodiscard]] UNDERSTUDY_SEAM std::optional<broken_run> failure_of(const run_plan& plan);

/// Runs the seeds. Runs share nothing, so those on several threads are what they are on one.
[[nodiscard]] UNDERSTUDY_SEAM sweep_result sweep(const sweep_options& how);

/// How each node of a run stands, a line for each.
[[nodiscard]] UNDERSTUDY_SEAM std::vector<std::string> standing_of(random_run& run);

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include <understudy/testing/sweep_engine.hpp>
#endif
