// SPDX-License-Identifier: BSL-1.0

// Nodes with equal command lines, as the pods of a StatefulSet have them, found one cluster. Some
// of them are killed meanwhile, and lose their directory or not.
//
// UNDERSTUDY_SEED selects the first round.

#include <understudy/detail/testing/simulator/random.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "programs/processes/support/http_clients.hpp"
#include "support/environment.hpp"
#include "support/free_port.hpp"
#include "support/http_caller.hpp"
#include "support/logged_process.hpp"
#include "support/scratch.hpp"
#include <signal.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace processes_founding_test {

using namespace std::chrono_literals;
using test_support::http_caller;
using test_support::kept_port;
using test_support::logged_process;

namespace {

std::string place(const kept_port& port) {
  return "127.0.0.1:" + std::to_string(port.number());
}

/// Durable nodes that expect `founders` nodes, and have the addresses of all as seeds.
class replicas {
public:
  replicas(std::size_t count, std::size_t founders) : nodes_(count) {
    for (std::size_t i = 0; i < count; ++i) {
      auto& n = nodes_[i];
      n.data = disk_.path("n" + std::to_string(i + 1));
      std::filesystem::create_directory(n.data);
      n.command = {UNDERSTUDY_NODE_PROGRAM,
                   "--name",
                   "n" + std::to_string(i + 1),
                   "--expect",
                   std::to_string(founders),
                   "--listen",
                   place(n.listen),
                   "--http",
                   place(n.http),
                   "--data",
                   n.data,
                   "--drain",
                   "0"};
      for (std::size_t k = 0; k < founders; ++k)
        n.command.insert(n.command.end(), {"--seed", place(nodes_[k].listen)});
    }
  }

  void start(std::size_t i) {
    nodes_[i].process = std::make_unique<logged_process>(nodes_[i].command, log(i));
  }

  void kill(std::size_t i, bool loses_directory = false) {
    nodes_[i].process.reset();
    if (loses_directory)
      for (const auto& file : std::filesystem::directory_iterator{nodes_[i].data})
        std::filesystem::remove_all(file);
  }

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] http_caller caller(std::size_t i) const { return {nodes_[i].http.number(), 10s}; }

  [[nodiscard]] nlohmann::json status(std::size_t i) const {
    auto read = nlohmann::json::parse(caller(i).ask("GET", "/status").body, nullptr, false);
    return read.is_object() ? read : nlohmann::json::object();
  }

  /// Waits until the first `count` nodes are ready in one cluster with exactly these members.
  /// Returns its id.
  [[nodiscard]] std::string await_cluster(std::size_t count) const {
    for (const auto end = std::chrono::steady_clock::now() + 60s;
         std::chrono::steady_clock::now() < end; lives::pause({}, 20ms)) {
      std::set<std::string> clusters;
      std::size_t ready = 0;
      for (std::size_t i = 0; i < count; ++i) {
        const auto seen = status(i);
        if (seen.value("ready", false) && seen["members"].size() == count) {
          ++ready;
          clusters.insert(seen["cluster"].get<std::string>());
        }
      }
      if (ready == count && clusters.size() == 1)
        return *clusters.begin();
    }
    FAIL("the nodes have no common cluster:" << logs());
    return {};
  }

private:
  struct node {
    kept_port listen = {};
    kept_port http = {};
    std::string data = {};
    std::vector<std::string> command = {};
    std::unique_ptr<logged_process> process = nullptr;
  };

  [[nodiscard]] std::string log(std::size_t i) const { return nodes_[i].data + ".log"; }

  [[nodiscard]] std::string logs() const {
    std::ostringstream all;
    for (std::size_t i = 0; i < size(); ++i)
      all << "\n" << status(i)["obstacle"] << "\n" << std::ifstream{log(i)}.rdbuf();
    return all.str();
  }

  test_support::scratch disk_;
  std::vector<node> nodes_;
};

} // namespace

TEST_CASE("a cluster of equal command lines founds itself") {
  replicas all{4, 3};
  for (std::size_t i = 0; i < 3; ++i)
    all.start(i);
  const auto cluster = all.await_cluster(3);
  CHECK(all.status(0)["voters"].size() == 3);
  REQUIRE(all.caller(1).ask("PUT", "/kv/x", "1").status / 100 == 2);

  INFO("all start again with the same command lines");
  for (std::size_t i = 0; i < 3; ++i)
    all.kill(i);
  for (std::size_t i = 0; i < 3; ++i)
    all.start(i);
  CHECK(all.await_cluster(3) == cluster);

  INFO("a node that was not expected enters with the same command line");
  all.start(3);
  CHECK(all.await_cluster(4) == cluster);
  CHECK(all.caller(3).ask("GET", "/kv/x").body == "1");
}

TEST_CASE("nodes that are killed while they found their cluster found only one") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto rounds = first == 1 ? 8u : 1u;
  for (auto seed = first; seed < first + rounds; ++seed) {
    CAPTURE(seed);
    understudy::testing::random_stream random{seed};
    replicas all{3, 3};
    for (std::size_t i = 0; i < 3; ++i)
      all.start(i);
    // One failure at a time: a majority of the founders keeps its data.
    const auto victim = static_cast<std::size_t>(random.below(3));
    const bool loses_directory = random.chance(0.5);
    lives::pause({}, std::chrono::milliseconds{random.below(600)});
    all.kill(victim, loses_directory);
    lives::pause({}, std::chrono::milliseconds{random.below(300)});
    all.start(victim);
    CHECK_FALSE(all.await_cluster(3).empty());
  }
}

} // namespace processes_founding_test
