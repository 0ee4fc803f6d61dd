// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves, copies and restores the nodes of a simulated cluster at random.
///
/// The cluster comes to rest after each copy, so that a majority always has its own data.

#include "testing/wired/cluster.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace wired {

struct outcome {
  std::string fault = {};  ///< empty: all rules held
  bool is_excused = false; ///< no member could have prevented the fault
  std::string story = {};
};

/// One run. The seed determines everything.
class troubled_run : private cluster {
public:
  using cluster::cluster;

  [[nodiscard]] outcome play() {
    try {
      make_troubles();
      return {.story = story};
    } catch (const raft_broken& broken) {
      return {broken.what(), is_blind_, story};
    } catch (const invariant_broken& broken) {
      return {broken.what(), is_blind_, story};
    } catch (const rule_broken& broken) {
      return {.fault = broken.what(), .story = story};
    }
  }

private:
  void make_troubles() {
    constexpr std::array kinds{&troubled_run::honest_faults,
                               &troubled_run::honest_faults,
                               &troubled_run::older_protocol,
                               &troubled_run::clone_beside_original,
                               &troubled_run::clone_after_original,
                               &troubled_run::clone_behind_partition,
                               &troubled_run::restore_backup,
                               &troubled_run::restore_after_promise,
                               &troubled_run::clone_all};
    pause();
    restart(random.pick(nodes)); // often while the nodes found their cluster
    come_to_rest();
    for (int i = 0; i < 4; ++i) {
      (this->*random.pick(kinds))(random.pick(nodes));
      come_to_rest();
      is_blind_ = false;
    }
  }

  void pause() { run_for(random.between(0ms, random.chance(0.5) ? 50ms : 2'000ms)); }

  // -- every node keeps its data ------------------------------------------------------------------

  void honest_faults(node& unlucky) {
    for (auto left = random.between(1, 6); left > 0; --left) {
      honest_fault(random.chance(0.5) ? unlucky : leader());
      pause();
    }
  }

  void honest_fault(node& n) {
    switch (random.below(8)) {
    case 0:
      note("crashes " + label(*n.now));
      return crash(n);
    case 1:
      return restart(n);
    case 2:
      return cut_off(n.port);
    case 3:
      n.port = free_port();
      return restart(n);
    case 4:
      return swap_ports(n, random.pick(nodes));
    case 5:
      return move_and_return(n);
    case 6:
      return lose_notes(n);
    default:
      return move_all();
    }
  }

  void cut_off(port_number port) {
    const auto other = random.pick(nodes).port;
    note("cuts off the ports " + std::to_string(port) + " and " + std::to_string(other));
    net.partition({port, other});
  }

  void swap_ports(node& a, node& b) {
    crash(b);
    std::swap(a.port, b.port);
    restart(a);
    pause();
    restart(b);
  }

  void move_and_return(node& n) {
    const auto home = std::exchange(n.port, free_port());
    restart(n);
    pause();
    n.port = home;
    restart(n);
  }

  void lose_notes(node& n) {
    note("deletes aside-0/ of " + label(*n.now));
    crash(n);
    n.now->data.starts = {};
    n.now->data.records = {};
    restart(n);
  }

  void move_all() {
    for (auto& n : nodes) {
      crash(n);
      n.port = free_port();
    }
    for (auto& n : nodes)
      restart(n);
  }

  void older_protocol(node& n) {
    note("runs an older protocol");
    crash(n);
    n.now = &start(n.now->data, n.port, random.between(1U, 3U));
    pause();
    restart(n);
  }

  // -- copies -------------------------------------------------------------------------------------

  process& start_copy(data_directory copy, port_number port) {
    auto& made = start(std::move(copy), port);
    rules.suspects.insert(&made);
    return made;
  }

  /// Waits until at most one of two processes runs. That process is the node from now on.
  void expect_one(node& n, process& clone) {
    net.run_until([&] { return !n.now->runs || !clone.runs; }, 20s);
    if (n.now->runs && clone.runs)
      throw rule_broken{"two processes keep the identity of " + label(clone)};
    if (clone.runs)
      n = {clone.port, &clone};
  }

  /// The clone finds the original at its address in the roster, before any member accepts it.
  void clone_beside_original(node& n) {
    note("clones the running " + label(*n.now));
    auto& clone = start_copy(n.now->data.copy(random), free_port());
    rules.impostors.insert(&clone);
    expect_one(n, clone);
  }

  /// Starts copies of all directories. Behind a partition they may elect a leader of their own.
  void clone_all(node&) {
    const bool is_apart = random.chance(0.5);
    note(is_apart ? "clones all nodes behind a partition" : "clones all nodes");
    run_for(2s);
    std::vector<port_number> ports;
    for (std::size_t i = 0; i < nodes.size(); ++i)
      ports.push_back(static_cast<port_number>(20 + i));
    if (is_apart)
      net.partition(ports);
    std::vector<const process*> clones;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      clones.push_back(&start(nodes[i].now->data.copy(random), ports[i], newest_protocol, ports));
      rules.suspects.insert(clones.back());
      rules.forks.insert(clones.back());
    }
    run_for(random.between(500ms, 3s));
    net.partition({});
    const auto runs = [](const process* one) { return one->runs; };
    net.run_until([&] { return std::ranges::none_of(clones, runs); }, 20s);
    if (const auto left = std::ranges::find_if(clones, runs); left != clones.end())
      throw rule_broken{"two processes keep the identity of " + label(**left)};
  }

  void clone_after_original(node& n) {
    note("clones the ended " + label(*n.now));
    crash(n);
    auto& clone = start_copy(n.now->data.copy(random), free_port());
    pause();
    n.now = &start_copy(n.now->data, n.port);
    expect_one(n, clone);
  }

  void clone_behind_partition(node& n) {
    note("clones " + label(*n.now) + " behind a partition");
    is_blind_ = true;
    rules.suspects.insert(n.now);
    const auto port = free_port();
    cut_off(port);
    auto& clone = start_copy(n.now->data.copy(random), port);
    run_for(random.between(500ms, 3s));
    net.partition({});
    expect_one(n, clone);
  }

  void restore_backup(node& n) {
    note("backs up " + label(*n.now));
    auto backup = n.now->data.copy(random);
    if (random.chance(0.5))
      honest_faults(n);
    come_to_rest();
    run_for(1s);
    if (n.now->self().id != backup.life.self.id)
      return;
    note("restores the backup");
    crash(n);
    n.now = &start_copy(std::move(backup), n.port);
  }

  /// Restores a copy that lacks only the newest vote or acknowledgement.
  void restore_after_promise(node& n) {
    note("restores " + label(*n.now) + " after its next promise");
    if (&n == &leader() || random.chance(0.5))
      restart(leader());
    auto copy = n.now->data.copy(random);
    const auto before = rules.promises_of(*n.now);
    const auto has_promised = [&] { return rules.promises_of(*n.now) > before; };
    net.run_until(has_promised, 1s);
    if (!has_promised())
      return;
    const bool is_outdated = rules.has_broken_promise(copy);
    crash(n);
    n.now = &start_copy(std::move(copy), n.port);
    if (is_outdated)
      rules.impostors.insert(n.now);
  }

  bool is_blind_ = false; ///< a copy runs that the members in its reach may be unable to detect
};

} // namespace wired
