// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Draws the command lines of a group of durable nodes.

#include <understudy/detail/testing/simulator/random.hpp>

#include "support/free_port.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

namespace lives {

/// A node as its operator configured it. The command line never changes.
struct node_draft {
  std::string name = {};
  bool founds = false;
  bool expects = false;                ///< founds together with all others
  std::vector<std::size_t> seeds = {}; ///< indexes in the group, may include this node
  test_support::kept_port listen = {};
  test_support::kept_port http = {};
  test_support::kept_port admin = {};
  std::string data = {};
  std::vector<std::string> command = {};
};

/// The nodes of a group and their shared settings.
struct group_draft {
  std::vector<node_draft> nodes = {};
  std::size_t voters = 3; ///< number of voters in a healthy group
  std::chrono::milliseconds drain{0};
  std::chrono::milliseconds evict_after{10'000};
};

namespace detail {

[[nodiscard]] inline std::string place(const test_support::kept_port& port) {
  return "127.0.0.1:" + std::to_string(port.number());
}

/// Every founder has all other founders among its seeds, and every other node has a founder. In
/// some groups all nodes have the same seeds, and found the cluster together.
inline void draw_seeds(group_draft& group, understudy::testing::random_stream& random) {
  auto& nodes = group.nodes;
  if (random.fork("together").chance(0.3)) {
    for (auto& n : nodes) {
      n.expects = true;
      for (std::size_t k = 0; k < nodes.size(); ++k)
        n.seeds.push_back(k);
    }
    return;
  }
  const auto first = static_cast<std::size_t>(random.below(nodes.size()));
  for (std::size_t i = 0; i < nodes.size(); ++i)
    nodes[i].founds = i == first || random.chance(0.4);
  const bool all = random.chance(0.5);
  for (std::size_t i = 0; i < nodes.size(); ++i)
    for (std::size_t k = 0; k < nodes.size(); ++k)
      if (all || (i != k && (k == first || (nodes[i].founds && nodes[k].founds)))
          || random.chance(0.4))
        nodes[i].seeds.push_back(k);
}

} // namespace detail

/// The program of all nodes. UNDERSTUDY_NODE may name another build.
[[nodiscard]] inline std::string node_program() {
  const char* other = std::getenv("UNDERSTUDY_NODE");
  return other != nullptr ? other : UNDERSTUDY_NODE_PROGRAM;
}

/// Three to seven nodes with their directories below `where`.
[[nodiscard]] inline group_draft draw_group(const std::string& where,
                                            understudy::testing::random_stream random) {
  using namespace std::chrono_literals;
  group_draft group;
  group.nodes.resize(random.between<std::size_t>(3, 7));
  const std::size_t voters_max = random.chance(0.6) ? 3 : 5;
  const auto most = std::min(group.nodes.size(), voters_max);
  group.voters = most % 2 == 1 ? most : most - 1;
  group.drain = std::chrono::milliseconds{random.below(3) * 150};
  constexpr std::array patience{1'500ms, 4'000ms, 10'000ms};
  group.evict_after = random.pick(patience);
  detail::draw_seeds(group, random);
  for (std::size_t i = 0; i < group.nodes.size(); ++i) {
    auto& n = group.nodes[i];
    n.name = "n" + std::to_string(i + 1);
    n.data = where + "/" + n.name;
    std::filesystem::create_directory(n.data);
    n.command = {node_program(),
                 "--name",
                 n.name,
                 "--data",
                 n.data,
                 "--listen",
                 detail::place(n.listen),
                 "--http",
                 detail::place(n.http),
                 "--admin",
                 detail::place(n.admin),
                 "--max-voters",
                 std::to_string(voters_max),
                 "--drain",
                 std::to_string(std::chrono::duration<double>{group.drain}.count())};
    if (n.founds)
      n.command.emplace_back("--found");
    if (n.expects)
      n.command.insert(n.command.end(), {"--expect", std::to_string(group.nodes.size())});
    for (const auto k : n.seeds)
      n.command.insert(n.command.end(), {"--seed", detail::place(group.nodes[k].listen)});
  }
  return group;
}

} // namespace lives
