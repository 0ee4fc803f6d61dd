// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts and supervises the processes of a simulated cluster, and writes to it.

#include "drivers/wired/rules.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::wired {

/// Durable nodes with equal options, which found a cluster together.
class cluster {
public:
  /// Starts `least` to `most` nodes.
  explicit cluster(std::uint64_t seed, port_number least = 3, port_number most = 5)
      : random{seed}, net{random.fork("network")}, rules{net} {
    options_.rules.max_voters = random.chance(0.5) ? 3 : 5;
    options_.rules.evict_after_ms = 4'000;
    for (auto port = random.between(least, most); port > 0; --port)
      nodes.push_back({.port = port});
    for (auto& n : nodes)
      n.now = &start({.life = {.self = {.id = {}, .name = "n" + std::to_string(n.port)}}}, n.port);
    keep_writing();
  }

  /// A node as its supervisor sees it.
  struct node {
    port_number port = 0;   ///< of its next start
    process* now = nullptr; ///< its newest process
  };

  /// Starts a process, with the ports of all nodes and `more_seeds` as its seeds.
  process& start(data_directory in, port_number port,
                 const std::vector<port_number>& more_seeds = {}) {
    start_order how{.expect = static_cast<std::uint32_t>(nodes.size())};
    for (const auto& n : nodes)
      how.contacts.push_back({n.port});
    for (const auto seed : more_seeds)
      how.contacts.push_back({seed});
    return start(std::move(in), port, std::move(how));
  }

  /// Starts a process with the options `how`.
  process& start(data_directory in, port_number port, start_order how) {
    const bool resumes
        = !in.life.retired && find_own_record(in.life.disk->recover(), in.life.self.id);
    const auto before = resumes ? std::nullopt : draw_identity(in);
    how = in.life.plan(std::move(how), before);
    in.life.self.address = protocol::to_address({"host", port, in.life.self.id});
    in.starts = with_start(std::move(in.starts), {.resumes = resumes,
                                                  .since_1970 = (net.now() - instant{}) / 1us * 1us,
                                                  .random = random.next(),
                                                  .found = state_in(in.life.disk->recover())});
    in.history.push_back(in.starts.listed.back());
    all_.emplace_back(net, rules, std::move(in), options_, how, random_stream{random.next()});
    note("  starts " + label(all_.back()));
    return all_.back();
  }

  void crash(const node& n) { n.now->crash(random.chance(0.3)); }

  void restart(node& n) {
    crash(n);
    const auto* before = std::exchange(n.now, &start(n.now->data, n.port));
    if (rules.suspects.contains(before) && before->self().id == n.now->self().id)
      rules.suspects.insert(n.now);
  }

  /// Returns a port without a node. Another node may have used it before.
  [[nodiscard]] port_number free_port() {
    for (;;)
      if (const auto port = random.between<port_number>(1, 12);
          std::ranges::count(nodes, port, &node::port) == 0)
        return port;
  }

  void run_for(interval time) {
    net.run_until([] { return false; }, time);
  }

  /// Returns the node that leads; any node if there is no leader.
  [[nodiscard]] node& leader() {
    return *std::ranges::max_element(nodes, {}, [](const node& n) {
      return std::pair{n.now->runs && n.now->core().leads(), n.now->core().vote().term};
    });
  }

  /// Ends all faults. Returns when the roster has all running nodes, and writes succeed.
  void come_to_rest() {
    net.partition({});
    const auto end = net.now() + 40s;
    for (auto before = rules.writes.acknowledged(); rules.writes.acknowledged() < before + 3;) {
      for (auto& n : nodes)
        if (!n.now->runs)
          restart(n);
      run_for(200ms);
      const auto why = unrest();
      if (!why.empty())
        before = rules.writes.acknowledged();
      if (net.now() > end)
        throw rule_broken{"L2: " + (why.empty() ? "no write succeeds" : why)};
    }
  }

  void note(const std::string& what) {
    story += std::to_string((net.now() - instant{1h}) / 1ms) + " ms: " + what + "\n";
  }

  random_stream random;
  sockets net;
  identity_rules rules;
  std::vector<node> nodes;
  std::string story; ///< all faults and starts

private:
  /// Gives a directory a new id. Returns the log of the old id, if it names a cluster.
  std::optional<retired_log> draw_identity(data_directory& in) {
    const auto before = std::exchange(in, {.records = in.records}).life;
    in.life.self = {
        .id = {random.next()}, .name = before.self.name, .start = random.next(), .durable = true};
    return before.left_behind();
  }

  void keep_writing() {
    random.pick(nodes).now->call(rules.begin_write(),
                                 command{.body = encode_command<tally>(tally::bump{})});
    net.at(net.now() + random.between(1ms, 400ms), [this] { keep_writing(); });
  }

  /// Returns why the cluster is not at rest; empty if it is.
  [[nodiscard]] std::string unrest() {
    const auto& core = leader().now->core();
    const auto& roster = core.committed().content;
    if (!core.leads() || !roster)
      return "no node leads";
    for (const auto& n : nodes) {
      const auto* listed = find(*roster, n.now->self().id);
      if (!n.now->runs || n.now->data.life.retired || !listed
          || listed->status != standing::present)
        return label(*n.now) + " is not a member";
      if (listed->address != n.now->self().address)
        return "the roster has " + label(*n.now) + " at " + listed->address;
      if (n.now->core().committed().index != core.newest().index)
        return label(*n.now) + " lacks the newest roster";
    }
    const auto voters = roster->voters.size(); // a lost voter stays until it has a successor
    if (roster->members.size() > std::max(nodes.size(), voters) || roster->joint()
        || voters < (nodes.size() < 3 ? 1U : 3U))
      return "the roster has lost members or open seats";
    return {};
  }

  simulation_options options_;
  std::deque<process> all_;
};

} // namespace understudy::testing::wired
