// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs processes of the node program, each behind a network that fails on demand. Customers call
/// them through the library's client and record the replies.

#include <understudy/client.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/options/tcp_network.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "node/store/key_value.hpp"
#include "node/store/key_value_messages.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include "support/ledger.hpp"
#include "support/tcp_proxy.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace tortured {

using namespace understudy;
using namespace std::chrono_literals;
using node_program::key_entry;
using node_program::key_step;
using node_program::key_test;
using node_program::key_value;
using test_support::child_process;
using test_support::set_between;
using test_support::tcp_proxy;
using test_support::wire_fault;
using ledger = test_support::ledger<key_value>;
using model = ledger::model;
using shop = cluster_client<key_value>;

inline constexpr std::array keys{"blue", "green", "red"};
inline constexpr std::array pair{"left", "right"}; ///< the keys of transactions

/// Sends requests one at a time, on keys that it shares with other customers.
class customer {
public:
  customer(std::uint64_t number, shop calls, ledger& all)
      : number_{number}, calls_{std::move(calls)}, all_{&all}, random_{number},
        thread_{[this] { run(); }} {}
  ~customer() {
    over_ = true;
    thread_.join();
  }

private:
  template <class Asked> void submit(const std::string& key, const Asked& what) {
    const auto id = all_->ask(number_, key, model::command(what));
    auto result = calls_.submit(what, 3s).get();
    if (result && std::is_same_v<Asked, key_value::put>)
      result->number = 0; // the model has no revisions
    all_->end<Asked>(id, result);
  }

  /// Writes both keys of a pair if one of them is unchanged since this customer has read it, and
  /// reads both. No value is written twice. So the model can test the value of the key where the
  /// cluster tests its revision.
  void transact(const std::string& value) {
    using enum key_step::kind;
    const auto tested = static_cast<std::size_t>(random_.below(pair.size()));
    const auto& seen = last_pair_[tested];
    const key_step left{get, pair[0]};
    const key_step right{get, pair[1]};
    key_value::transact what{
        {{.key = pair[tested], .revisions = {structures::has_revision(seen.revision)}}},
        {{put, pair[tested], value},
         {random_.chance(0.2) ? erase : put, pair[1 - tested], value},
         left,
         right},
        {left, right}};
    auto modelled = what;
    if (seen.revision.value > 0)
      modelled.tests
          = {{.what = key_test::kind::value_is, .key = pair[tested], .value = seen.value}};
    const auto id = all_->ask(number_, "pair", model::command(modelled));
    auto result = calls_.submit(what, 3s).get();
    if (result) {
      result->revision = {};
      for (std::size_t i = 0; i < pair.size(); ++i) {
        auto& found = result->results.at(result->results.size() - pair.size() + i).found;
        last_pair_[i] = found.value_or(key_entry{});
        if (found)
          found->revision = {};
      }
    }
    all_->end<key_value::transact>(id, result);
  }

  void run() {
    for (std::uint64_t i = 0; !over_; ++i) {
      const std::string key = random_.pick(keys);
      const auto value = std::to_string(number_) + "." + std::to_string(i);
      switch (random_.below(6)) {
      case 0:
        submit("sum", key_value::add{"sum", 1});
        break;
      case 1:
        submit(key, key_value::put{key, value});
        break;
      case 2:
        submit(key, key_value::compare_and_set{key, last_, value});
        break;
      case 3:
      case 4:
        transact(value);
        break;
      default: {
        const key_value::get what{key};
        const auto id = all_->ask(number_, key, model::query(what));
        const auto seen = calls_.query(what, {}, 3s).get();
        all_->end<key_value::get>(id, seen);
        if (seen)
          last_ = seen->value;
      }
      }
    }
  }

  std::uint64_t number_;
  shop calls_;
  ledger* all_;
  testing::random_stream random_;
  std::optional<std::string> last_;
  std::array<key_entry, pair.size()> last_pair_;
  std::atomic<bool> over_{false};
  std::thread thread_;
};

[[nodiscard]] inline std::string place(std::uint16_t port) {
  return "127.0.0.1:" + std::to_string(port);
}

