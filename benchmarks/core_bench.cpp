// SPDX-License-Identifier: BSL-1.0
//
// The time that three raft cores in one thread need to replicate and commit an entry of 64 bytes.
// There are no actors, sockets, disks or state machines. Snapshots are empty, and cut the logs.
//
//   entries/N    N entries in each proposal, each with a payload of its own
//   copies/N     a memcpy of the same bytes into each of three logs
//   each         the time for one entry

#include <understudy/detail/base/core/log/payload_pool.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>

#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace core_bench {

using namespace understudy;
using namespace std::chrono_literals;

constexpr std::size_t command_bytes = 64;

/// Three voters whose messages arrive at once. The first one leads.
class group {
public:
  group() {
    configuration all{.cluster = {1}};
    for (std::uint64_t id = 1; id <= 3; ++id) {
      all.members.push_back({.id = {id}, .entered = {1}});
      all.voters.push_back({id});
    }
    recovered_state found;
    found.entries = {{{1}, {1}, {}, share(std::make_shared<const configuration>(all))},
                     {{2}, {2}, {}, share(no_op{})},
                     {{3}, {2}, {}, share(no_op{})},
                     {{4}, {2}, {}, share(no_op{})}};
    for (const auto id : all.voters)
      cores_.emplace_back(id, core_inputs{}, id.value, found);
    for (int tries = 0; tries < 100 && !leader().leads(); ++tries) {
      now_ += 100ms;
      cores_[0].wake(now_, out_[0]);
      run();
    }
  }

  void replicate(const bytes& body, std::size_t count) {
    batch_.what.clear();
    while (batch_.what.size() < count)
      batch_.what.push_back(payloads_.share(command{.body = body}));
    now_ += 1us * count;
    cores_[0].on(batch_, now_, out_[0]);
    run();
  }

  [[nodiscard]] const raft_core& leader() const { return cores_[0]; }

private:
  /// Delivers messages until the leader sends no more.
  void run() {
    while (settle(0)) {
      settle(1);
      settle(2);
    }
  }

  /// Returns true if the core has sent a message.
  bool settle(std::size_t at) {
    auto& out = out_[at];
    cores_[at].settle(now_, out);
    for (const auto& notice : out.notices)
      reply_as_replica(cores_[at], notice);
    for (auto& [to, what] : out.letters)
      deliver(cores_[to.value - 1], {at + 1}, what, now_, out_[to.value - 1]);
    const bool has_sent = !out.letters.empty();
    out.clear();
    return has_sent;
  }

  void reply_as_replica(raft_core& core, const sibling_message& notice) {
    if (notice.is<apply_entries>()) {
      applied_through done{core.handed()};
      core.on(done, now_, unused_);
    } else if (notice.is<take_snapshot>()) {
      snapshot_taken done{.at = core.log().at(core.handed()).position()};
      core.on(done, now_, unused_);
    }
  }

  std::vector<raft_core> cores_;
  std::array<outbox, 3> out_;
  outbox unused_;
  payload_pool payloads_;
  propose batch_{.urgent = false};
  instant now_ = {};
};

void report_each(benchmark::State& state) {
  using counter = benchmark::Counter;
  state.counters["each"] = counter{static_cast<double>(state.range(0)),
                                   counter::kIsIterationInvariantRate | counter::kInvert};
}

void entries(benchmark::State& state) {
  group three;
  const bytes body{std::string(command_bytes, 'x')};
  const auto count = static_cast<std::size_t>(state.range(0));
  auto expected_end = three.leader().commit();
  for (auto _ : state) {
    three.replicate(body, count);
    expected_end = expected_end + count;
  }
  if (three.leader().commit() < expected_end)
    state.SkipWithError("the leader has not committed all entries");
  report_each(state);
}

void copies(benchmark::State& state) {
  const std::vector<char> batch(static_cast<std::size_t>(state.range(0)) * command_bytes);
  std::vector<std::vector<char>> logs(3, std::vector<char>(4 << 20));
  std::size_t end = 0;
  for (auto _ : state) {
    for (auto& log : logs)
      benchmark::DoNotOptimize(std::memcpy(log.data() + end, batch.data(), batch.size()));
    end = (end + batch.size()) % logs[0].size();
  }
  report_each(state);
}

BENCHMARK(entries)->Arg(1)->Arg(64)->Arg(1'024);
BENCHMARK(copies)->Arg(1)->Arg(64)->Arg(1'024);

} // namespace core_bench
