// SPDX-License-Identifier: BSL-1.0
//
// Compares nodes in separate processes with etcd and Redis, which `tools/setup --benchmarks`
// installs. Everything runs on this host with default settings. Values have 256 bytes by default.
//
//   failover   The time from killing the leader (SIGKILL) until another node acknowledges a new
//              write over HTTP. `ms` is the median of the trials, with `p99_ms`, `min_ms` and
//              `max_ms`. `listener`: three voters and a listener, and a new node replaces the
//              killed node. `durable`: three nodes with directories, and the killed node restarts.
//              `etcd`: three members on that disk, and the killed member restarts. `silent` and
//              `etcd_silent`: the leader is paused (SIGSTOP), so its connections stay open, as when
//              its host dies. `silent_fast`: the nodes have the fast profile. `etcd_silent_tuned`:
//              etcd has the default timers of the nodes. `stall_ms` is the host's share: the worst
//              delay of a 1 ms timer, as the median of the trials.
//
//   large_failover
//              The same with `megabytes` in values of 100 kB, at three voters without directories.
//              `memory_mb` is the resident memory of the killed leader.
//
//   writes     `callers` threads write over HTTP, spread over the nodes, each with one open write.
//              Rounds of the nodes and of etcd alternate. `per_s`, `p50_us` and `p99_us` describe
//              the nodes, and `etcd_...` describes etcd. `ratio` is the median ratio of the rates.
//              `memory`: the nodes have no directories, and etcd uses a RAM disk. `durable`: both
//              use UNDERSTUDY_BENCH_DIR, or the system's directory for temporary files.
//
//   server     One thread keeps a request open on each of `connections` connections to the leader.
//              Each connection has its own key, with 100 bytes. Rounds of the nodes, Redis and etcd
//              alternate, all with three processes and their data in memory. `writes`: Redis gets
//              `WAIT 1` after each. `reads` are linearizable, except in Redis. `of_redis` and
//              `of_etcd` are the median ratios of the rates. `failed` counts refused requests and
//              broken connections in all rounds, and should be 0.
//
//   kernel     The writes of `server`. `sleeps` and `system_calls` are those of all three nodes for
//              one write, including their polls. `system_calls` needs root and tracefs.
//
//   watchers   The writes of `server` at two clusters in turn. At one leader, 1,000 streams watch
//              other prefixes. `cpu_us` is that leader's processor time for a write, and
//              `cpu_ratio` divides it by the time at the leader without watchers.
//
//   beside     One connection writes at the leader, in turn alone and beside the callers of
//              neighbors.hpp. `p50_us` and `p99_us` are its latencies beside them, and
//              `alone_...` those without them.
//
//   client     Like `writes`, but through the library's client. etcd still uses its JSON gateway,
//              for lack of a C++ client. So the ratio applies to C++ programs, and does not show
//              the limit of etcd.
//
//   loopback   The limit of the host. `callers` threads each send 256 bytes at a time to an echo
//              process.
//
//   rolling    New processes replace five nodes (three voters) one by one, the oldest last. Four
//              callers each write every 4 ms. An old node leaves (SIGTERM) or is killed once the
//              new node has entered. `leave` and `kill` use the library's client, which starts with
//              five nodes and discovers the rest. `leave_http` and `kill_http` use HTTP, and try
//              the next node after a failure or 250 ms. `etcd_leave` and `etcd_kill` do so with
//              three etcd members. A learner is added and promoted, then the old member is ended
//              and removed. `gap_ms` is the longest time between two acknowledged writes, as the
//              median of the rounds. `wait_max_ms` is the highest latency. `failed` should be 0.
//
//   listeners  500 writes a second at three voters, alternately with and without listeners.
//              `cpu_us` and `sent` (bytes) are the leader's cost per write with listeners.
//              `cpu_ratio` and `sent_ratio` divide that by the cost without listeners.
//
// `Time` is that of one write, one failover, or all replacements. Use
// --benchmark_counters_tabular=true for a table, or --benchmark_format=json for JSON.

#include <benchmark/benchmark.h>