/// Returns a node's status, or null if it does not reply.
[[nodiscard]] inline nlohmann::json status_at(const std::string& host_and_port) {
  const auto where = protocol::parse_host_and_port(host_and_port);
  REQUIRE_MESSAGE(where, host_and_port);
  auto line = dial(where->host, where->port, 1s);
  const std::string asked = "GET /status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  if (!line.socket || ::send(line.socket.get(), asked.data(), asked.size(), MSG_NOSIGNAL) < 0)
    return {};
  std::string answer;
  char some[4'096];
  for (pollfd waits{line.socket.get(), POLLIN, 0}; ::poll(&waits, 1, 5'000) == 1;) {
    const auto got = ::recv(line.socket.get(), some, sizeof some, 0);
    if (got <= 0)
      break;
    answer.append(some, static_cast<std::size_t>(got));
  }
  const auto body = answer.find("\r\n\r\n");
  if (body == std::string::npos)
    return {};
  auto read = nlohmann::json::parse(answer.substr(body + 4), nullptr, false);
  return read.is_discarded() ? nlohmann::json{} : read;
}

/// A process, and the proxy in front of it.
struct running_node {
  std::string name;
  std::unique_ptr<tcp_proxy> network;
  std::vector<std::string> command = {};
  std::unique_ptr<child_process> process = nullptr;
};

/// Nodes of which three vote.
class cluster {
public:
  /// With a `data` directory the nodes are durable. Otherwise they keep their data in memory.
  explicit cluster(std::size_t size, std::optional<std::string> data = std::nullopt)
      : data_{std::move(data)} {
    while (nodes.size() < size)
      start();
  }

  void start() {
    const auto port = test_support::free_port();
    running_node one{"n" + std::to_string(++started_), std::make_unique<tcp_proxy>(port)};
    auto& command = one.command;
    command = {UNDERSTUDY_NODE_PROGRAM,
               "--name",
               one.name,
               "--listen",
               place(port),
               "--advertise",
               place(one.network->port()),
               "--http",
               "127.0.0.1:0",
               "--max-voters",
               "3",
               "--drain",
               "0"};
    if (data_) {
      const auto own = *data_ + "/" + one.name;
      std::filesystem::create_directory(own);
      command.insert(command.end(), {"--data", own});
    } else {
      command.emplace_back("--in-memory");
    }
    if (nodes.empty())
      command.emplace_back("--found");
    for (const auto& n : nodes)
      command.insert(command.end(), {"--seed", place(n.network->port())});
    one.process = std::make_unique<child_process>(command);
    nodes.push_back(std::move(one));
    auto& made = nodes.back();
    for (const auto* event : {"event=serving", "event=entered"})
      REQUIRE_MESSAGE(made.process->says(event), made.process->last_words());
  }

  /// Restarts an ended node with the same command line. Returns false if it needs disk space to
  /// start, for example because it was killed between the two copies of its vote.
  [[nodiscard]] bool try_restart(std::size_t which) {
    auto& one = nodes[which];
    one.process = std::make_unique<child_process>(one.command);
    if (one.process->says("event=serving"))
      return true;
    REQUIRE_MESSAGE(one.process->said("error") == "storage_full", one.process->last_words());
    static_cast<void>(one.process->wait());
    return false;
  }

  void restart(std::size_t which) {
    REQUIRE_MESSAGE(try_restart(which), nodes[which].process->last_words());
  }

  /// Restarts the nodes that have exited, as a supervisor does. A node that lost its membership may
  /// have found no space for its new files.
  void supervise() {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (!nodes[i].process->is_running())
        restart(i);
  }

  /// Returns true if all nodes know each other and live nodes hold all seats, so a node may fail.
  [[nodiscard]] bool is_whole() const {
    std::set<std::string> living; // an evicted node enters again with a new id
    std::set<std::string> seated;
    for (const auto& n : nodes) {
      const auto seen = status_at(n.process->said("http"));
      if (!seen.is_object() || !seen.value("ready", false) || seen.value("changing", true)
          || seen["members"].size() != nodes.size() || seen["voters"].size() != 3)
        return false;
      living.insert(seen["id"].get<std::string>());
      seated.merge(seen["voters"].get<std::set<std::string>>());
    }
    return std::ranges::includes(living, seated);
  }

  /// Returns the last log lines and the status of each node.
  [[nodiscard]] std::string words() const {
    std::string all;
    for (const auto& n : nodes)
      all += "\n" + n.name + ": " + status_at(n.process->said("http")).dump() + "\n"
             + n.process->last_words();
    return all;
  }

  [[nodiscard]] std::vector<contact> places() const {
    std::vector<contact> all;
    for (const auto& n : nodes)
      all.push_back(tcp_seed(place(n.network->port())).value());
    return all;
  }

  /// Applies `what` between each of `some` and each of `others`, as seen from `some`.
  void between(const std::set<std::size_t>& some, const std::set<std::size_t>& others,
               const wire_fault& what) {
    for (const auto i : some)
      for (const auto k : others)
        set_between({*nodes[i].network, nodes[i].name}, {*nodes[k].network, nodes[k].name}, what);
  }

  void heal() {
    for (auto& n : nodes)
      n.network->heal();
  }

  std::vector<running_node> nodes;

private:
  std::optional<std::string> data_;
  int started_ = 0;
};

} // namespace tortured
