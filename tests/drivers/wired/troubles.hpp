// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves, copies and restores the nodes of a simulated cluster at random.
///
/// The cluster comes to rest after each copy, so that a majority always has its own data.

#include "drivers/wired/cluster.hpp"
#include "drivers/wired/copy_counters.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::wired {

struct outcome {
  std::string fault = {};  ///< empty: all rules held
  bool is_excused = false; ///< no member could have prevented the fault
  std::string story = {};
  copy_counters done = {};
};

/// One run. The seed determines everything.
class troubled_run : private cluster {
public:
  using cluster::cluster;

  /// Mixes moves, crashes and copies.
  [[nodiscard]] outcome play() { return outcome_of(&troubled_run::make_troubles); }

  /// Only copies directories, which is quicker.
  [[nodiscard]] outcome play_copies() { return outcome_of(&troubled_run::make_copies); }

private:
  using trouble = void (troubled_run::*)(node&);

  [[nodiscard]] outcome outcome_of(void (troubled_run::*steps)()) {
    outcome result;
    try {
      (this->*steps)();
    } catch (const raft_broken& broken) {
      result = {broken.what(), is_blind_};
    } catch (const invariant_broken& broken) {
      result = {broken.what(), is_blind_};
    } catch (const rule_broken& broken) {
      result = {broken.what(), false};
    }
    result.story = story;
    result.done = done_;
    result.done.refused = rules.refusals;
    result.done.excused = result.is_excused ? 1 : 0;
    return result;
  }

  void make_troubles() {
    constexpr std::array kinds{
        &troubled_run::honest_faults,          &troubled_run::honest_faults,
        &troubled_run::clone_beside_original,  &troubled_run::clone_after_original,
        &troubled_run::clone_behind_partition, &troubled_run::restore_backup,
        &troubled_run::restore_after_promise,  &troubled_run::clone_all};
    pause();
    restart(random.pick(nodes)); // often while the nodes found their cluster
    come_to_rest();
    for (int i = 0; i < 4; ++i)
      cause(random.pick(kinds));
  }

  void make_copies() {
    constexpr std::array kinds{&troubled_run::clone_beside_original,
                               &troubled_run::clone_after_original,
                               &troubled_run::clone_behind_partition,
                               &troubled_run::restore_backup,
                               &troubled_run::restore_after_promise,
                               &troubled_run::clone_some,
                               &troubled_run::clone_some,
                               &troubled_run::clone_all};
    come_to_rest();
    for (int i = 0; i < 2; ++i)
      cause(nodes.size() < 3 ? &troubled_run::clone_only_voter : random.pick(kinds));
  }

  void cause(trouble kind) {
    (this->*kind)(random.pick(nodes));
    come_to_rest();
    is_blind_ = false;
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

  // -- copies -------------------------------------------------------------------------------------

  process& start_copy(data_directory copy, port_number port) {
    auto& made = start(std::move(copy), port);
    rules.suspects.insert(&made);
    return made;
  }

  /// Waits until at most one of two processes runs. That process is the node from now on.
  void expect_one(node& n, process& clone) {
    ++done_.single;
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

  /// The clone has no seeds, so only its former address tells it that it must not lead.
  void clone_only_voter(node&) {
    const auto& original = *leader().now;
    note("clones the only voter " + label(original));
    ++done_.only_voter;
    auto& clone = start(original.data.copy(random), free_port(), start_order{});
    rules.suspects.insert(&clone);
    net.run_until([&] { return !clone.runs || clone.core().leads(); }, 20s);
    if (clone.runs)
      throw rule_broken{"the copy " + label(clone) + " leads, or keeps running"};
  }

  void clone_all(node&) { clone_together(nodes); }

  void clone_some(node&) {
    auto some = nodes;
    for (auto left = random.between<std::size_t>(2, nodes.size() - 1); some.size() > left;)
      some.erase(some.begin() + static_cast<std::ptrdiff_t>(random.below(some.size())));
    clone_together(some);
  }

  /// Starts copies of several directories. Behind a partition they may elect their own leader.
  void clone_together(const std::vector<node>& originals) {
    const bool is_apart = random.chance(0.5);
    note("clones " + std::to_string(originals.size()) + " nodes"
         + (is_apart ? " behind a partition" : ""));
    run_for(2s);
    if (std::ranges::any_of(originals, [](const node& n) { return n.now->data.life.retired; }))
      return; // an earlier copy has voided an identity, so a clone would enter as a new member
    ++done_.groups;
    std::vector<port_number> ports;
    for (std::size_t i = 0; i < originals.size(); ++i)
      ports.push_back(static_cast<port_number>(20 + i));
    if (is_apart)
      net.partition(ports);
    std::vector<const process*> clones;
    for (std::size_t i = 0; i < originals.size(); ++i) {
      clones.push_back(&start(originals[i].now->data.copy(random), ports[i], ports));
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
    ++done_.put_back;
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
    ++done_.put_back;
    const bool is_outdated = rules.has_broken_promise(copy);
    crash(n);
    n.now = &start_copy(std::move(copy), n.port);
    if (is_outdated)
      rules.impostors.insert(n.now);
  }

  copy_counters done_;
  bool is_blind_ = false; ///< a copy runs that the members in its reach may be unable to detect
};

/// Copies directories in a cluster of three to five nodes, or in one with a single voter.
[[nodiscard]] inline outcome play_copies(std::uint64_t seed) {
  if (random_stream{seed}.fork("size").chance(0.3))
    return troubled_run{seed, 1, 2}.play_copies();
  return troubled_run{seed}.play_copies();
}

} // namespace understudy::testing::wired