#include "support/echo_process.hpp"
#include "support/etcd_processes.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/http_load.hpp"
#include "support/kernel_counts.hpp"
#include "support/neighbors.hpp"
#include "support/node_cost.hpp"
#include "support/node_processes.hpp"
#include "support/own_client.hpp"
#include "support/paced_writers.hpp"
#include "support/process_memory.hpp"
#include "support/redis_processes.hpp"
#include "support/replacement.hpp"
#include "support/scratch_directory.hpp"
#include "support/served_store.hpp"
#include "support/socket_load.hpp"
#include "support/write_load.hpp"
#include <demo/stall_meter.hpp>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace processes_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

constexpr std::int64_t trials = 20;
constexpr std::int64_t rounds = 5;
constexpr auto length = 1s;

/// Returns the path of a RAM disk.
[[nodiscard]] std::filesystem::path memory_disk() {
  const std::filesystem::path shared{"/dev/shm"};
  if (!std::filesystem::is_directory(shared))
    throw std::runtime_error{"there is no /dev/shm for etcd's files"};
  return shared;
}

[[nodiscard]] std::unique_ptr<etcd_processes> make_etcd(const std::filesystem::path& directory,
                                                        std::vector<std::string> flags = {}) {
  return std::make_unique<etcd_processes>(etcd_processes::program(), 3, directory,
                                          std::move(flags));
}

// -- failover -------------------------------------------------------------------------------------

enum class kind { listener, durable, etcd, silent, silent_fast, etcd_silent, etcd_silent_tuned };

[[nodiscard]] std::unique_ptr<served_store> make_store(kind what) {
  switch (what) {
  case kind::listener:
  case kind::silent:
    return std::make_unique<node_processes>(UNDERSTUDY_NODE_PROGRAM, node_processes::seats + 1);
  case kind::silent_fast:
    return std::make_unique<node_processes>(UNDERSTUDY_NODE_PROGRAM, node_processes::seats + 1,
                                            std::nullopt, node_setup{{"--timing", "fast"}});
  case kind::durable:
    return std::make_unique<node_processes>(UNDERSTUDY_NODE_PROGRAM, node_processes::seats,
                                            disk_to_measure());
  case kind::etcd:
  case kind::etcd_silent:
    return make_etcd(disk_to_measure());
  case kind::etcd_silent_tuned:
    return make_etcd(disk_to_measure(), {"--heartbeat-interval=50", "--election-timeout=300"});
  }
  throw std::runtime_error{"unlisted"};
}

void failover(benchmark::State& state, kind what) {
  guarded(state, [&] {
    const auto store = make_store(what);
    const bool is_silent = what != kind::listener && what != kind::durable && what != kind::etcd;
    demo::stall_meter stalls;
    std::vector<double> took;
    std::vector<double> stalled;
    for (auto _ : state) {
      stalls.take();
      took.push_back(time_to_next_write(*store, is_silent).count());
      stalled.push_back(stalls.take().count());
      state.SetIterationTime(took.back() / 1e3);
      store->restore();
    }
    state.counters["ms"] = median(took);
    state.counters["p99_ms"] = quantile(took, 0.99);
    state.counters["min_ms"] = std::ranges::min(took);
    state.counters["max_ms"] = std::ranges::max(took);
    state.counters["stall_ms"] = median(stalled);
  });
}

BENCHMARK_CAPTURE(failover, listener, kind::listener)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, durable, kind::durable)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, etcd, kind::etcd)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, silent, kind::silent)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, silent_fast, kind::silent_fast)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, etcd_silent, kind::etcd_silent)->Iterations(trials)->UseManualTime();
BENCHMARK_CAPTURE(failover, etcd_silent_tuned, kind::etcd_silent_tuned)
    ->Iterations(trials)
    ->UseManualTime();

