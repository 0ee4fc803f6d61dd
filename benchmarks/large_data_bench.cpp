// SPDX-License-Identifier: BSL-1.0
//
// The waits of callers and the memory of nodes with much data. Everything runs on this host, once.
// Directories are in UNDERSTUDY_BENCH_DIR, or in the system's directory for temporary files.
// UNDERSTUDY_BENCH_MB replaces all sizes, for a quick trial.
//
//   table/N/   Three durable `node` processes hold N MB in values of 500 bytes. The selected rows
//              of one size share a cluster. Each node receives a write and a local read every
//              10 ms. `write_ms` and `read_ms` are the longest waits, and `failed` should be 0.
//              `memory` and `peak` are the resident memory of the largest node, in multiples of
//              the table's keys and values. `s` is the time of the whole step.
//
//                fill         the library's client writes all keys
//                rest         the nodes are idle
//                snapshot     all nodes take a snapshot at once
//                newcomer     a fourth node enters and becomes ready
//                backup       a follower sends a backup; `nodectl_mb` is the peak of nodectl
//                restore      `nodectl restore` runs until the new node is ready
//                replacement  new nodes replace all three, as in processes_bench's `leave_http`
//
//   etcd/N/    The replacement of three etcd members with the same keys, on the same disk.
//
//   embedded/N/  Three nodes in this process hold a `std::map` of N MB, without `freeze()`.
//              Writes continue until the log's growth has caused a snapshot at each node.
//              `write_ms` is the longest wait of a write that each node receives every 10 ms.
//
//   catch_up/N/  Proxies delay all traffic between `node` processes, to a round trip of 80 ms.
//              32 callers write N MB at the leader (`replicated_mb_s`). Then a new node starts,
//              and becomes ready (`caught_up_mb_s`). `ratio` divides these rates. `net_ratio`
//              leaves out `enter_s`, the time that a new node of the empty cluster needs.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/bulk_writes.hpp"
#include "support/checked.hpp"
#include "support/environment.hpp"
#include "support/etcd_processes.hpp"
#include "support/guarded.hpp"
#include "support/large_table.hpp"
#include "support/node_processes.hpp"
#include "support/paced_writers.hpp"
#include "support/scratch_directory.hpp"
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace large_data_bench {

/// A state machine that pauses while it writes a snapshot.
struct plain_table {
  struct put {
    using reply = bool;
    std::string key = {};
    std::string value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, value); }
  };
  using commands = understudy::commands<put>;

  bool apply(const put& what) { return rows.insert_or_assign(what.key, what.value).second; }

  std::map<std::string, std::string> rows;
  template <class Archive> void serialize(Archive& archive) { archive(rows); }
};

} // namespace large_data_bench

UNDERSTUDY_MESSAGES_OF(plain_table_messages, large_data_bench::plain_table::put)

namespace large_data_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

constexpr std::uint64_t megabyte = 1'000'000;

// -- the table of node ----------------------------------------------------------------------------

/// The cluster of the latest `table` row. Other rows end it, because they need the processors.
std::unique_ptr<large_table> current_table;

large_table& table_of(std::uint64_t megabytes) {
  const auto keys = megabytes * megabyte / large_table::value_bytes;
  if (!current_table || current_table->keys() != keys) {
    current_table.reset();
    current_table
        = std::make_unique<large_table>(UNDERSTUDY_NODE_PROGRAM, UNDERSTUDY_NODECTL_PROGRAM, keys);
  }
  return *current_table;
}

/// Runs `work(i)` for each `i` below `count`, in `threads` threads.
template <class Work> void in_parallel(std::size_t threads, std::uint64_t count, const Work& work) {
  std::atomic<std::uint64_t> next = 0;
  std::vector<std::future<void>> all;
  while (all.size() < threads)
    all.push_back(std::async(std::launch::async, [&] {
      for (auto i = next++; i < count; i = next++)
        work(i);
    }));
  for (auto& one : all)
    one.get();
}

/// A transaction has 100 keys. So 1,000 entries are etcd's default of 100,000 writes a snapshot.
named_figures etcd_replacement(std::uint64_t megabytes) {
  constexpr std::uint64_t batch_size = 100;
  etcd_processes etcd{etcd_processes::program(), 3, disk_to_measure(), {"--snapshot-count=1000"}};
  const std::string value(large_table::value_bytes, 'v');
  in_parallel(4, megabytes * megabyte / value.size() / batch_size, [&](std::uint64_t batch) {
    std::vector<std::string> keys;
    while (keys.size() < batch_size)
      keys.push_back(scattered_key(batch * batch_size + keys.size()));
    etcd.put_all(keys, value);
  });
  return large_table::replace(etcd);
}

// -- a state machine without freeze() -------------------------------------------------------------

/// Three voters in this process.
class embedded_group {
public:
  explicit embedded_group(bool durable) {
    while (nodes_.size() < 3) {
      const auto name = "n" + std::to_string(nodes_.size() + 1);
      understudy::node_options options{.name = name, .found = nodes_.empty()};
      options.seeds.assign(nodes_.begin(), nodes_.end());
      if (durable)
        options.directory = data_.make(name);
      nodes_.push_back(checked(understudy::spawn_node<plain_table>(system_, options)));
    }
    const auto is_whole = [](const understudy::node_status& now) {
      return now.ready && !now.changing && now.voters.size() == 3;
    };
    for (const auto& one : nodes_)
      static_cast<void>(checked(one.wait_until(is_whole, 30s)));
  }
  embedded_group(const embedded_group&) = delete;
  embedded_group& operator=(const embedded_group&) = delete;
  ~embedded_group() {
    for (const auto& one : nodes_)
      one.stop().wait();
  }

