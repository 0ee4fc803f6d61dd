// SPDX-License-Identifier: BSL-1.0
//
// Measures the time to replace a voter, and the delays that a writer sees meanwhile.
//
// The nodes have default settings, except that `max_voters` is 3. Counters are in milliseconds: the
// median, minimum and maximum of the trials.
//
//   successor    The time from the signal to a follower until three ready voters stand again. The
//                nodes are `node` processes without a drain, and hold `mb` megabytes in values of
//                100 kB. `stop_...` is SIGTERM, and `crash_...` is SIGKILL. `..._listener_ms`: a
//                fourth node has pulled everything. `..._new_ms`: an empty node starts with the
//                signal. `etcd_ms`: a killed member is removed at once, and a learner is added and
//                promoted. Without `durable`, etcd has its files on a RAM disk. All take turns.
//                `silent_listener_ms` is the time after SIGSTOP, which closes no connection.
//
// In the other benchmarks, all nodes run in one process, and store parcels of 1 KiB.
//
//   swap         A voter departs, and a fourth node with all data takes its seat. The time starts
//                when any node reports the committed mark (`roster_changed`). It ends at the fourth
//                node's last `voters_changed`. Events arrive with a delay, so this may be slightly
//                short. `from_call_ms` starts at the call instead, and is an upper bound.
//                `answer_ms` is the time until `evict` or `leave` completes.
//   write_gap    A client writes every 0.5 ms through a follower that stays, with at most 16 open
//                writes. `gap_ms` is the longest time between two replies around the disruption.
//                `wait_ms` is the highest latency of a write. A new node replaces each departed
//                node, so every trial starts with three voters and a listener.
//
// `stall_ms` is the worst delay of a 1 ms timer in the trial. The host may have caused that much of
// a gap. `nothing` shows the gap without a disruption.
//
// `Time` is the mean of each benchmark's first measurement. Use --benchmark_counters_tabular=true
// for a table, or --benchmark_format=json for JSON.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/changing_group.hpp"
#include "support/etcd_processes.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include "support/node_processes.hpp"
#include "support/parcel_store.hpp"
#include "support/steady_writer.hpp"
#include <demo/stall_meter.hpp>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace step_in_bench {

using namespace benchmarks;
using namespace std::chrono_literals;
using demo::stall_meter;
using event = understudy::node_event::kind;

constexpr std::size_t small_megabytes = 1; ///< used if the size of the state does not matter
constexpr std::chrono::milliseconds patience = changing_group::patience;

moment clock_now() {
  return std::chrono::steady_clock::now();
}

/// Reports the median, minimum and maximum.
void report(benchmark::State& state, const std::string& name, const std::vector<double>& values) {
  if (values.empty())
    return;
  state.counters[name] = median(values);
  state.counters[name + "_min"] = std::ranges::min(values);
  state.counters[name + "_max"] = std::ranges::max(values);
}

// -- successor ------------------------------------------------------------------------------------

