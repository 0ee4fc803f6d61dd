// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs durable nodes whose directories a test copies, and whose addresses it changes.

#include <nlohmann/json.hpp>

#include "programs/processes/support/group_draft.hpp"
#include "programs/processes/support/http_clients.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include "support/http_caller.hpp"
#include "support/scratch.hpp"
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace identities {

using namespace std::chrono_literals;
using test_support::http_caller;
using test_support::kept_port;

/// A directory, an address, and the process that has them.
struct resident {
  std::string name = {};
  std::string data = {};
  std::string host = "127.0.0.1";
  kept_port listen = {};
  kept_port http = {};
  kept_port admin = {};
  std::unique_ptr<test_support::child_process> process = nullptr;
  std::string earlier_words = {}; ///< the last output of the previous process

  [[nodiscard]] std::string place() const { return host + ":" + std::to_string(listen.number()); }
  [[nodiscard]] http_caller caller() const { return {http.number(), 5s}; }

  /// Returns the status, or an empty object if the node does not reply.
  [[nodiscard]] nlohmann::json status() const {
    const auto got = http_caller{http.number(), 1s}.ask("GET", "/status");
    return got.status == 200 ? nlohmann::json::parse(got.body) : nlohmann::json::object();
  }
  [[nodiscard]] std::string id() const { return status().value("id", ""); }

  void end(int signal) {
    process->signal(signal);
    static_cast<void>(process->wait());
  }
};

/// Calls `done` until it returns true. Returns false after `limit`.
template <class Condition>
[[nodiscard]] bool await(Condition done, std::chrono::seconds limit = 60s) {
  for (const auto end = lives::clock::now() + limit; lives::clock::now() < end;
       lives::pause({}, 50ms))
    if (done())
      return true;
  return false;
}

/// Returns the host and port in a member's address, such as tcp:127.0.0.1:7000/5f.
[[nodiscard]] inline std::string place_in(const std::string& address) {
  const auto from = address.find(':') + 1;
  return address.substr(from, address.find('/') - from);
}

/// Returns true if every node knows exactly these nodes as members, at their addresses, and three
/// of them vote.
[[nodiscard]] inline bool are_whole(const std::deque<resident>& all) {
  std::vector<nlohmann::json> seen;
  std::map<std::string, std::string> wanted;
  for (const auto& one : all) {
    seen.push_back(one.status());
    wanted.emplace(seen.back().value("id", ""), one.place());
  }
  return std::ranges::all_of(seen, [&](const nlohmann::json& s) {
    if (!s.value("ready", false) || s.value("changing", true) || s["voters"].size() != 3)
      return false;
    std::map<std::string, std::string> found;
    for (const auto& m : s["members"])
      found.emplace(m["id"], place_in(m["address"]));
    return found == wanted;
  });
}

/// The nodes of a cluster, and copies of their directories. Each process has all nodes as seeds.
class durable_group {
public:
  explicit durable_group(std::size_t size) {
    while (nodes.size() < size) {
      auto& made = nodes.emplace_back();
      made.name = "n" + std::to_string(nodes.size());
      made.data = disk_.make(made.name);
    }
    for (auto& one : nodes)
      start(one);
    REQUIRE_MESSAGE(is_whole(), report());
    const auto set = http_caller{nodes.front().admin.number(), 15s}.ask(
        "PUT", "/admin/settings", R"({"evict_after_ms": 2000})");
    REQUIRE_MESSAGE(set.status == 200, set.body);
  }

  /// Starts a process with the directory and the address of `who`.
  void start(resident& who) {
    std::vector<std::string> command{lives::node_program(),
                                     "--found",
                                     "--name",
                                     who.name,
                                     "--data",
                                     who.data,
                                     "--listen",
                                     who.place(),
                                     "--http",
                                     lives::detail::place(who.http),
                                     "--admin",
                                     lives::detail::place(who.admin),
                                     "--max-voters",
                                     "3",
                                     "--drain",
                                     "0"};
    for (const auto& seed : nodes)
      command.insert(command.end(), {"--seed", seed.place()});
    if (who.process)
      who.earlier_words = who.process->last_words();
    who.process = std::make_unique<test_support::child_process>(std::move(command));
  }

  /// Copies a directory as a volume snapshot does: with its state at one moment.
  [[nodiscard]] std::string copy_data(const resident& of) {
    const bool runs = of.process && of.process->is_running();
    if (runs)
      of.process->signal(SIGSTOP);
    auto to = copy_files(of);
    if (runs)
      of.process->signal(SIGCONT);
    return to;
  }

  /// Copies the directory of a process that is paused or has ended.
  [[nodiscard]] std::string copy_files(const resident& of) {
    auto to = disk_.path("copy" + std::to_string(++copies_));
    std::filesystem::copy(of.data, to, std::filesystem::copy_options::recursive);
    return to;
  }

  /// Starts a node with a copy of the directory of `of`, at an address of its own.
  [[nodiscard]] resident start_copy(const resident& of) {
    resident made{.name = of.name, .data = copy_data(of)};
    start(made);
    return made;
  }

  /// Waits until all nodes know each other, and no other member.
  [[nodiscard]] bool is_whole() const {
    return await([&] { return are_whole(nodes); });
  }

  /// Returns the addresses of all nodes, and the members that each of them knows. Adds the output
  /// of nodes that are not ready.
  [[nodiscard]] std::string report() const {
    std::string all;
    for (const auto& one : nodes) {
      const auto seen = one.status();
      all += "\n" + one.name + " at " + one.place() + ": " + seen.value("role", "no reply")
             + (seen.value("ready", false) ? ", knows" : ", not ready, knows");
      for (const auto& m : seen.value("members", nlohmann::json::array()))
        all += " " + m.value("name", "") + "@" + place_in(m.value("address", ""))
               + (std::ranges::count(seen["voters"], m["id"]) != 0 ? "*" : "");
      if (!seen.value("ready", false))
        all += "\nits previous process:\n" + one.earlier_words + "its process:\n"
               + one.process->last_words();
    }
    return all;
  }

  /// Waits until a node leads, and returns it.
  [[nodiscard]] resident& leader() {
    resident* found = nullptr;
    REQUIRE(await([&] {
      for (auto& r : nodes)
        if (r.status().value("role", "") == "leader")
          found = &r;
      return found != nullptr;
    }));
    return *found;
  }

  /// Returns a node that does not lead. Each `place` selects a different node.
  [[nodiscard]] resident& follower(std::size_t place = 0) {
    const auto& leads = leader();
    for (auto& r : nodes)
      if (&r != &leads && place-- == 0)
        return r;
    FAIL("there are not so many followers");
    return nodes.front();
  }

  std::deque<resident> nodes;

private:
  test_support::scratch disk_;
  int copies_ = 0;
};

} // namespace identities