void large_failover(benchmark::State& state) {
  guarded(state, [&] {
    node_processes nodes{UNDERSTUDY_NODE_PROGRAM, node_processes::seats};
    auto line = connection_to(nodes.doors()[nodes.leader()]);
    const std::string value(100'000, 'v');
    for (std::int64_t key = 0; key < state.range(0) * 10; ++key)
      if (!nodes.put(line, "large" + std::to_string(key), value))
        throw std::runtime_error{"a write has failed"};
    std::vector<double> took;
    std::vector<double> memory;
    for (auto _ : state) {
      memory.push_back(resident_bytes(nodes.process_of(nodes.leader())) / 1e6);
      took.push_back(time_to_next_write(nodes, false).count());
      state.SetIterationTime(took.back() / 1e3);
      nodes.restore();
    }
    state.counters["ms"] = median(took);
    state.counters["min_ms"] = std::ranges::min(took);
    state.counters["max_ms"] = std::ranges::max(took);
    state.counters["memory_mb"] = median(memory);
  });
}

BENCHMARK(large_failover)
    ->ArgName("megabytes")
    ->ArgsProduct({{0, 100, 1'000}})
    ->Iterations(7)
    ->UseManualTime();

// -- writes ---------------------------------------------------------------------------------------

enum class medium { memory, disk };

/// Returns a caller that writes 256 bytes under its own key.
[[nodiscard]] one_write over_http(const served_store& store, std::size_t caller) {
  const auto doors = store.doors();
  auto line = std::make_shared<httplib::Client>(connection_to(doors[caller % doors.size()]));
  return [&store, line, key = "caller" + std::to_string(caller), value = std::string(256, 'v')] {
    return store.put(*line, key, value);
  };
}

/// Takes turns between `ours(caller)` and etcd.
template <class Ours>
void compare(benchmark::State& state, const served_store& etcd, const Ours& ours) {
  const auto callers = static_cast<std::size_t>(state.range(0));
  const auto theirs = [&](std::size_t caller) { return over_http(etcd, caller); };
  const auto measure = [&](const std::function<one_write(std::size_t)>& make) {
    auto round = write_for(callers, make, length);
    if (round.failed != 0)
      throw std::runtime_error{std::to_string(round.failed) + " writes failed"};
    return round;
  };

  static_cast<void>(measure(ours)); // warms up memory and caches
  static_cast<void>(measure(theirs));
  series of_ours;
  series of_etcd;
  std::vector<double> ratios;
  for (auto _ : state) {
    auto etcd_round = measure(theirs);
    auto our_round = measure(ours);
    ratios.push_back(our_round.per_second() / etcd_round.per_second());
    state.SetIterationTime(1 / our_round.per_second());
    of_etcd.add(std::move(etcd_round));
    of_ours.add(std::move(our_round));
  }
  const auto report = [&](const std::string& prefix, const series& s) {
    state.counters[prefix + "per_s"] = s.per_second();
    state.counters[prefix + "p50_us"] = s.wait(0.5).count();
    state.counters[prefix + "p99_us"] = s.wait(0.99).count();
  };
  report("", of_ours);
  report("etcd_", of_etcd);
  state.counters["ratio"] = median(ratios);
  state.counters["ratio_min"] = std::ranges::min(ratios);
  state.counters["ratio_max"] = std::ranges::max(ratios);
}

[[nodiscard]] std::unique_ptr<node_processes> make_nodes(medium where) {
  return std::make_unique<node_processes>(UNDERSTUDY_NODE_PROGRAM, node_processes::seats,
                                          where == medium::disk ? std::optional{disk_to_measure()}
                                                                : std::nullopt);
}

void writes(benchmark::State& state, medium where) {
  guarded(state, [&] {
    const auto etcd = make_etcd(where == medium::disk ? disk_to_measure() : memory_disk());
    const auto nodes = make_nodes(where);
    compare(state, *etcd, [&](std::size_t caller) { return over_http(*nodes, caller); });
  });
}

void loopback(benchmark::State& state) {
  guarded(state, [&] {
    const echo_process echo;
    const auto callers = static_cast<std::size_t>(state.range(0));
    series all;
    for (auto _ : state) {
      auto round = write_for(callers, [&](std::size_t) { return echo.caller(); }, length);
      if (round.failed != 0)
        throw std::runtime_error{"the echo has failed"};
      state.SetIterationTime(1 / round.per_second());
      all.add(std::move(round));
    }
    state.counters["per_s"] = all.per_second();
    state.counters["p50_us"] = all.wait(0.5).count();
    state.counters["p99_us"] = all.wait(0.99).count();
  });
}

void client(benchmark::State& state, medium where) {
  guarded(state, [&] {
    const auto etcd = make_etcd(where == medium::disk ? disk_to_measure() : memory_disk());
    const auto nodes = make_nodes(where);
    const own_client calls{*nodes};
    compare(state, *etcd, [&](std::size_t caller) { return calls.caller(caller); });
  });
}

void loads(benchmark::internal::Benchmark* of) {
  of->ArgName("callers")->Arg(1)->Arg(64)->Arg(256)->Iterations(rounds)->UseManualTime();
}

BENCHMARK(loopback)->Apply(loads);
BENCHMARK_CAPTURE(writes, memory, medium::memory)->Apply(loads);
BENCHMARK_CAPTURE(writes, durable, medium::disk)->Apply(loads);
BENCHMARK_CAPTURE(client, memory, medium::memory)->Apply(loads);
BENCHMARK_CAPTURE(client, durable, medium::disk)->Apply(loads);

// -- many connections -----------------------------------------------------------------------------

enum class request_kind { write, read };

const std::string small_value(100, 'v');

[[nodiscard]] std::string key_of(std::size_t caller) {
  return "caller" + std::to_string(caller);
}

[[nodiscard]] socket_load load_of(served_store& store, request_kind what) {
  const auto next = [&store, what](std::size_t caller) {
    return what == request_kind::write ? store.put_request(key_of(caller), small_value)
                                       : store.get_request(key_of(caller));
  };
  return {store.doors()[store.leader()], next, http_response};
}

[[nodiscard]] socket_load load_of(const redis_processes& redis, request_kind what) {
  if (what == request_kind::read)
    return redis.reads([](std::size_t caller) { return redis_command({"GET", key_of(caller)}); });
  return redis.writes(
      [](std::size_t caller) { return redis_command({"SET", key_of(caller), small_value}); });
}

/// One of the servers in a comparison, with its rounds.
class contestant {
public:
  /// Writes the keys of all connections.
  template <class Store>
  contestant(Store& store, request_kind what, std::size_t connections)
      : load_{load_of(store, what)}, connections_{connections} {
    count_failures(socket_callers{load_of(store, request_kind::write), connections}.run(0s));
  }

  /// Returns the rate of a round. Its time begins when the server has answered each connection.
  double run_round() {
    socket_callers callers{load_, connections_};
    count_failures(callers.run(0s));
    auto round = callers.run(length);
    count_failures(round);
    const auto rate = round.per_second();
    rounds_.add(std::move(round));
    return rate;
  }

  void report(benchmark::State& state, const std::string& prefix) const {
    state.counters[prefix + "per_s"] = rounds_.per_second();
    state.counters[prefix + "p99_us"] = rounds_.wait(0.99).count();
    state.counters[prefix + "failed"] = static_cast<double>(failed_);
  }

private:
  void count_failures(const round_figures& round) {
    failed_ += round.failed;
    if (round.failed != 0)
      std::cerr << round.failed << " requests failed. The first: " << round.why << '\n';
  }

  socket_load load_;
  std::size_t connections_;
  series rounds_;
  std::size_t failed_ = 0;
};

void server(benchmark::State& state, request_kind what) {
  guarded(state, [&] {
    raise_descriptor_limit();
    const auto connections = static_cast<std::size_t>(state.range(0));
    const auto nodes = make_nodes(medium::memory);
    const redis_processes redis;
    const auto etcd = make_etcd(memory_disk());
    contestant ours{*nodes, what, connections};
    contestant at_redis{redis, what, connections};
    contestant at_etcd{*etcd, what, connections};
    std::vector<double> of_redis;
    std::vector<double> of_etcd;
    for (auto _ : state) {
      const auto rate = ours.run_round();
      of_redis.push_back(rate / at_redis.run_round());
      of_etcd.push_back(rate / at_etcd.run_round());
      state.SetIterationTime(1 / rate);
    }
    ours.report(state, "");
    at_redis.report(state, "redis_");
    at_etcd.report(state, "etcd_");
    state.counters["of_redis"] = median(of_redis);
    state.counters["of_etcd"] = median(of_etcd);
  });
}

/// Returns the leader's processor time for a write.
[[nodiscard]] microseconds cost_of_write(node_processes& nodes, std::size_t connections) {
  const auto process = nodes.process_of(nodes.leader());
  socket_callers callers{load_of(nodes, request_kind::write), connections};
  const auto before = processor_time_of(process);
  const auto round = callers.run(length);
  if (round.failed != 0)
    throw std::runtime_error{"a write has failed: " + round.why};
  return (processor_time_of(process) - before) / static_cast<double>(round.waits.size());
}

void kernel(benchmark::State& state) {
  guarded(state, [&] {
    const auto nodes = make_nodes(medium::memory);
    socket_callers callers{load_of(*nodes, request_kind::write),
                           static_cast<std::size_t>(state.range(0))};
    kernel_counts counts;
    for (std::size_t i = 0; i < nodes->doors().size(); ++i)
      counts.add(nodes->process_of(i));
    double writes = 0;
    for (auto _ : state) {
      const auto round = callers.run(length);
      writes += static_cast<double>(round.waits.size());
      state.SetIterationTime(1 / round.per_second());
    }
    state.counters["sleeps"] = counts.sleeps() / writes;
    if (counts.system_calls() > 0)
      state.counters["system_calls"] = counts.system_calls() / writes;
  });
}

void watchers(benchmark::State& state) {
  guarded(state, [&] {
    raise_descriptor_limit();
    const auto connections = static_cast<std::size_t>(state.range(0));
    const auto plain = make_nodes(medium::memory);
    const auto watched = make_nodes(medium::memory);
    const auto door = watched->doors()[watched->leader()];
    std::vector<request_socket> streams;
    for (int i = 0; i < 1'000; ++i)
      streams.emplace_back(door).ask(http_request("GET /watch?prefix=other" + std::to_string(i)),
                                     http_head);
    std::vector<double> costs;
    std::vector<double> ratios;
    for (auto _ : state) {
      costs.push_back(cost_of_write(*watched, connections).count());
      ratios.push_back(costs.back() / cost_of_write(*plain, connections).count());
      state.SetIterationTime(costs.back() / 1e6);
    }
    state.counters["cpu_us"] = median(costs);
    state.counters["cpu_ratio"] = median(ratios);
  });
}

template <class Neighbors> void beside(benchmark::State& state) {
  guarded(state, [&] {
    raise_descriptor_limit();
    const auto nodes = make_nodes(medium::memory);
    const auto load = load_of(*nodes, request_kind::write);
    Neighbors::prepare(load.port);
    const auto run_round = [&](series& into) {
      auto round = socket_callers{load, 1}.run(length);
      if (round.failed != 0)
        throw std::runtime_error{"a write has failed: " + round.why};
      into.add(std::move(round));
    };
    series alone;
    series together;
    for (auto _ : state) {
      run_round(alone);
      const Neighbors others{load.port};
      run_round(together);
      state.SetIterationTime(1 / together.per_second());
    }
    for (const auto& [prefix, of] : {std::pair{"", &together}, std::pair{"alone_", &alone}}) {
      state.counters[prefix + std::string{"p50_us"}] = of->wait(0.5).count();
      state.counters[prefix + std::string{"p99_us"}] = of->wait(0.99).count();
    }
  });
}

template <std::int64_t... Counts> void with_connections(benchmark::internal::Benchmark* of) {
  of->ArgName("connections")->ArgsProduct({{Counts...}})->Iterations(rounds)->UseManualTime();
}

BENCHMARK_CAPTURE(server, writes, request_kind::write)
    ->Apply(with_connections<1, 64, 1'000, 5'000>);
BENCHMARK_CAPTURE(server, reads, request_kind::read)->Apply(with_connections<1, 64, 1'000, 5'000>);
BENCHMARK(kernel)->Apply(with_connections<1, 64>);
BENCHMARK(watchers)->Apply(with_connections<1, 64>);
BENCHMARK(beside<list_reader>)->Iterations(rounds)->UseManualTime();
BENCHMARK(beside<idle_connections>)->Iterations(rounds)->UseManualTime();
BENCHMARK(beside<stuck_readers>)->Iterations(rounds)->UseManualTime();

// -- rolling replacement --------------------------------------------------------------------------

/// `replace(store)` is a round.
template <class Make, class Replace>
void rolling(benchmark::State& state, const Make& make, const Replace& replace) {
  guarded(state, [&] {
    const auto store = make();
    std::vector<double> gaps;
    std::vector<double> waits;
    std::size_t failed = 0;
    for (auto _ : state) {
      const auto began = std::chrono::steady_clock::now();
      const paced_writers::findings found = replace(*store);
      state.SetIterationTime(seconds{std::chrono::steady_clock::now() - began}.count());
      gaps.push_back(found.longest_gap.count());
      waits.push_back(found.longest_wait.count());
      failed += found.failed;
    }
    state.counters["gap_ms"] = median(gaps);
    state.counters["gap_max_ms"] = std::ranges::max(gaps);
    state.counters["wait_max_ms"] = std::ranges::max(waits);
    state.counters["failed"] = static_cast<double>(failed);
  });
}

[[nodiscard]] std::unique_ptr<node_processes> make_five() {
  return std::make_unique<node_processes>(UNDERSTUDY_NODE_PROGRAM, 5);
}

void rolling_client(benchmark::State& state, int signal) {
  rolling(state, make_five, [&](node_processes& nodes) {
    const own_client calls{nodes};
    return replace_all(nodes, signal, [&](std::size_t i) { return calls.caller(i); }, [] {});
  });
}

template <class Make> void rolling_http(benchmark::State& state, int signal, const Make& make) {
  rolling(state, make, [&](auto& store) { return replace_all_over_http(store, signal); });
}

void rolling_nodes(benchmark::State& state, int signal) {
  rolling_http(state, signal, make_five);
}

void rolling_etcd(benchmark::State& state, int signal) {
  rolling_http(state, signal, [] { return make_etcd(memory_disk()); });
}

BENCHMARK_CAPTURE(rolling_client, leave, SIGTERM)
    ->Name("rolling/leave")
    ->Iterations(rounds)
    ->UseManualTime();
BENCHMARK_CAPTURE(rolling_client, kill, SIGKILL)
    ->Name("rolling/kill")
    ->Iterations(rounds)
    ->UseManualTime();
BENCHMARK_CAPTURE(rolling_nodes, leave, SIGTERM)
    ->Name("rolling/leave_http")
    ->Iterations(rounds)
    ->UseManualTime();
BENCHMARK_CAPTURE(rolling_nodes, kill, SIGKILL)
    ->Name("rolling/kill_http")
    ->Iterations(rounds)
    ->UseManualTime();
BENCHMARK_CAPTURE(rolling_etcd, leave, SIGTERM)
    ->Name("rolling/etcd_leave")
    ->Iterations(rounds)
    ->UseManualTime();
BENCHMARK_CAPTURE(rolling_etcd, kill, SIGKILL)
    ->Name("rolling/etcd_kill")
    ->Iterations(rounds)
    ->UseManualTime();

// -- cost of listeners ----------------------------------------------------------------------------

/// The leader's cost per write at a fixed rate.
struct spending {
  double cpu_us = 0;
  double sent = 0; ///< bytes
};

[[nodiscard]] spending measure_leader(node_processes& nodes) {
  const own_client calls{nodes};
  paced_writers writers{pacers, [&](std::size_t i) { return calls.caller(i); }, 8ms};
  std::this_thread::sleep_for(500ms);
  const auto leader = nodes.leader();
  const auto process = nodes.process_of(leader);
  const auto door = nodes.doors()[leader];
  const auto sent_bytes = [&] { return metric_of(door, "understudy_sent_bytes_total"); };

  const auto sent = sent_bytes();
  const auto cpu = processor_time_of(process);
  const auto answered = writers.answered();
  std::this_thread::sleep_for(2s);
  const auto writes = static_cast<double>(writers.answered() - answered);
  const spending all{microseconds{processor_time_of(process) - cpu}.count() / writes,
                     (sent_bytes() - sent) / writes};
  if (writers.finish().failed != 0)
    throw std::runtime_error{"a write failed"};
  return all;
}

void listeners(benchmark::State& state) {
  guarded(state, [&] {
    node_processes few{UNDERSTUDY_NODE_PROGRAM, node_processes::seats};
    node_processes many{UNDERSTUDY_NODE_PROGRAM,
                        node_processes::seats + static_cast<std::size_t>(state.range(0))};
    std::vector<double> cpu;
    std::vector<double> sent;
    spending last;
    for (auto _ : state) {
      const auto without = measure_leader(few);
      last = measure_leader(many);
      cpu.push_back(last.cpu_us / without.cpu_us);
      sent.push_back(last.sent / without.sent);
      state.SetIterationTime(last.cpu_us / 1e6);
    }
    state.counters["cpu_us"] = last.cpu_us;
    state.counters["sent"] = last.sent;
    state.counters["cpu_ratio"] = median(cpu);
    state.counters["sent_ratio"] = median(sent);
  });
}

BENCHMARK(listeners)->ArgName("listeners")->Arg(4)->Arg(16)->Iterations(rounds)->UseManualTime();

} // namespace processes_bench