/// The small writes at the end let etcd cut its log, because it sends a snapshot faster.
void fill_store(served_store& store, std::int64_t megabytes) {
  constexpr std::int64_t small_writes = 6'000;
  const std::string value(100'000, 'v');
  auto line = connection_to(store.doors()[store.leader()]);
  for (std::int64_t left = 10 * megabytes + small_writes; left > 0; --left)
    if (!store.put(line, std::to_string(left), left > small_writes ? value : "v"))
      throw std::runtime_error{"a write has failed"};
}

void successor(benchmark::State& state) {
  guarded(state, [&] {
    const auto disk = state.range(1) != 0 ? std::optional{disk_to_measure()} : std::nullopt;
    node_processes nodes{UNDERSTUDY_NODE_PROGRAM, node_processes::seats, disk, {{"--drain", "0s"}}};
    etcd_processes etcd{etcd_processes::program(),
                        node_processes::seats,
                        disk.value_or("/dev/shm"),
                        {"--snapshot-count=1000", "--strict-reconfig-check=false"}};
    fill_store(nodes, state.range(0));
    fill_store(etcd, state.range(0));
    std::map<std::string, std::vector<double>> times;
    const auto note
        = [&](const std::string& name, milliseconds took) { times[name].push_back(took.count()); };
    for (auto _ : state) {
      for (const auto& [name, signal] : {std::pair{"stop", SIGTERM}, std::pair{"crash", SIGKILL}}) {
        nodes.add();
        note(name + std::string{"_listener_ms"}, nodes.replace_follower(signal));
        note(name + std::string{"_new_ms"}, nodes.replace_follower(signal));
      }
      nodes.add();
      note("silent_listener_ms", nodes.replace_follower(SIGSTOP));
      note("etcd_ms", etcd.replace_follower());
      state.SetIterationTime(times["stop_listener_ms"].back() / 1e3);
    }
    for (const auto& [name, all] : times)
      report(state, name, all);
  });
}

BENCHMARK(successor)
    ->ArgNames({"mb", "durable"})
    ->ArgsProduct({{100, 1'000}, {0, 1}})
    ->Iterations(3)
    ->UseManualTime();

// -- swap -----------------------------------------------------------------------------------------

/// The way in which a voter departs.
enum class departure { follower_is_evicted, follower_leaves, leader_leaves };

/// The measurements of one swap.
struct swap_figures {
  milliseconds from_mark{0};
  milliseconds from_call{0};
  milliseconds answer{0};
};

swap_figures swap_once(changing_group& nodes, departure how) {
  const auto everybody = nodes.all();
  const auto leader = nodes.leader();
  const auto listener = nodes.listener();
  const auto goes = how == departure::leader_leaves ? leader : nodes.followers().front();

  const auto begin = clock_now();
  if (how == departure::follower_is_evicted)
    static_cast<void>(checked(leader.node.evict(goes.node.id()), patience));
  else if (const auto left = checked(goes.node.leave(), patience);
           left.how != understudy::leave_outcome::left)
    throw std::runtime_error{"a node could not leave: " + left.detail};
  const milliseconds answer = clock_now() - begin;
  nodes.heal(goes);
  nodes.strike(goes);
  changing_group::end(goes);
  nodes.settle();

  auto mark = listener.events->first(event::roster_changed, begin);
  const auto seat = listener.events->last(event::voters_changed, begin);
  if (!mark || !seat)
    throw std::runtime_error{"a mark or a change of voters was not told of"};
  for (const auto& p : everybody)
    if (const auto told = p.events->first(event::roster_changed, begin))
      mark = std::min(*mark, *told);
  return {*seat - *mark, *seat - begin, answer};
}

/// Three voters, a listener that has caught up, and a meter for stalls of the host.
struct full_house {
  understudy::config config = {};
  caf::actor_system system{config};
  changing_group nodes{system, changing_group::seats + 1};
  stall_meter stalls = {};

  full_house() {
    fill(nodes.leader().node, small_megabytes);
    nodes.settle();
  }
};

void swap(benchmark::State& state, departure how) {
  guarded(state, [&] {
    full_house house;
    auto& nodes = house.nodes;
    auto& stalls = house.stalls;
    std::vector<double> from_mark;
    std::vector<double> from_call;
    std::vector<double> answers;
    std::vector<double> stalled;
    for (auto _ : state) {
      stalls.take();
      const auto figures = swap_once(nodes, how);
      from_mark.push_back(figures.from_mark.count());
      from_call.push_back(figures.from_call.count());
      answers.push_back(figures.answer.count());
      stalled.push_back(stalls.take().count());
      state.SetIterationTime(from_mark.back() / 1e3);
      nodes.add();
      nodes.settle();
    }
    report(state, "swap_ms", from_mark);
    report(state, "from_call_ms", from_call);
    report(state, "answer_ms", answers);
    report(state, "stall_ms", stalled);
  });
}

BENCHMARK_CAPTURE(swap, follower_is_evicted, departure::follower_is_evicted)
    ->Iterations(20)
    ->UseManualTime();
BENCHMARK_CAPTURE(swap, follower_leaves, departure::follower_leaves)
    ->Iterations(20)
    ->UseManualTime();
BENCHMARK_CAPTURE(swap, leader_leaves, departure::leader_leaves)->Iterations(20)->UseManualTime();

// -- write gap ------------------------------------------------------------------------------------

enum class happening {
  nothing,
  leader_leaves,
  follower_leaves,
  leadership_moves,
  leader_crashes, ///< its connections break, which is detected immediately
  leader_freezes  ///< its connections stay open, so only a timeout detects it
};

/// The nodes' roles in a trial.
struct parts {
  performer leader;
  performer other; ///< a follower: it leaves, or leads next
  performer stays; ///< a follower: the writer connects to it
};

/// Causes the disruption, and waits until the cluster has recovered.
void bring_about(happening what, const changing_group& nodes, const parts& who) {
  const auto leave = [&](const performer& goes) {
    if (const auto left = checked(goes.node.leave(), patience);
        left.how != understudy::leave_outcome::left)
      throw std::runtime_error{"a node could not leave: " + left.detail};
    nodes.heal(goes);
  };
  switch (what) {
  case happening::nothing:
    return;
  case happening::leader_leaves:
    return leave(who.leader);
  case happening::follower_leaves:
    return leave(who.other);
  case happening::leadership_moves:
    static_cast<void>(checked(who.leader.node.transfer_leadership(who.other.node.id()), patience));
    return nodes.await("leadership does not move",
                       [&] { return who.stays.node.status().leader == who.other.node.id(); });
  case happening::leader_crashes:
    understudy::testing::crash(who.leader.node);
    return nodes.heal(who.leader);
  case happening::leader_freezes:
    understudy::testing::freeze(who.leader.node);
    return nodes.await("no node leads", [&] {
      const auto now = who.stays.node.status();
      return now.leader && now.leader != who.leader.node.id();
    });
  }
}

/// The measurements of one trial.
struct gap_figures {
  milliseconds gap{0};
  milliseconds wait{0};
  milliseconds stall{0};
};

gap_figures gap_once(caf::actor_system& system, const changing_group& nodes, const parts& who,
                     happening what, stall_meter& stalls) {
  constexpr std::size_t some = 100; // writes, which take 50 ms
  steady_writer writer{system, nodes.contacts(who.stays)};
  writer.await_writes(some);
  stalls.take();
  const auto begin = clock_now();
  bring_about(what, nodes, who);
  writer.await_writes(some);
  const auto end = clock_now();
  const auto stall = stalls.take();
  const auto& book = writer.finish();
  return {book.longest_gap(begin, end), book.longest_wait(begin, end), stall};
}

/// Replaces the departed node with a new node. Crashes a frozen node, so that the cluster evicts it
/// immediately.
void restore(changing_group& nodes, const parts& who, happening what) {
  if (what == happening::nothing || what == happening::leadership_moves)
    return nodes.settle();
  const auto& gone = what == happening::follower_leaves ? who.other : who.leader;
  nodes.strike(gone);
  changing_group::end(gone);
  nodes.settle();
  nodes.add();
  nodes.settle();
}

void write_gap(benchmark::State& state, happening what) {
  guarded(state, [&] {
    full_house house;
    auto& nodes = house.nodes;
    auto& stalls = house.stalls;
    std::vector<double> gaps;
    std::vector<double> waits;
    std::vector<double> stalled;
    for (auto _ : state) {
      const auto followers = nodes.followers();
      const parts who{nodes.leader(), followers.front(), followers.back()};
      const auto figures = gap_once(house.system, nodes, who, what, stalls);
      gaps.push_back(figures.gap.count());
      waits.push_back(figures.wait.count());
      stalled.push_back(figures.stall.count());
      state.SetIterationTime(gaps.back() / 1e3);
      restore(nodes, who, what);
    }
    report(state, "gap_ms", gaps);
    report(state, "wait_ms", waits);
    report(state, "stall_ms", stalled);
  });
}

void trials(benchmark::internal::Benchmark* of) {
  of->Iterations(20)->UseManualTime();
}

BENCHMARK_CAPTURE(write_gap, nothing, happening::nothing)->Apply(trials);
BENCHMARK_CAPTURE(write_gap, leader_leaves, happening::leader_leaves)->Apply(trials);
BENCHMARK_CAPTURE(write_gap, follower_leaves, happening::follower_leaves)->Apply(trials);
BENCHMARK_CAPTURE(write_gap, leadership_moves, happening::leadership_moves)->Apply(trials);
BENCHMARK_CAPTURE(write_gap, leader_crashes, happening::leader_crashes)->Apply(trials);
BENCHMARK_CAPTURE(write_gap, leader_freezes, happening::leader_freezes)->Apply(trials);

} // namespace step_in_bench
