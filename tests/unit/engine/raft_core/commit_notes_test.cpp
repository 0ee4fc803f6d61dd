// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/commit_notes.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace commit_notes_test {

using namespace understudy;
using support::entry_of;
using support::with_writer;

namespace {

/// A restarted node with the entries 1 and 2 of term 1, and 3 of term 2.
struct bench {
  explicit bench(std::optional<log_position> stored) {
    const recovered_state found{.vote = {{2}, {}},
                                .entries = {entry_of(1, 1, support::made_of({1, 2, 3}, {1, 2, 3})),
                                            entry_of(2, 1), entry_of(3, 2)},
                                .commit = stored};
    state.recover(found);
    notes.recover(found, state);
  }

  void sync() {
    outbox out;
    state.durable.flush(now, out);
    state.durable.confirmed({state.durable.covering()}, now, out);
  }

  /// Commits the log up to `index`. Returns the note that follows, if any.
  std::optional<log_position> commit(std::uint64_t index) {
    outbox applied;
    state.advance_commit({index});
    state.hand_over({index}, false, 1, applied);
    outbox out;
    notes.settle(state, false, now, out);
    return out.notices.empty() ? std::nullopt : out.notices.front().get<store_write>().commit;
  }

  core_state state{{1}, with_writer(), 1};
  commit_notes notes;
  instant now{std::chrono::hours{1}};
};

} // namespace

TEST_CASE("a restarted node commits up to the stored position only if it has exactly that entry") {
  CHECK(bench{log_position{{2}, {1}}}.state.commit() == log_index{2});
  CHECK(bench{log_position{{3}, {1}}}.state.commit() == log_index{});
  CHECK(bench{log_position{{4}, {2}}}.state.commit() == log_index{});
}

TEST_CASE("a note names only a synced entry, and notes keep their distance") {
  bench node{log_position{}};
  CHECK_FALSE(node.commit(2));
  node.sync();
  CHECK(node.commit(2) == log_position{{2}, {1}});
  CHECK_FALSE(node.commit(3));
  node.now += commit_notes::every;
  CHECK(node.commit(3) == log_position{{3}, {2}});
  node.now += commit_notes::every;
  CHECK_FALSE(node.commit(3));
}

TEST_CASE("a store that keeps no commit position receives no note") {
  bench node{std::nullopt};
  node.sync();
  CHECK_FALSE(node.commit(3));
}

} // namespace commit_notes_test
