// SPDX-License-Identifier: BSL-1.0
//
// Commands of 64 bytes at a leader in this process, whose two followers are other processes. They
// are connected by TCP on localhost.
//
// In each round a bare TCP ping-pong between two processes is measured first, then the commands.
// Reported are medians over the rounds, and waits of all requests:
//
//   per_s  p50_us  p99_us    commands
//   tcp_p50_us               a ping-pong
//   of_tcp                   the median wait for a command, in ping-pongs
//
// Up to 8 threads call, and each has an equal share of the outstanding commands. `durable:1` keeps
// the logs in UNDERSTUDY_BENCH_DIR, or in the system's directory for temporary files.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "checked.hpp"
#include "echo_process.hpp"
#include "figures.hpp"
#include "guarded.hpp"
#include "parcel.hpp"
#include "remote_followers.hpp"
#include "scratch_directory.hpp"
#include "write_load.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace embedded_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

using clock = std::chrono::steady_clock;
using node = understudy::node<parcel_counter>;

constexpr std::int64_t rounds = 11;
constexpr std::size_t callers_max = 8;

/// Keeps `outstanding` commands open for `length`, and waits for them in their order.
[[nodiscard]] round_figures call(const node& leader, std::size_t outstanding,
                                 std::chrono::milliseconds length) {
  struct open_call {
    clock::time_point sent;
    std::future<understudy::expected<parcel>> reply;
  };
  round_figures seen;
  std::deque<open_call> open;
  const auto until = clock::now() + length;
  while (true) {
    for (auto now = clock::now(); now < until && open.size() < outstanding; now = clock::now())
      open.push_back({now, leader.submit(parcel{})});
    if (open.empty())
      return seen;
    if (const auto reply = open.front().reply.get())
      seen.waits.push_back(clock::now() - open.front().sent);
    else if (seen.failed++ == 0)
      seen.why = reply.error().detail;
    open.pop_front();
  }
}

/// One round of as many threads as there are calls, but not more than `callers_max`.
[[nodiscard]] round_figures call_from_threads(const node& leader, std::size_t outstanding) {
  std::vector<round_figures> parts(std::min(outstanding, callers_max));
  std::vector<std::jthread> threads;
  const auto began = clock::now();
  for (auto& part : parts)
    threads.emplace_back([&] { part = call(leader, outstanding / parts.size(), 300ms); });
  threads.clear();
  round_figures all{.took = clock::now() - began};
  for (const auto& part : parts) {
    all.waits.insert(all.waits.end(), part.waits.begin(), part.waits.end());
    if (part.failed != 0)
      throw std::runtime_error{std::to_string(part.failed) + " commands failed: " + part.why};
  }
  return all;
}

/// Commands at the leader, `range(1)` at a time, in memory or on disk.
void measure(benchmark::State& state) {
  std::optional<scratch_directory> disk;
  if (state.range(0) != 0)
    disk.emplace(disk_to_measure());
  const auto directory = [&](const char* name) { return disk ? disk->make(name) : std::string{}; };
  const echo_process echo;
  remote_follower second{"second", directory("second")};
  remote_follower third{"third", directory("third")};

  understudy::networked_config config;
  caf::actor_system system{config};
  auto options = tcp_node("first", directory("first"));
  options.found = true;
  const node leader = checked(understudy::spawn_node<parcel_counter>(system, std::move(options)));
  second.enter(leader);
  third.enter(leader);
  const auto is_settled = [](const understudy::node_status& now) {
    return now.role == understudy::role::leader && now.voters.size() == 3 && now.plan_settled;
  };
  static_cast<void>(checked(leader.wait_until(is_settled, 30s)));

  const auto outstanding = static_cast<std::size_t>(state.range(1));
  static_cast<void>(call_from_threads(leader, outstanding)); // memory and caches
  series commands;
  std::vector<double> ping_pongs;
  std::vector<double> ratios;
  for (auto round : state) {
    const auto bare = write_for(
        1, [&](std::size_t) { return echo.caller(); }, 100ms);
    auto seen = call_from_threads(leader, outstanding);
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
}

void commands(benchmark::State& state) {
  guarded(state, [&] { measure(state); });
}

void loads(benchmark::internal::Benchmark* of) {
  of->ArgNames({"durable", "outstanding"})->Iterations(rounds)->UseManualTime();
  for (const std::int64_t durable : {0, 1})
    for (const std::int64_t outstanding : {1, 64, 256, 1'024})
      of->Args({durable, outstanding});
}

BENCHMARK(commands)->Apply(loads)->Unit(benchmark::kMicrosecond);

} // namespace embedded_bench
