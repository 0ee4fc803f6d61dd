// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The demo's cluster: starts and stops nodes, and the clients of each node.

#include <understudy/api/node_faults.hpp>
#include <understudy/core/random.hpp>
#include <understudy/understudy.hpp>

#include "load.hpp"
#include "web_tier.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace demo {

using understudy::node_status;
using understudy::role;

/// A node and its clients.
struct player {
  std::string name;
  understudy::node<web_tier> node;
  std::vector<understudy::cluster_client<web_tier>> clients;
  std::shared_ptr<std::atomic<std::uint64_t>> answered; ///< replies that its clients have received
  bool alive = true;
  std::uint64_t reconciled = 0; ///< by previous incarnations of the node
};

/// The names of the nodes in each role.
struct names_by_role {
  std::string leader;
  std::vector<std::string> voters;
  std::vector<std::string> temporary_listeners;
  std::vector<std::string> listeners;
};

/// The options of a cluster.
struct cluster_options {
  understudy::settings rules = {};
  understudy::client_options client = {};
  std::size_t clients_per_node = 2;
  std::uint64_t seed = 1;
  std::filesystem::path directory = {}; ///< parent of the nodes' data directories; empty: in memory
};

class demo_cluster {
public:
  demo_cluster(caf::actor_system& system, std::shared_ptr<load_control> control,
               cluster_options options)
      : system_{system}, control_{std::move(control)}, options_{std::move(options)},
        seeds_{options_.seed} {}

  /// Starts another node. The first node founds the cluster.
  understudy::expected<void> add_node() {
    auto options = options_of("node" + std::to_string(players_.size() + 1));
    options.found = players_.empty();
    for (const auto& p : players_)
      if (p.alive)
        options.seeds.push_back(p.node);
    auto started = understudy::spawn_node<web_tier>(system_, options);
    if (!started)
      return std::unexpected{started.error()};
    players_.push_back({.name = options.name,
                        .node = *started,
                        .clients = {},
                        .answered = std::make_shared<std::atomic<std::uint64_t>>(0)});
    return {};
  }

  /// Restarts a node with its data, which contains the addresses of the other nodes.
  understudy::expected<void> restart(player& who) {
    who.reconciled += who.node.status().reconciled.taken;
    who.node.stop().wait();
    auto started = understudy::spawn_node<web_tier>(system_, options_of(who.name));
    if (!started)
      return std::unexpected{started.error()};
    who.node = *started;
    who.alive = true;
    tell_clients();
    return {};
  }

  [[nodiscard]] bool is_durable() const { return !options_.directory.empty(); }

  /// Makes the nodes that start from now on keep their data below `directory`.
  void use_directory(std::filesystem::path directory) { options_.directory = std::move(directory); }

  /// Adds clients for a node, and sends the new list of nodes to all clients.
  understudy::expected<void> add_clients(std::size_t beside) {
    auto& host = players_[beside];
    for (std::size_t i = 0; i < options_.clients_per_node; ++i) {
      auto client = understudy::spawn_client<web_tier>(system_, contacts_from(beside),
                                                       options_.client, seeds_.next());
      if (!client)
        return std::unexpected{client.error()};
      system_.spawn<load_actor>(control_, client->actor(), host.answered);
      host.clients.push_back(*client);
    }
    tell_clients();
    return {};
  }

  /// Sends the list of running nodes to all clients.
  void tell_clients() {
    for (std::size_t i = 0; i < players_.size(); ++i)
      for (const auto& client : players_[i].clients)
        client.update_nodes(contacts_from(i));
  }

  [[nodiscard]] std::vector<player>& players() { return players_; }
  [[nodiscard]] const std::vector<player>& players() const { return players_; }

  [[nodiscard]] std::size_t alive() const {
    return static_cast<std::size_t>(std::ranges::count_if(players_, &player::alive));
  }

  /// Returns the running node that is the leader, or null.
  [[nodiscard]] player* leader() {
    const auto found = std::ranges::find_if(
        players_, [](const player& p) { return p.alive && p.node.status().role == role::leader; });
    return found == players_.end() ? nullptr : &*found;
  }

  /// Returns the newest running follower, or null.
  [[nodiscard]] player* follower() {
    const auto found = std::find_if(players_.rbegin(), players_.rend(), [](const player& p) {
      return p.alive && p.node.status().role == role::follower;
    });
    return found == players_.rend() ? nullptr : &*found;
  }

  [[nodiscard]] player* named(const std::string& name) {
    const auto found = std::ranges::find(players_, name, &player::name);
    return found == players_.end() ? nullptr : &*found;
  }

  /// Returns true if the running voters without `who` are still a majority.
  [[nodiscard]] bool can_lose(const player& who) {
    const auto* leads = leader();
    if (!leads)
      return false;
    const auto voters = leads->node.status().voters;
    const auto left = std::ranges::count_if(voters, [&](understudy::member_id id) {
      const auto* p = find(id);
      return p && p->alive && p != &who;
    });
    return static_cast<std::size_t>(left) > voters.size() / 2;
  }

  void crash(player& who) {
    who.alive = false;
    understudy::testing::crash(who.node);
  }

