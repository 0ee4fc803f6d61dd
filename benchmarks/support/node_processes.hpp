// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Nodes of the example program, each a process.

#include <nlohmann/json.hpp>

#include "http_load.hpp"
#include "scratch_directory.hpp"
#include "served_store.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include "support/tcp_proxy.hpp"
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace benchmarks {

/// The differences from nodes with default settings.
struct node_setup {
  std::vector<std::string> flags = {};
  std::chrono::milliseconds round_trip{0}; ///< that proxies add between the nodes
};

/// Three voters and any number of listeners.
///
/// A killed node restarts if it has a directory. Otherwise a new node replaces it.
class node_processes final : public served_store {
public:
  static constexpr std::size_t seats = 3;

  /// `program` is the node program. The nodes keep their data in `directory`, if there is one.
  node_processes(std::string program, std::size_t count,
                 const std::optional<std::filesystem::path>& directory = std::nullopt,
                 node_setup setup = {})
      : program_{std::move(program)}, setup_{std::move(setup)}, wanted_{count} {
    if (directory)
      data_.emplace(*directory);
    while (nodes_.size() < wanted_)
      enter();
    settle();
  }

  std::vector<std::uint16_t> doors() const override {
    std::vector<std::uint16_t> all;
    for (const auto& n : nodes_)
      all.push_back(n.door);
    return all;
  }

  /// Returns the addresses of the nodes for the library's client.
  [[nodiscard]] std::vector<std::string> places() const {
    std::vector<std::string> all;
    for (const auto& n : nodes_)
      all.push_back(place(n.link));
    return all;
  }

  std::size_t leader() override {
    std::size_t found = 0;
    await("no node leads", [&] {
      for (found = 0; found < nodes_.size(); ++found) {
        const auto seen = status_of(nodes_[found]);
        if (seen.is_object() && seen["id"] == seen["leader"])
          return true;
      }
      return false;
    });
    return found;
  }

  [[nodiscard]] pid_t process_of(std::size_t which) const { return nodes_[which].process->id(); }

  [[nodiscard]] std::string admin_place(std::size_t which) const {
    return place(nodes_[which].admin);
  }

  /// Starts another node.
  void add() {
    enter();
    settle();
  }

  /// Ends a node permanently.
  void end(std::size_t which, int signal) {
    nodes_[which].process->signal(signal);
    static_cast<void>(nodes_[which].process->wait());
    if (data_)
      std::filesystem::remove_all(data_->make(nodes_[which].name));
    nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(which));
    settle();
  }

  /// Ends a follower for good. Its successor is the only listener, or else a node that starts now.
  /// Returns the time until the three nodes are the voters, and are ready.
  [[nodiscard]] std::chrono::nanoseconds replace_follower(int signal) {
    const auto which = nodes_.begin() + (leader() == 0 ? 1 : 0);
    const auto id = status_of(*which)["id"];
    const auto old = std::move(*which);
    nodes_.erase(which);
    const auto began = std::chrono::steady_clock::now();
    old.process->signal(signal);
    if (nodes_.size() < seats)
      enter();
    await("no successor has the seat", [&] {
      const auto seen = status_of(nodes_.back());
      return seen.is_object() && seen["ready"] == true && seen["changing"] == false
             && seen["voters"].size() == seats && std::ranges::count(seen["voters"], id) == 0;
    });
    const auto took = std::chrono::steady_clock::now() - began;
    if (signal == SIGSTOP)
      old.process->signal(SIGKILL);
    static_cast<void>(old.process->wait());
    if (data_)
      std::filesystem::remove_all(data_->make(old.name));
    return took;
  }

  void freeze(std::size_t which) override { nodes_[which].process->signal(SIGSTOP); }

  void kill(std::size_t which) override {
    nodes_[which].process->signal(SIGKILL);
    killed_.push_back(std::move(nodes_[which]));
    nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(which));
  }

  void restore() override {
    for (auto& n : std::exchange(killed_, {})) {
      static_cast<void>(n.process->wait());
      if (!data_)
        continue;
      start(n);
      nodes_.push_back(std::move(n));
    }
    while (nodes_.size() < wanted_)
      enter();
    settle();
  }

  bool put(httplib::Client& at, const std::string& key, const std::string& value) const override {
    const auto got = at.Put("/kv/" + key, value, "application/octet-stream");
    return got && got->status / 100 == 2;
  }

  std::string put_request(const std::string& key, const std::string& value) const override {
    return http_request("PUT /kv/" + key, value);
  }

  std::string get_request(const std::string& key) const override {
    return http_request("GET /kv/" + key);
  }

private:
  struct running_node {
    std::string name = {};
    std::uint16_t link = test_support::free_port(); ///< the port that other nodes connect to
    std::uint16_t door = test_support::free_port();
    std::uint16_t admin = test_support::free_port();
    std::vector<std::string> command = {};
    std::unique_ptr<test_support::tcp_proxy> proxy = {};
    std::unique_ptr<test_support::child_process> process = {};
  };

  [[nodiscard]] static std::string place(std::uint16_t port) {
    return "127.0.0.1:" + std::to_string(port);
  }

  void enter() {
    running_node one{.name = "n" + std::to_string(++started_)};
    one.command = {program_,
                   "--name",
                   one.name,
                   "--listen",
                   place(one.link),
                   "--http",
                   place(one.door),
                   "--admin",
                   place(one.admin),
                   "--max-voters",
                   std::to_string(seats)};
    one.command.insert(one.command.end(), setup_.flags.begin(), setup_.flags.end());
    if (setup_.round_trip.count() > 0) {
      one.proxy = std::make_unique<test_support::tcp_proxy>(one.link);
      one.proxy->set("", {.delay = setup_.round_trip / 2});
      one.link = one.proxy->port();
      one.command.insert(one.command.end(), {"--advertise", place(one.link)});
    }
    if (data_)
      one.command.insert(one.command.end(), {"--data", data_->make(one.name)});
    else
      one.command.emplace_back("--in-memory");
    if (nodes_.empty())
      one.command.emplace_back("--found");
    for (const auto& n : nodes_)
      one.command.insert(one.command.end(), {"--seed", place(n.link)});
    start(one);
    nodes_.push_back(std::move(one));
  }

  static void start(running_node& one) {
    one.process.reset();
    one.process = std::make_unique<test_support::child_process>(one.command);
    if (!one.process->says("event=serving"))
      throw std::runtime_error{"a node does not come up: " + one.process->last_words()};
  }

  /// Returns a node's status, or null if the request fails.
  [[nodiscard]] static nlohmann::json status_of(const running_node& one) {
    auto line = connection_to(one.door, std::chrono::seconds{1});
    const auto got = line.Get("/status");
    return got && got->status == 200 ? nlohmann::json::parse(got->body) : nlohmann::json{};
  }

  void settle() const {
    const auto runs = [](const nlohmann::json& member) { return !member.value("stopping", false); };
    await("the nodes do not come to rest", [&] {
      return std::ranges::all_of(nodes_, [&](const running_node& n) {
        const auto seen = status_of(n);
        return seen.is_object() && seen["ready"] == true && seen["changing"] == false
               && std::cmp_equal(std::ranges::count_if(seen["members"], runs), nodes_.size())
               && seen["voters"].size() == std::min(seats, nodes_.size());
      });
    });
  }

  std::string program_;
  node_setup setup_;
  std::size_t wanted_;
  std::size_t started_ = 0;
  std::optional<scratch_directory> data_;
  std::vector<running_node> nodes_;
  std::vector<running_node> killed_; ///< killed nodes that are not yet restarted or replaced
};

} // namespace benchmarks
