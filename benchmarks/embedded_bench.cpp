// SPDX-License-Identifier: BSL-1.0
//
// Commands of 64 bytes at a leader in this process, whose two followers are other processes. They
// are connected by TCP on localhost.
//
// Each round measures a TCP ping-pong between two processes, replication without Raft, and the
// commands. The counters are medians over the rounds, and latencies of all requests:
//
//   per_s  p50_us  p99_us    commands
//   tcp_p50_us               a ping-pong
//   of_tcp                   the median wait for a command, in ping-pongs
//   limit_per_s              records of bare_pipeline.hpp, with as many outstanding
//   of_limit                 the rate of commands, as a share of limit_per_s
//   allocations              for each command in this process, from the call to its result
//
// call_styles.hpp has the callers. `durable:1` keeps the logs in UNDERSTUDY_BENCH_DIR, or in the
// system's directory for temporary files. Beyond 1,024 outstanding, the cluster has a larger
// `session_window` than the default.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/allocation_count.hpp"
#include "support/bare_pipeline.hpp"
#include "support/call_styles.hpp"
#include "support/checked.hpp"
#include "support/echo_process.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/parcel.hpp"
#include "support/remote_followers.hpp"
#include "support/scratch_directory.hpp"
#include "support/write_load.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace embedded_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

constexpr std::int64_t rounds = 7;

/// Commands at the leader, `range(1)` at a time, in memory or on disk.
void measure(benchmark::State& state, call_style call) {
  std::optional<scratch_directory> disk;
  if (state.range(0) != 0)
    disk.emplace(disk_to_measure());
  const auto directory = [&](const char* name) { return disk ? disk->make(name) : std::string{}; };
  const auto outstanding = static_cast<std::size_t>(state.range(1));
  const auto options_of = [&](const char* name) {
    auto options = tcp_node(name, directory(name));
    auto& window = options.rules.session_window;
    window = std::max(window, static_cast<std::uint32_t>(outstanding));
    return options;
  };
  const echo_process echo;
  bare_pipeline pipeline{{directory("a"), directory("b"), directory("c")}};
  remote_follower<parcel_counter> second{options_of("second")};
  remote_follower<parcel_counter> third{options_of("third")};

  understudy::networked_config config;
  caf::actor_system system{config};
  auto options = options_of("first");
  options.found = true;
  const auto leader = checked(understudy::spawn_node<parcel_counter>(system, std::move(options)));
  second.enter(leader);
  third.enter(leader);
  const auto is_settled = [](const understudy::node_status& now) {
    return now.role == understudy::role::leader && now.voters.size() == 3 && now.plan_settled;
  };
  static_cast<void>(checked(leader.wait_until(is_settled, 30s)));

  static_cast<void>(call(leader, outstanding, 300ms)); // warms up memory and caches
  series commands;
  std::vector<double> ping_pongs;
  std::vector<double> ratios;
  std::vector<double> limits;
  std::vector<double> shares;
  std::vector<double> allocated;
  for (auto round : state) {
    const auto bare = write_for(1, [&](std::size_t) { return echo.caller(); }, 100ms);
    limits.push_back(pipeline.per_second(outstanding, 100ms));
    const auto allocated_before = allocations.load();
    auto seen = call(leader, outstanding, 300ms);
    allocated.push_back(static_cast<double>(allocations - allocated_before)
                        / static_cast<double>(seen.waits.size()));
    if (seen.failed != 0)
      throw std::runtime_error{std::to_string(seen.failed) + " commands failed: " + seen.why};
    shares.push_back(seen.per_second() / limits.back());
    state.SetIterationTime(1 / seen.per_second());
    ping_pongs.push_back(microseconds{median(bare.waits)}.count());
    ratios.push_back(microseconds{median(seen.waits)}.count() / ping_pongs.back());
    commands.add(std::move(seen));
  }
  if (!is_settled(leader.status()))
    throw std::runtime_error{"the leader changed during the measurement"};
  state.counters["per_s"] = commands.per_second();
  state.counters["p50_us"] = commands.wait(0.5).count();
  state.counters["p99_us"] = commands.wait(0.99).count();
  state.counters["tcp_p50_us"] = median(ping_pongs);
  state.counters["of_tcp"] = median(ratios);
  state.counters["limit_per_s"] = median(limits);
  state.counters["of_limit"] = median(shares);
  state.counters["allocations"] = median(allocated);
}

void commands(benchmark::State& state, call_style call) {
  guarded(state, [&] { measure(state, call); });
}

template <std::int64_t... Outstanding> void loads(benchmark::internal::Benchmark* of) {
  of->ArgNames({"durable", "outstanding"})->Iterations(rounds)->UseManualTime();
  of->ArgsProduct({{0, 1}, {Outstanding...}})->Unit(benchmark::kMicrosecond);
}

BENCHMARK_CAPTURE(commands, futures, with_futures)->Apply(loads<1, 64, 256, 1'024>);
BENCHMARK_CAPTURE(commands, callbacks, with_callbacks)->Apply(loads<64, 1'024>);
BENCHMARK_CAPTURE(commands, batches, with_batches)->Apply(loads<64, 1'024, 4'096>);

} // namespace embedded_bench