  void freeze(player& who) {
    who.alive = false;
    understudy::testing::freeze(who.node);
  }

  /// Makes a node leave, or stops it as a signal stops a service. The result is ready at its end.
  [[nodiscard]] std::future<understudy::expected<understudy::leave_result>> end(player& who,
                                                                                bool leaves) {
    auto result = leaves ? who.node.leave() : who.node.step_aside();
    who.alive = false;
    tell_clients();
    return result;
  }

  /// Returns true if the leader's plan is settled, the roster has no lost node, all nodes
  /// follow the leader, and no log lags behind.
  [[nodiscard]] bool is_stable() {
    const auto* leads = leader();
    if (!leads)
      return false;
    const auto status = leads->node.status();
    const auto running
        = std::ranges::count(status.members, false, &understudy::member_status::stopping);
    if (!status.plan_settled || std::cmp_not_equal(running, alive()))
      return false;
    const auto claims = std::min<std::size_t>(alive(), options_.rules.max_voters);
    const auto seats = claims - (claims % 2 == 0 ? 1 : 0);
    if (status.voters.size() < seats)
      return false;
    return std::ranges::all_of(players_, [&](const player& p) {
      if (!p.alive)
        return true;
      const auto own = p.node.status();
      return own.leader == leads->node.id() && own.ready
             && own.applied + lag_bound >= status.commit;
    });
  }

  /// Returns false if `condition` does not hold within `limit`. Calls `meanwhile` while it waits.
  template <class Condition>
  bool wait(Condition condition, std::chrono::milliseconds limit,
            const std::function<void()>& meanwhile) {
    const auto until = std::chrono::steady_clock::now() + limit;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > until)
        return false;
      meanwhile();
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
    return true;
  }

  [[nodiscard]] names_by_role roles() {
    names_by_role result;
    const auto* leads = leader();
    if (!leads)
      return result;
    result.leader = leads->name;
    const auto status = leads->node.status();
    for (const auto& m : status.members) {
      if (std::ranges::find(status.voters, m.id) != status.voters.end())
        result.voters.push_back(m.name);
      else if (m.role == role::temporary_listener)
        result.temporary_listeners.push_back(m.name);
      else if (!m.stopping)
        result.listeners.push_back(m.name);
    }
    return result;
  }

  /// Returns the number of requests that clients retried.
  [[nodiscard]] std::uint64_t retries() const {
    std::uint64_t sum = 0;
    for (const auto& p : players_)
      for (const auto& client : p.clients)
        sum += client.status().retries;
    return sum;
  }

  /// Returns the number of open calls that nodes settled after they took a seat
  /// (tests/requirements.md, S6).
  [[nodiscard]] std::uint64_t reconciled() const {
    std::uint64_t sum = 0;
    for (const auto& p : players_)
      sum += p.reconciled + p.node.status().reconciled.taken;
    return sum;
  }

  /// Returns the number of elections that a listener won.
  [[nodiscard]] std::uint64_t won_from_outside() const { return *won_from_outside_; }

  /// Stops all nodes and clients. Frozen nodes must be crashed.
  void strike() {
    for (auto& p : players_) {
      for (const auto& client : p.clients)
        client.stop();
      if (p.alive)
        p.node.stop();
      else
        understudy::testing::crash(p.node);
    }
  }

private:
  static constexpr std::uint64_t lag_bound = 1'024;

  understudy::node_options options_of(const std::string& name) {
    understudy::node_options options{.name = name};
    options.rules = options_.rules;
    options.random_seed = seeds_.next();
    options.rejoin = true; // a host that stalls for 10 s can cause an eviction
    if (is_durable()) {
      const auto own = options_.directory / name;
      std::error_code failed; // spawn_node reports the error
      std::filesystem::create_directories(own, failed);
      options.directory = own.string();
      options.core.campaign_step = std::chrono::milliseconds{50}; // a vote waits for the disk
    }
    options.on_event = [won = won_from_outside_](const understudy::node_event& e) {
      if (e.what == understudy::node_event::kind::role_changed && e.role == understudy::role::leader
          && !e.votes)
        ++*won;
    };
    // Evictions after a crash are part of the demo, so they are not logged.
    options.log = {};
    return options;
  }

  [[nodiscard]] player* find(understudy::member_id id) {
    const auto found
        = std::ranges::find_if(players_, [&](const player& p) { return p.node.id() == id; });
    return found == players_.end() ? nullptr : &*found;
  }

  /// Returns all running nodes, starting with node `first`.
  [[nodiscard]] std::vector<understudy::contact> contacts_from(std::size_t first) const {
    std::vector<understudy::contact> contacts;
    for (std::size_t i = 0; i < players_.size(); ++i)
      if (const auto& p = players_[(first + i) % players_.size()]; p.alive)
        contacts.push_back(p.node);
    return contacts;
  }

  caf::actor_system& system_;
  std::shared_ptr<load_control> control_;
  cluster_options options_;
  understudy::random_source seeds_;
  std::shared_ptr<std::atomic<std::uint64_t>> won_from_outside_
      = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::vector<player> players_;
};

} // namespace demo