  [[nodiscard]] const auto& nodes() const { return nodes_; }

private:
  scratch_directory data_{disk_to_measure()};
  understudy::config config_;
  caf::actor_system system_{config_};
  std::vector<understudy::node<plain_table>> nodes_;
};

named_figures embedded(std::uint64_t megabytes, bool durable) {
  constexpr std::size_t value_bytes = 150;
  constexpr std::uint64_t step = 500;
  const auto keys = megabytes * megabyte / 168; // the bytes of a key and its value in a snapshot
  const embedded_group group{durable};
  const auto& nodes = group.nodes();
  put_keys<plain_table::put>(nodes.front(), 0, keys, value_bytes);
  std::vector<std::uint64_t> snapshots;
  for (const auto& one : nodes) {
    static_cast<void>(checked(one.snapshot_now().get()));
    std::this_thread::sleep_for(500ms); // the status counts the snapshot only after its reply
    snapshots.push_back(one.status().measures.snapshots());
  }
  const auto has_new_snapshot = [](const auto& one, std::uint64_t before) {
    return one.status().measures.snapshots() > before;
  };
  const auto probe = [&](std::size_t i) -> one_write {
    return [&, i] { return nodes[i].submit(plain_table::put{"probe"}, 30s).get().has_value(); };
  };
  paced_writers writers{nodes.size(), probe, 10ms};
  const auto took = time_of([&] {
    const auto until = std::chrono::steady_clock::now() + 2min;
    for (std::uint64_t first = 0; !std::ranges::equal(nodes, snapshots, has_new_snapshot);) {
      if (std::chrono::steady_clock::now() > until)
        throw std::runtime_error{"a node has taken no snapshot for two minutes"};
      put_keys<plain_table::put>(nodes.front(), first, first + step, value_bytes);
      first = (first + step) % (keys - step);
    }
  });
  const auto found = writers.finish();
  return {{"s", took.count()},
          {"write_ms", found.longest_wait.count()},
          {"failed", static_cast<double>(found.failed)}};
}

// -- catching up over a distance ------------------------------------------------------------------

named_figures catch_up(std::uint64_t megabytes, bool durable) {
  node_processes nodes{UNDERSTUDY_NODE_PROGRAM,
                       node_processes::seats,
                       durable ? std::optional{disk_to_measure()} : std::nullopt,
                       {.flags = crowded_node_flags(), .round_trip = 80ms}};
  const auto entering = time_of([&] { nodes.add(); });
  nodes.end(node_processes::seats, SIGTERM);
  const auto leader = nodes.doors()[nodes.leader()];
  const std::string value(megabyte / 2, 'v');
  const auto replicating = time_of([&] {
    in_parallel(32, 2 * megabytes, [&](std::uint64_t i) {
      auto line = connection_to(leader, 60s);
      if (!nodes.put(line, scattered_key(i), value))
        throw std::runtime_error{"a write failed"};
    });
  });
  const auto catching_up = time_of([&] { nodes.add(); });
  const auto size = static_cast<double>(megabytes);
  return {{"replicated_mb_s", size / replicating.count()},
          {"caught_up_mb_s", size / catching_up.count()},
          {"enter_s", entering.count()},
          {"ratio", replicating / catching_up},
          {"net_ratio", replicating / (catching_up - entering)}};
}

// -- the rows -------------------------------------------------------------------------------------

void add_row(const std::string& subject, std::uint64_t megabytes, const std::string& row,
             std::function<named_figures()> measure) {
  const auto run = [subject, measure = std::move(measure)](benchmark::State& state) {
    if (subject != "table")
      current_table.reset();
    guarded(state, [&] {
      for ([[maybe_unused]] auto once : state)
        state.counters = measure();
    });
  };
  const auto name = subject + '/' + std::to_string(megabytes) + '/' + row;
  benchmark::RegisterBenchmark(name.c_str(), run)->Iterations(1)->Unit(benchmark::kSecond);
}

bool add_rows() {
  const auto size
      = [](std::uint64_t usual) { return test_support::number_from("UNDERSTUDY_BENCH_MB", usual); };
  const std::vector<std::pair<std::string, named_figures (large_table::*)()>> steps{
      {"fill", &large_table::fill},
      {"rest", &large_table::rest},
      {"snapshot", &large_table::snapshot},
      {"newcomer", &large_table::newcomer},
      {"backup", &large_table::backup},
      {"restore", &large_table::restore},
      {"replacement", &large_table::replacement}};
  for (const auto mb : std::set{size(50), size(500)}) {
    for (const auto& one : steps)
      add_row("table", mb, one.first, [mb, step = one.second] { return (table_of(mb).*step)(); });
    add_row("etcd", mb, "replacement", [mb] { return etcd_replacement(mb); });
  }
  for (const bool durable : {false, true}) {
    const auto mb = size(100);
    const std::string row = durable ? "durable" : "memory";
    add_row("embedded", mb, row, [=] { return embedded(mb, durable); });
    add_row("catch_up", mb, row, [=] { return catch_up(mb, durable); });
  }
  return true;
}

const bool added = add_rows();

} // namespace large_data_bench
