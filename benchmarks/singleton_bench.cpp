// SPDX-License-Identifier: BSL-1.0
//
// Measures the handover of a singleton actor among three node processes on the loopback interface.
//
// Each round ends the process of the actor, and then starts a replacement. `Time` is the mean time
// from the signal to the start of the next actor. `p50_ms` and `max_ms` are of single rounds.
//
//   leave    the process calls `leave()`, which stops the actor and releases the lease
//   kill_9   the lease expires. The kill comes at a random time between two renewals

#include <understudy/coordination/singleton.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/understudy.hpp>

#include <benchmark/benchmark.h>

#include "support/checked.hpp"
#include "support/figures.hpp"
#include "support/guarded.hpp"
#include <signal.h>
#include <support/free_port.hpp>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <map>
#include <new>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace singleton_bench {

using namespace benchmarks;
using namespace std::chrono_literals;
using std::chrono::steady_clock;
namespace structures = understudy::structures;

constexpr std::size_t cluster_size = 3;

struct leases : understudy::as_member<1, structures::locks<>> {};
struct service : understudy::combined<service, leases> {};

/// Memory that the node processes write, and the benchmark reads.
struct shared_page {
  std::atomic<pid_t> holder = 0;
  std::atomic<understudy::instant> started = {}; ///< of the holder's actor
  std::atomic<pid_t> entered = 0;                ///< the newest node that is ready
};

/// Runs a node with the singleton until SIGTERM, and then leaves.
void serve(shared_page& page, const std::string& address,
           const std::map<pid_t, std::string>& others, understudy::interval lease) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  understudy::networked_config config;
  caf::actor_system system{config};
  understudy::node_options options{.name = address,
                                   .found = others.empty(),
                                   .network = understudy::over_tcp({.listen = address}),
                                   .log = {}};
  for (const auto& [process, seed] : others)
    options.seeds.push_back(checked(understudy::tcp_seed(seed)));
  const auto node = checked(understudy::spawn_node<service>(system, options));
  const auto actor = [&page]() -> caf::behavior {
    page.started = steady_clock::now();
    page.holder = ::getpid();
    return {[](int) {}};
  };
  const auto part = checked(
      structures::spawn_singleton<leases>(system, node, {.key = "only", .lease = lease},
                                          [&](const auto&) { return system.spawn(actor); }));
  checked(node.wait_until([](const auto& now) { return now.ready; }, 30s));
  page.entered = ::getpid();
  int received = 0;
  sigwait(&signals, &received);
  node.leave().wait();
}

/// Node processes. This process starts no thread, so it can fork at any time.
class cluster {
public:
  explicit cluster(understudy::interval lease) : lease_{lease} {
    void* memory = ::mmap(nullptr, sizeof(shared_page), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
      throw std::runtime_error{"there is no memory to share"};
    page_ = new (memory) shared_page;
  }
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  ~cluster() {
    for (const auto& [process, address] : nodes_) {
      ::kill(process, SIGKILL);
      ::waitpid(process, nullptr, 0);
    }
    ::munmap(page_, sizeof(shared_page));
  }

  /// Starts the missing nodes, and gives them a second to take their seats.
  void fill() {
    while (nodes_.size() < cluster_size)
      add();
    std::this_thread::sleep_for(1s + random_.between({}, lease_ / 3));
  }

  /// Sends the holder's process a signal, and returns the time until the next actor has started.
  seconds hand_over(int signal) {
    const pid_t holder = page_->holder;
    if (!nodes_.contains(holder))
      throw std::runtime_error{"no process runs the actor"};
    const auto began = steady_clock::now();
    ::kill(holder, signal);
    await("no other process starts the actor", [&] { return page_->holder != holder; });
    ::waitpid(holder, nullptr, 0);
    nodes_.erase(holder);
    return page_->started.load() - began;
  }

private:
  void add() {
    const auto address = "127.0.0.1:" + std::to_string(test_support::free_port());
    const auto process = ::fork();
    if (process < 0)
      throw std::runtime_error{"a node cannot be forked"};
    if (process == 0)
      run_child(address);
    nodes_.emplace(process, address);
    await("a node does not become ready", [&] { return page_->entered == process; });
  }

  [[noreturn]] void run_child(const std::string& address) noexcept {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL); // the child ends whenever its parent ends
    serve(*page_, address, nodes_, lease_);
    ::_exit(0);
  }

  template <class Condition> static void await(const char* otherwise, Condition holds) {
    for (const auto end = steady_clock::now() + 1min; !holds(); std::this_thread::sleep_for(5ms))
      if (steady_clock::now() > end)
        throw std::runtime_error{otherwise};
  }

  understudy::interval lease_;
  shared_page* page_ = nullptr;
  std::map<pid_t, std::string> nodes_; ///< with their addresses
  understudy::random_source random_{1};
};

void handover(benchmark::State& state, int signal) {
  guarded(state, [&] {
    cluster nodes{std::chrono::milliseconds{state.range(0)}};
    std::vector<milliseconds> times;
    for (auto _ : state) {
      nodes.fill();
      const auto took = nodes.hand_over(signal);
      state.SetIterationTime(took.count());
      times.emplace_back(took);
    }
    state.counters["p50_ms"] = median(times).count();
    state.counters["max_ms"] = std::ranges::max(times).count();
  });
}

void rounds(benchmark::internal::Benchmark* of) {
  of->ArgName("lease_ms")->Arg(2'000)->Arg(10'000);
  of->Iterations(7)->UseManualTime()->Unit(benchmark::kMillisecond);
}

BENCHMARK_CAPTURE(handover, leave, SIGTERM)->Apply(rounds);
BENCHMARK_CAPTURE(handover, kill_9, SIGKILL)->Apply(rounds);

} // namespace singleton_bench
