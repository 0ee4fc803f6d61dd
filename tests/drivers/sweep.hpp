// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes many random runs on all cores, for the tests and the simulator's program.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/parts/node_part.hpp>

#include "drivers/sweeps/plan_cuts.hpp"
#include "drivers/sweeps/run_plan.hpp"
#include "drivers/sweeps/run_summary.hpp"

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

class random_run; // drivers/sweeps/random_run.hpp

/// Selects and configures the runs of a sweep.
struct sweep_options {
  std::uint64_t first = 1; ///< the first seed
  std::uint64_t seeds = 500;
  unsigned threads = std::max(1u, std::thread::hardware_concurrency()); ///< > 0
  std::size_t events_kept = 200;      ///< number of recent events in the report of a failure
  plan_cuts cuts = {};                ///< applied to every plan
  bool twice = false;                 ///< repeats each run, which must give the same trace (I16)
  std::chrono::seconds time_limit{0}; ///< time after which no run begins; 0: no limit
  /// Called after each run that kept the rules, one at a time.
  std::function<void(const run_plan&, random_run&, const run_summary&)> done = {};
  std::vector<node_part> parts = {}; ///< the parts of every node: see docs/reference/parts.md
  guest_maker guest = {};            ///< see drivers/sweeps/run_guest.hpp
};

/// A run that broke a rule.
struct broken_run {
  std::uint64_t seed = 0;
  std::string rule = {}; ///< empty if the exception was not a `run_failed`
  std::string report = {};
};

/// The sum of the runs, and the first failure. No further run begins after a failure.
struct sweep_result {
  std::uint64_t runs = 0;
  run_summary total = {};
  std::optional<broken_run> failure = {};
};

/// Minimum number of runs for checking coverage. Smaller sweeps may miss rare situations.
inline constexpr std::uint64_t telling_sweep_min = 500;

/// Returns the coverage gaps that fail a sweep: situations that never occurred, or too many
/// unchecked histories. Empty for a small sweep.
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

/// Runs a plan and returns its failure, if any.
[[nodiscard]] UNDERSTUDY_SEAM std::optional<broken_run> failure_of(const run_plan& plan);

/// Runs the seeds. Runs share nothing, so their results are independent of the number of threads.
[[nodiscard]] UNDERSTUDY_SEAM sweep_result sweep(const sweep_options& how);

/// Returns one status line for each node of a run.
[[nodiscard]] UNDERSTUDY_SEAM std::vector<std::string> standing_of(random_run& run);

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include "drivers/sweeps/sweep.ipp"
#endif
