// SPDX-License-Identifier: BSL-1.0
//
// Measures linearizable reads over HTTP at the listeners of three voters, which are `node`
// processes without directories.
//
// Two clusters take turns. The first has the defaults. In the second the leader runs each read: it
// gets `consistency=leader`, or consists of the older program that UNDERSTUDY_OTHER_NODE names. A
// counter `..._ratio` divides the first by the second, as the median of the pairs.
//
//   leader_us   the leader's processor time for a read, with 64 connections at each listener
//   all_us      the same for all nodes together
//   forwarded   the share of these reads that the leader has run
//   p50_us, p99_us
//               the latency of a single connection
//
// With `writes`, one caller also writes at the leader every 0.5 ms. The processor times then
// include the writes.

#include <benchmark/benchmark.h>

#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/http_load.hpp"
#include "support/node_cost.hpp"
#include "support/node_processes.hpp"
#include "support/socket_load.hpp"

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <future>
#include <map>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace reads_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

constexpr auto length = 500ms;

class cluster {
public:
  cluster(const std::string& program, std::string target, const benchmark::State& state)
      : nodes_{program, node_processes::seats + static_cast<std::size_t>(state.range(0))},
        target_{std::move(target)}, writes_{state.range(2) != 0} {
    const std::string value(static_cast<std::size_t>(state.range(1)), 'v');
    request_socket{nodes_.doors()[leader_]}.ask(nodes_.put_request("read", value), http_response);
  }

  [[nodiscard]] std::map<std::string, double> measure() const {
    const auto many = run(64);
    const auto single = run(1);
    const auto count = static_cast<double>(many.waits.size());
    return {{"leader", many.leader.count() / count},
            {"all", many.all.count() / count},
            {"p50", microseconds{median(single.waits)}.count()},
            {"p99", microseconds{quantile(single.waits, 0.99)}.count()}};
  }

  [[nodiscard]] double forwarded_share() const {
    const auto door = nodes_.doors().back();
    const auto forwarded = metric_of(door, "understudy_reads_forwarded_total");
    return forwarded / (forwarded + metric_of(door, "understudy_reads_local_total"));
  }

private:
  struct round {
    microseconds leader{0};
    microseconds all{0};
    std::vector<std::chrono::nanoseconds> waits = {};
  };

  [[nodiscard]] round times_so_far() const {
    round spent{processor_time_of(nodes_.process_of(leader_))};
    for (std::size_t i = 0; i < nodes_.doors().size(); ++i)
      spent.all += processor_time_of(nodes_.process_of(i));
    return spent;
  }

  void write_steadily() const {
    request_socket line{nodes_.doors()[leader_]};
    const auto began = std::chrono::steady_clock::now();
    int count = 0;
    while (std::chrono::steady_clock::now() < began + length) {
      line.ask(nodes_.put_request("written", "v"), http_response);
      std::this_thread::sleep_until(began + ++count * 500us);
    }
  }

  /// A single connection calls only the last listener.
  [[nodiscard]] round run(std::size_t connections) const {
    const auto doors = nodes_.doors();
    const auto next = [this](std::size_t) { return nodes_.get_request(target_); };
    const auto before = times_so_far();
    std::vector<std::future<round_figures>> readers;
    for (auto i = connections > 1 ? node_processes::seats : doors.size() - 1; i < doors.size(); ++i)
      readers.push_back(std::async(std::launch::async, [&, i] {
        return socket_callers{{doors[i], next, http_response}, connections}.run(length);
      }));
    if (writes_)
      write_steadily();
    round done;
    for (auto& one : readers) {
      const auto seen = one.get();
      if (seen.failed != 0)
        throw std::runtime_error{"a read has failed: " + seen.why};
      done.waits.insert(done.waits.end(), seen.waits.begin(), seen.waits.end());
    }
    const auto after = times_so_far();
    done.leader = after.leader - before.leader;
    done.all = after.all - before.all;
    return done;
  }

  node_processes nodes_;
  std::string target_;
  bool writes_;
  std::size_t leader_ = nodes_.leader();
};

void reads(benchmark::State& state) {
  guarded(state, [&] {
    const char* older = std::getenv("UNDERSTUDY_OTHER_NODE");
    const cluster ours{UNDERSTUDY_NODE_PROGRAM, "read", state};
    const cluster other{older ? older : UNDERSTUDY_NODE_PROGRAM,
                        older ? "read" : "read?consistency=leader", state};
    std::map<std::string, std::vector<double>> figures;
    for (auto _ : state) {
      const auto compared = other.measure();
      for (const auto& [name, value] : ours.measure()) {
        figures[name + "_us"].push_back(value);
        figures[name + "_ratio"].push_back(value / compared.at(name));
      }
      state.SetIterationTime(figures["p50_us"].back() / 1e6);
    }
    for (const auto& [name, all] : figures)
      state.counters[name] = median(all);
    state.counters["forwarded"] = ours.forwarded_share();
  });
}

BENCHMARK(reads)
    ->ArgNames({"listeners", "bytes", "writes"})
    ->ArgsProduct({{1}, {100, 10'000}, {0, 1}})
    ->ArgsProduct({{3, 6}, {100}, {0}})
    ->Iterations(7)
    ->UseManualTime();

} // namespace reads_bench
