// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/snapshot_points.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <algorithm>
#include <cstdint>
#include <random>
#include <utility>
#include <vector>

namespace snapshot_points_test {

using namespace understudy;
using support::made_of;

namespace {

constexpr std::uint64_t limit = 4 << 20;

/// Members that receive the same entries, and take each snapshot at once.
struct bench {
  struct node {
    member_id id;
    understudy::detail::snapshot_points points = {};
    understudy::detail::log_growth log = {{}, {}, {}, 0, limit};

    void take_snapshot() {
      log.covered = log.last;
      log.bytes = 0;
    }
  };

  explicit bench(configuration of = made_of({1, 4, 7}, {1, 4, 7})) : roster{std::move(of)} {
    for (const auto& one : roster.members)
      nodes.push_back({one.id});
  }

  void append(std::uint64_t weight) {
    const auto before = snapshots;
    std::uint64_t longest = 0;
    for (auto& one : nodes) {
      one.log.handed = ++one.log.last;
      one.log.bytes += weight;
      if (one.points.is_due(one.log, &roster, one.id)) {
        one.take_snapshot();
        ++snapshots;
      }
      longest = std::max(longest, one.log.bytes);
    }
    history_max = std::max(history_max, longest);
    if (snapshots > before)
      history_min = std::min(history_min, longest);
  }

  void fill(std::uint64_t total, std::uint64_t weight) {
    for (std::uint64_t i = 0; i < total / weight; ++i)
      append(weight);
  }

  configuration roster;
  std::vector<node> nodes;
  std::uint64_t snapshots = 0;
  std::uint64_t history_min = limit; ///< bytes of the longest history, at the worst moment
  std::uint64_t history_max = 0;
};

} // namespace

TEST_CASE("some member always has a history, for few more snapshots and no more log") {
  for (const auto& roster :
       {made_of({1, 4, 7}, {1, 4, 7}), made_of({1, 2, 3}, {1}), made_of({2, 4, 6, 8}, {2, 6, 8}),
        made_of({1, 2, 3, 4, 5}, {1, 2, 3, 4, 5})})
    for (std::uint64_t weight = 16'000; weight < 34'000; weight += 1'000) {
      CAPTURE(weight);
      bench b{roster};
      b.fill(30 * limit, weight);
      CHECK(b.history_min >= limit / 10);
      CHECK(b.history_max < limit);
      CHECK(b.snapshots <= 42 * b.nodes.size());
    }
}

TEST_CASE("the points stay apart after restarts, and after requested or received snapshots") {
  bench b;
  for (std::uint64_t round = 0; round < 90; ++round) {
    b.fill(limit + round * 20'000, 20'000);
    for (auto& one : b.nodes) {
      if (round % 3 == 0)
        one.take_snapshot();
      else if (round % 3 == 1)
        one.log = b.nodes.front().log;
      one.points = {};
    }
  }
  CHECK(b.history_min >= limit / 10);
}

TEST_CASE("the points stay apart if the limits differ, as with snapshots of a growing state") {
  bench b;
  b.nodes[1].log.bytes_max = limit * 3 / 2;
  b.nodes[2].log.bytes_max = limit * 2;
  b.fill(100 * limit, 20'000);
  CHECK(b.history_min >= limit / 10);
}

TEST_CASE("the points stay apart if the sizes of the entries vary") {
  std::minstd_rand random{1};
  for (std::uint64_t most = 20'000; most < 40'000; most += 2'000) {
    bench b;
    for (int i = 0; i < 30'000; ++i)
      b.append(64 + random() % most);
    CHECK(b.history_min >= limit / 20);
  }
}

TEST_CASE("a burst of large entries between two points does not end all histories") {
  bench b;
  b.fill(limit / 4, 100);
  b.fill(10 * limit, 30'000);
  CHECK(b.history_min >= limit / 20);
}

TEST_CASE("a snapshot stays due until it is taken") {
  bench b;
  auto& one = b.nodes.front();
  std::vector<bool> due;
  for (; one.log.bytes < limit; one.log.bytes += 20'000) {
    one.log.handed = ++one.log.last;
    due.push_back(one.points.is_due(one.log, &b.roster, one.id));
  }
  CHECK(due.back());
  CHECK(std::is_sorted(due.begin(), due.end()));
}

TEST_CASE("the only member uses its whole limit") {
  bench b{made_of({1}, {1})};
  b.fill(limit, 20'000);
  CHECK(b.snapshots == 0);
  b.append(20'000);
  CHECK(b.snapshots == 1);
}

} // namespace snapshot_points_test
