// SPDX-License-Identifier: BSL-1.0

// A leader with a read lease is stopped until another node leads. Its clock runs on meanwhile, so
// it must not read under the old lease when it continues.

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "programs/processes/support/http_clients.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include "support/http_caller.hpp"
#include <signal.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <string>
#include <vector>

namespace paused_leader_test {

using namespace std::chrono_literals;
using test_support::child_process;
using test_support::http_caller;
using test_support::kept_port;

namespace {

std::string place(const kept_port& port) {
  return "127.0.0.1:" + std::to_string(port.number());
}

/// Three voters in processes of their own, without disks.
class trio {
public:
  trio() {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      auto& n = nodes_[i];
      std::vector<std::string> command{UNDERSTUDY_NODE_PROGRAM,
                                       "--name",
                                       "n" + std::to_string(i + 1),
                                       "--listen",
                                       place(n.listen),
                                       "--http",
                                       place(n.http),
                                       "--admin",
                                       place(n.admin),
                                       "--in-memory",
                                       "--drain",
                                       "0"};
      if (i == 0)
        command.emplace_back("--found");
      else
        command.insert(command.end(), {"--seed", place(nodes_[0].listen)});
      n.process = std::make_unique<child_process>(command);
      REQUIRE_MESSAGE(n.process->says("event=entered"), n.process->last_words());
    }
  }

  [[nodiscard]] http_caller caller(std::size_t i) const { return {nodes_[i].http.number(), 10s}; }
  [[nodiscard]] http_caller admin(std::size_t i) const { return {nodes_[i].admin.number(), 10s}; }
  void signal(std::size_t i, int what) const { nodes_[i].process->signal(what); }

  /// Waits until a node other than `not_this` leads three voters that are all in contact, or two
  /// while `not_this` is stopped. Returns its number.
  [[nodiscard]] std::size_t leader(std::size_t not_this = 3) const {
    const auto contacts = not_this < nodes_.size() ? 1 : 2;
    for (const auto end = std::chrono::steady_clock::now() + 30s;
         std::chrono::steady_clock::now() < end; lives::pause({}, 5ms))
      for (std::size_t i = 0; i < nodes_.size(); ++i)
        if (i != not_this && leads(i, contacts))
          return i;
    FAIL("no node leads");
    return 0;
  }

private:
  struct node {
    kept_port listen = {};
    kept_port http = {};
    kept_port admin = {};
    std::unique_ptr<child_process> process = nullptr;
  };

  [[nodiscard]] bool leads(std::size_t i, std::ptrdiff_t contacts) const {
    const auto seen = nlohmann::json::parse(caller(i).ask("GET", "/status").body, nullptr, false);
    return seen.is_object() && seen["role"] == "leader" && seen["voters"].size() == 3
           && seen["changing"] == false
           && std::ranges::count_if(seen["members"], [&](const auto& m) {
                return m["id"] != seen["id"] && m["in_contact"] == true;
              }) >= contacts;
  }

  std::array<node, 3> nodes_;
};

} // namespace

TEST_CASE("C3: a leader that was stopped returns no old value, although it has a read lease") {
  const trio all;
  REQUIRE(all.admin(all.leader()).ask("PUT", "/admin/settings", R"({"lease_ms": 250})").status
          == 200);
  for (int round = 1; round <= 8; ++round) {
    CAPTURE(round);
    const auto old_value = "old " + std::to_string(round);
    const auto new_value = "new " + std::to_string(round);
    const auto old_leader = all.leader();
    auto at_old = all.caller(old_leader);
    REQUIRE(at_old.ask("PUT", "/kv/x", old_value).status / 100 == 2);
    REQUIRE(at_old.ask("GET", "/kv/x").body == old_value);

    all.signal(old_leader, SIGSTOP);
    const auto next = all.leader(old_leader);
    REQUIRE(all.caller(next).ask("PUT", "/kv/x", new_value).status / 100 == 2);
    // The reads may reach the process before it continues, and are its first work then.
    std::vector<std::future<std::string>> reads;
    for (int i = 0; i < 4; ++i)
      reads.push_back(std::async(std::launch::async,
                                 [&] { return all.caller(old_leader).ask("GET", "/kv/x").body; }));
    all.signal(old_leader, SIGCONT);
    CHECK(at_old.ask("GET", "/kv/x").body == new_value);
    for (auto& one : reads)
      CHECK(one.get() == new_value);
  }
}

} // namespace paused_leader_test
