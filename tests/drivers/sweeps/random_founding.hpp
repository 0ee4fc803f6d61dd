// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Begins a random run with nodes that found their cluster together, under faults.

#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Starts the nodes, and lets them lose messages, processes and disks until they have a cluster.
class random_founding {
public:
  random_founding(simulated_cluster& run, random_stream random) : run_{run}, random_{random} {}

  /// Returns once `count` nodes, n1 and so on, have a cluster. If too many lose their data
  /// meanwhile, all restart with empty disks, as the nodes advise.
  void found(std::size_t count) {
    using namespace std::chrono_literals;
    for (std::size_t i = 1; i <= count; ++i)
      names_.push_back("n" + std::to_string(i));
    for (const auto& name : names_) {
      nodes_.push_back(run_.expect(name, names_));
      if (random_.chance(0.5))
        run_.run_for(random_.between(interval{0}, interval{500ms}));
    }
    for (auto faults = random_.below(12); faults > 0 && !has_cluster(); --faults)
      strike();
    run_.heal();
    while (!run_.run_until([this] { return has_cluster(); }, 1min)) {
      if (++restarts_ > restarts_max)
        run_.fail_run("L1", "nodes with `expect` do not found their cluster");
      for (auto& node : nodes_)
        end(node, true);
      for (auto& node : nodes_)
        node = run_.restart(node);
    }
  }

private:
  /// A single failure cannot keep the nodes from founding their cluster, once all run.
  static constexpr std::uint64_t restarts_max = 1;

  [[nodiscard]] bool has_cluster() const { return !run_.rules().clusters().empty(); }

  void strike() {
    using namespace std::chrono_literals;
    const bool soon = random_.chance(0.5); // while the first entries are on their way
    run_.run_for(random_.between(interval{0}, soon ? interval{20ms} : interval{500ms}));
    auto& victim = random_.pick(nodes_);
    if (has_cluster())
      return;
    if (random_.chance(0.3))
      return run_.partition({{victim}});
    if (random_.chance(0.4))
      return run_.heal();
    end(victim, random_.chance(0.3));
    if (random_.chance(0.5))
      run_.run_for(random_.between(interval{0}, interval{200ms}));
    victim = run_.restart(victim);
  }

  void end(member_id node, bool loses_disk) {
    run_.crash(node);
    if (loses_disk)
      run_.wipe(node);
  }

  simulated_cluster& run_;
  random_stream random_;
  std::vector<std::string> names_ = {};
  std::vector<member_id> nodes_ = {};
  std::uint64_t restarts_ = 0;
};

} // namespace understudy::testing
