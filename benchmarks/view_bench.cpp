// SPDX-License-Identifier: BSL-1.0
//
// Measures what views cost the writes, and what a read from a view costs.
//
// `writes` changes random keys of a map on three nodes in one process. Rounds without a reader and
// rounds with a reader at the leader alternate. The counters are medians over the rounds:
//
//   per_s  viewed_per_s    writes without and with a reader
//   ratio                  of the rates; 0.8 means that views cost 20 %
//
// `reads` looks up random keys in the container itself, in a view that it keeps up to date, and in
// a view that it fetches for each key.

#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/checked.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace view_bench {

struct table {
  struct put {
    using reply = bool;
    std::uint64_t key = 0;
    std::array<std::uint8_t, 64> value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, value); }
  };
  using commands = understudy::commands<put>;

  bool apply(const put& what) { return values.insert_or_assign(what.key, what.value).second; }

  understudy::cow_map<std::uint64_t, std::array<std::uint8_t, 64>> values;
  template <class Archive> void serialize(Archive& archive) { archive(values); }
  [[nodiscard]] table freeze() const { return *this; }
};

} // namespace view_bench

UNDERSTUDY_MESSAGES_OF(view_messages, view_bench::table::put)

namespace view_bench {

using namespace benchmarks;
using namespace std::chrono_literals;

/// Nodes with a table of `keys` keys. The first one leads.
class cluster {
public:
  cluster(std::size_t size, std::uint64_t keys, understudy::interval view_lag) : keys_{keys} {
    while (nodes_.size() < size) {
      table filled; // each node has its own memory
      for (std::uint64_t key = 0; key < keys; ++key)
        filled.apply({key});
      const understudy::node_options options{.name = std::to_string(nodes_.size()),
                                             .found = nodes_.empty(),
                                             .seeds = {nodes_.begin(), nodes_.end()},
                                             .view_lag = view_lag};
      nodes_.push_back(checked(understudy::spawn_node(system_, options, std::move(filled))));
    }
    checked(leader().wait_until(
        [&](const auto& now) { return now.voters.size() == size && now.plan_settled; }, 30s));
  }
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  ~cluster() {
    for (const auto& n : nodes_)
      n.stop();
  }

  [[nodiscard]] const understudy::node<table>& leader() const { return nodes_.front(); }
  [[nodiscard]] std::uint64_t any_key() { return random_.next() % keys_; }

  /// Writes `outstanding` keys at a time for `length`, and returns the writes per second.
  double write(std::size_t outstanding, understudy::interval length) {
    std::vector<table::put> batch(outstanding);
    const auto began = std::chrono::steady_clock::now();
    for (std::size_t done = outstanding;; done += outstanding) {
      std::ranges::generate(batch, [&] { return table::put{any_key()}; });
      for (auto& result : leader().submit_all(batch).get())
        checked(std::move(result));
      if (const seconds took = std::chrono::steady_clock::now() - began; took >= length)
        return static_cast<double>(done) / took.count();
    }
  }

private:
  understudy::config config_;
  caf::actor_system system_{config_};
  std::vector<understudy::node<table>> nodes_;
  std::uint64_t keys_;
  understudy::random_source random_{1};
};

void writes(benchmark::State& state) {
  guarded(state, [&] {
    const auto outstanding = static_cast<std::size_t>(state.range(1));
    const std::chrono::milliseconds lag{state.range(2)};
    const auto length = std::max(2 * lag, 500ms);
    cluster nodes{3, static_cast<std::uint64_t>(state.range(0)), lag};
    std::vector<double> plain;
    std::vector<double> viewed;
    std::vector<double> ratios;
    for (auto _ : state) {
      plain.push_back(nodes.write(outstanding, length));
      const auto reader = checked(nodes.leader().reader());
      viewed.push_back(nodes.write(outstanding, length));
      ratios.push_back(viewed.back() / plain.back());
      state.SetIterationTime(1 / viewed.back());
    }
    state.counters["per_s"] = median(plain);
    state.counters["viewed_per_s"] = median(viewed);
    state.counters["ratio"] = median(ratios);
  });
}

enum class source { container, kept_view, fetched_view };

void reads(benchmark::State& state, source from) {
  guarded(state, [&] {
    cluster nodes{1, static_cast<std::uint64_t>(state.range(0)), 100ms};
    const auto reader = checked(nodes.leader().reader());
    auto view = reader.view();
    const auto container = view->values;
    for (auto _ : state) {
      if (from == source::fetched_view || (from == source::kept_view && !view.is_newest()))
        view = reader.view();
      const auto& values = from == source::container ? container : view->values;
      benchmark::DoNotOptimize(values.find_value(nodes.any_key()));
    }
    state.SetItemsProcessed(state.iterations());
  });
}

BENCHMARK(writes)
    ->ArgNames({"keys", "outstanding", "view_lag_ms"})
    ->ArgsProduct({{1'000, 100'000, 1'000'000}, {1, 64, 1'024}, {100}})
    ->ArgsProduct({{1'000'000}, {64, 1'024}, {1'000}})
    ->Iterations(7)
    ->UseManualTime();
BENCHMARK_CAPTURE(reads, container, source::container)->Arg(1'000)->Arg(100'000);
BENCHMARK_CAPTURE(reads, kept_view, source::kept_view)->Arg(1'000)->Arg(100'000);
BENCHMARK_CAPTURE(reads, fetched_view, source::fetched_view)->Arg(1'000)->Arg(100'000);

} // namespace view_bench
