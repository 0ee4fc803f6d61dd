// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/engine/raft_core/retention.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"
#include "unit/engine/raft_core/support/files.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace retention_test {

using namespace support;

namespace {

/// A log of 100 committed entries, of which files have 90. The term changes at entry 36.
struct bench {
  explicit bench(bool is_volatile = true)
      : state{{1},
              with_writer({.retain_entries = 0, .retain_bytes_max = 0, .tail_bytes = 25 * 64},
                          is_volatile),
              1} {
    for (std::uint64_t i = 1; i <= 100; ++i)
      state.append(entry_of(i, i <= 35 ? 1 : 3));
    state.advance_commit({100});
    for (std::uint64_t first = 1; first < 90; first += 10)
      state.log.add_stored(run_of(state.log, first, first + 9));
  }

  void cut() {
    while (rule.cut(state)) {
    }
  }

  void take_snapshot_at(std::uint64_t index, std::size_t size) {
    state.replace_image(std::make_shared<snapshot>(
        snapshot{.at = state.log.position_at({index}), .image = bytes{std::string(size, 'i')}}));
    rule.follow_snapshot(state, {index});
  }

  /// Returns the oldest index after the release.
  std::uint64_t release(std::uint64_t needed_from) {
    retention::release(state, {needed_from}, out);
    return state.log.oldest().value;
  }

  core_state state;
  retention rule;
  outbox out;
};

} // namespace

TEST_CASE("only a tail of the log stays in memory, and the terms of the older entries") {
  bench b;
  b.cut();
  CHECK(b.state.log.base().index == log_index{80});
  CHECK(b.state.log.held_bytes() == 20 * 64);
  CHECK(b.state.log.oldest() == log_index{0});
  CHECK(b.state.log.position_at({35}) == log_position{{35}, {1}});
  CHECK(b.state.log.position_at({36}) == log_position{{36}, {3}});
  CHECK(b.state.log.agreement_at_most({95}, {2}) == log_position{{35}, {1}});
}

TEST_CASE("an entry that no file has stays in memory, unless a snapshot covers it") {
  bench b;
  for (std::uint64_t i = 101; i <= 200; ++i)
    b.state.append(entry_of(i, 3));
  b.state.advance_commit({200});
  b.cut();
  CHECK(b.state.log.base().index == log_index{90});
  b.take_snapshot_at(150, 1);
  b.release(150);
  b.cut();
  CHECK(b.state.log.base().index == log_index{150});
  CHECK(b.state.log.oldest() == log_index{150});
}

TEST_CASE("the replica receives entries from files one run at a time") {
  bench b;
  b.cut();
  const auto handed = [&] {
    b.state.hand_over({100}, false, 1, b.out);
    return b.state.handed().value;
  };
  CHECK(handed() == 0);
  CHECK(finish_reads(b.state) == 1);
  CHECK(handed() == 10);
  CHECK(handed() == 10);
  CHECK(finish_reads(b.state) == 1); // ahead of the replica
  CHECK(handed() == 10);
  b.state.applied = {10};
  CHECK(handed() == 20);
}

TEST_CASE("a transfer keeps the entries after its snapshot, up to twice the size of the newest") {
  bench b;
  b.cut();
  b.take_snapshot_at(70, 20 * 64);
  CHECK(b.release(45) == 40);
  CHECK(b.out.notices.back().is<discard_later>());
  b.take_snapshot_at(80, 10 * 64);
  CHECK(b.release(45) == 60);
  CHECK(b.release(100) == 80);
  CHECK(b.state.replaced.empty());
}

TEST_CASE("a state machine that threw is rebuilt from the snapshot, the files and the memory") {
  bench b;
  b.cut();
  b.take_snapshot_at(65, 1);
  b.state.machine_stopped({.index = {95}, .torn = true}, b.out);
  const auto& order = b.out.notices.front().get<rebuild_state>();
  REQUIRE(order.older.size() == 2);
  CHECK(order.older.front().first == log_index{61});
  CHECK(order.entries.front().index == log_index{81});
  CHECK(order.entries.back().index == log_index{94});
}

TEST_CASE("a full disk gets the space of replaced files before the snapshot is confirmed") {
  bench b{false};
  b.cut();
  b.take_snapshot_at(70, 100 * 64);
  b.state.durable.snapshot_taken(b.state.image);
  b.state.durable.flush({}, b.out);
  CHECK(b.release(100) == 0);
  b.state.durable.confirmed({.ballots = b.state.durable.covering()}, {}, b.out);
  CHECK(b.release(0) == 70);
}

} // namespace retention_test
