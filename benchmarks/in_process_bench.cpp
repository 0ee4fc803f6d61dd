// SPDX-License-Identifier: BSL-1.0
//
// Compares a replicated command within one process with a bare CAF request.
//
// Rounds of both alternate, so that other load on the host affects them equally. Each pair of
// rounds gives one ratio. The counters are medians over the rounds, and latencies of all requests:
//
//   per_s  p50_us  p99_us  cpu_us    commands, and the processor time per command
//   caf_per_s  caf_p50_us  ...       bare CAF requests, in the rounds in between
//   ratio                            of the rates; ratio_min and ratio_max are of single rounds
//
// `Time` is the mean time per command. Ratios are comparable between hosts, rates only within a
// run. Use --benchmark_counters_tabular=true for a table, or --benchmark_format=json for JSON.
//
// One caller with 1,024 outstanding requests mainly measures CAF, which searches a list for the
// handler of each reply. Many callers with few requests each, as in a service, show the capacity of
// the nodes.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/figures.hpp"
#include "support/parcel.hpp"
#include "support/voting_group.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace in_process_bench {

using namespace benchmarks;
using enum understudy::placement;

constexpr std::int64_t rounds = 11;

/// Commands at one of `range(0)` nodes, from `range(1)` callers with `range(2)` outstanding each.
void compare(benchmark::State& state, place where, understudy::placement threads) {
  understudy::config config;
  caf::actor_system system{config};
  const voting_group nodes{system, static_cast<std::size_t>(state.range(0)),
                           [=](auto& options) { options.placement = threads; }};
  const parcel_actor echo = system.spawn<echo_actor>();
  const load what{.callers = static_cast<std::size_t>(state.range(1)),
                  .outstanding = static_cast<std::size_t>(state.range(2))};

  const auto measure = [&](const parcel_actor& whom) {
    auto round = ask_parcels(system, whom, what);
    if (round.failed != 0)
      throw std::runtime_error{std::to_string(round.failed) + " requests failed: " + round.why};
    return round;
  };

  measure(echo); // warms up memory and caches
  measure(nodes.actor_at(where));
  series ours;
  series bare;
  std::vector<double> ratios;
  for (auto _ : state) {
    auto of_caf = measure(echo);
    auto of_nodes = measure(nodes.actor_at(where));
    ratios.push_back(of_nodes.per_second() / of_caf.per_second());
    state.SetIterationTime(1 / of_nodes.per_second());
    bare.add(std::move(of_caf));
    ours.add(std::move(of_nodes));
  }

  const auto report = [&](const std::string& prefix, const series& s) {
    state.counters[prefix + "per_s"] = s.per_second();
    state.counters[prefix + "p50_us"] = s.wait(0.5).count();
    state.counters[prefix + "p99_us"] = s.wait(0.99).count();
    state.counters[prefix + "cpu_us"] = s.cpu().count();
  };
  report("", ours);
  report("caf_", bare);
  state.counters["ratio"] = median(ratios);
  state.counters["ratio_min"] = std::ranges::min(ratios);
  state.counters["ratio_max"] = std::ranges::max(ratios);
}

void commands(benchmark::State& state, place where, understudy::placement threads) {
  try {
    compare(state, where, threads);
  } catch (const std::exception& e) {
    state.SkipWithError(e.what());
  }
}

/// Adds loads of one caller with up to 1,024 outstanding requests, and of 16 callers with 64 each.
template <std::int64_t... Nodes> void loads(benchmark::internal::Benchmark* of) {
  of->ArgNames({"nodes", "callers", "outstanding"})->Iterations(rounds)->UseManualTime();
  for (const auto nodes : {Nodes...}) {
    for (const std::int64_t outstanding : {1, 64, 1'024})
      of->Args({nodes, 1, outstanding});
    of->Args({nodes, 16, 64});
  }
}

BENCHMARK_CAPTURE(commands, at_leader, place::leader, detached_core)->Apply(loads<1, 3, 5>);
BENCHMARK_CAPTURE(commands, at_follower, place::follower, detached_core)->Apply(loads<3, 5>);
BENCHMARK_CAPTURE(commands, scheduled, place::leader, scheduled)->Apply(loads<3>);

} // namespace in_process_bench
