// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/engine/raft_core/compaction.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"
#include "unit/engine/raft_core/support/files.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace compaction_test {

using namespace understudy;
using namespace std::chrono_literals;
using support::entry_of;
using support::made_of;
using support::with_writer;

namespace {

/// A core's state of 100 applied entries, and a compaction that is due.
struct bench {
  explicit bench(core_inputs options = {}, std::uint64_t applied = 100) : state{{1}, options, 1} {
    state.append(entry_of(1, 1, made_of({1}, {1})));
    while (state.log.last().index < log_index{100})
      state.append(entry_of(state.log.last().index.value + 1, 1));
    state.advance_commit({100});
    apply_through(applied);
  }

  void grow_to(std::uint64_t index) {
    while (state.log.last().index < log_index{index})
      state.append(entry_of(state.log.last().index.value + 1, 1));
    state.advance_commit({index});
    apply_through(index);
  }

  void apply_through(std::uint64_t index) {
    outbox out;
    state.hand_over({index}, false, 1, out);
    state.applied = {index};
  }

  bool asks() {
    outbox out;
    rule.consider(state, now, out);
    return std::ranges::any_of(out.notices, &sibling_message::is<take_snapshot>);
  }

  /// Runs one step, and returns the number of requests to the replica. Adds completed admin
  /// requests to `answers`.
  std::size_t step() {
    outbox out;
    rule.consider(state, now, out);
    std::size_t asked = 0;
    for (auto& what : out.notices) {
      asked += what.is<take_snapshot>() ? 1u : 0u;
      if (const auto* s = what.as<stage_snapshot>())
        on_its_way = s->what->key();
      if (auto* done = what.as<order_done>())
        answers.push_back(*done);
    }
    return asked;
  }

  void store_all(log_index left_out = {}) {
    outbox out;
    state.durable.flush({}, out);
    state.durable.confirmed({.write = state.durable.covering(), .left_out = left_out}, {}, out);
  }

  /// The replica replies with the state that it has applied. It was asked before, or is asked now.
  void taken(std::uint64_t needed = UINT64_MAX, std::shared_ptr<const image_file> file = nullptr) {
    asks();
    const bytes image{"state"};
    snapshot_taken what{{state.applied, {1}}, {}, image, digest_of(image.view()), std::move(file)};
    outbox out;
    rule.on(what, state, now, out);
    for (const auto& told : out.notices)
      if (const auto* s = told.as<stage_snapshot>())
        on_its_way = s->what->key();
    if (stages_at_once)
      staged(errc::none, needed);
  }

  /// The snapshot writer is done.
  void staged(errc code = errc::none, std::uint64_t needed = UINT64_MAX) {
    outbox out;
    rule.on(snapshot_staged{on_its_way, code}, state, now, out);
    if (rule.is_ready(state))
      rule.keep(state, {needed}, out);
    for (auto& told : out.notices) {
      if (auto* done = told.as<order_done>())
        answers.push_back(*done);
      if (auto* event = told.as<node_event>())
        events.push_back(*event);
    }
  }

  /// Returns the base of the log after the next step.
  std::uint64_t base() {
    step();
    return state.log.base().index.value;
  }

  std::vector<node_event> events = {};
  core_state state;
  instant now{100s};
  compaction rule;
  std::vector<order_done> answers = {};
  snapshot_key on_its_way = {};
  bool stages_at_once = true;
};

core_inputs often() {
  core_inputs o;
  o.snapshot_after_bytes = 50 * 64;
  o.retain_entries = 10;
  return o;
}

} // namespace

TEST_CASE("a snapshot is asked for when the log has grown, and one at a time") {
  bench b{often()};
  CHECK(b.asks());
  CHECK_FALSE(b.asks());
  b.taken();
  CHECK_FALSE(b.asks());
  b.grow_to(149);
  CHECK_FALSE(b.asks());
  b.grow_to(150);
  CHECK(b.asks());
}

TEST_CASE("entries that were unapplied at a snapshot count towards the next snapshot") {
  bench b{often()};
  while (b.state.log.last().index < log_index{140}) // 40 more that are not committed yet
    b.state.append(entry_of(b.state.log.last().index.value + 1, 1));
  CHECK(b.asks());
  b.taken();
  CHECK_FALSE(b.asks());
  b.grow_to(149);
  CHECK_FALSE(b.asks());
  b.grow_to(150);
  CHECK(b.asks());
}

TEST_CASE("a short log is left alone, and so is one that nothing was applied of") {
  bench young;
  CHECK_FALSE(young.asks());
  bench idle{often()};
  idle.state.applied = {0};
  CHECK_FALSE(idle.asks());
  bench broken{often()};
  broken.state.stops_applying = true;
  CHECK_FALSE(broken.asks());
}

TEST_CASE("a tail is kept behind the snapshot for laggards") {
  bench b{often(), 80};
  b.taken();
  CHECK(b.base() == 70);
  CHECK(b.state.log.last().index == log_index{100});
}

TEST_CASE("a long log is cut in pieces, so that nobody waits while it is freed") {
  bench b{often()};
  b.grow_to(9'000);
  b.taken();
  for (const std::uint64_t base : {2'048u, 4'096u, 6'144u, 8'192u, 8'990u, 8'990u})
    CHECK(b.base() == base);
}

TEST_CASE("entries that a peer still needs are kept, up to a size limit") {
  bench b{often(), 80};
  b.taken(33);
  CHECK(b.base() == 33);

  auto options = often();
  options.retain_bytes_max = 20 * 64;
  bench small{options, 80};
  small.taken(33);
  CHECK(small.base() == 60);
}

TEST_CASE("a snapshot carries the configuration of exactly its index (N1)") {
  bench b{often()};
  b.state.append(entry_of(101, 1, made_of({1, 2}, {1})));
  b.state.append(entry_of(102, 1));
  b.state.advance_commit({102});
  b.taken();
  CHECK(b.state.image->members.index == log_index{1});
  b.apply_through(101);
  b.rule.order({7});
  b.taken();
  CHECK(b.state.image->members.index == log_index{101});
  CHECK(b.state.image->intact());
}

TEST_CASE("a drafted snapshot counts only once the log on the disk has its last entry") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o};
  b.taken(UINT64_MAX, std::make_shared<support::text_file_image>("state", 2));
  CHECK(b.state.image == nullptr);
  outbox out;
  b.state.durable.flush({}, out);
  SUBCASE("when the entries are stored") {
    b.store_all();
    b.staged();
    CHECK(b.state.covered() == log_index{100});
  }
  SUBCASE("even if the log has to wait a moment for space") {
    b.state.durable.confirmed({.ballots = b.state.durable.covering()}, {}, out);
    b.rule.consider(b.state, b.now + 999ms, out);
    b.store_all();
    b.staged();
    CHECK(b.state.covered() == log_index{100});
  }
  SUBCASE("and gives its space to a log that waits for a full disk") {
    b.state.durable.confirmed({.ballots = b.state.durable.covering()}, {}, out);
    b.rule.consider(b.state, b.now + 1s, out);
    CHECK(out.notices.back().is<discard_later>());
    b.store_all();
    b.staged();
    CHECK(b.state.image == nullptr);
  }
}

TEST_CASE("a node warns before its snapshots in memory reach the limit of their receivers") {
  auto options = often();
  options.snapshot_bytes_max = 10;
  bench roomy{options};
  roomy.taken();
  CHECK(roomy.events.empty());
  options.snapshot_bytes_max = 9;
  bench tight{options};
  tight.taken();
  REQUIRE(tight.events.size() == 1);
  CHECK(tight.events[0].what == node_event::kind::snapshot_warning);
}

TEST_CASE("a large snapshot in a file causes a warning only if a member would keep it in memory") {
  auto options = often();
  options.volatile_log = false;
  options.snapshot_bytes_max = 9;
  auto roster = made_of({1, 2}, {1});
  for (auto& one : roster.members)
    one.durable = true;
  std::size_t warnings = 0;
  SUBCASE("all members stream") {}
  SUBCASE("a member has no disk") {
    roster.members[1].durable = false;
    warnings = 1;
  }
  bench b{options};
  b.state.append(entry_of(101, 1, roster));
  b.store_all();
  b.taken(UINT64_MAX, std::make_shared<support::text_file_image>("state", 2));
  REQUIRE(b.state.covered() == log_index{100});
  CHECK(b.events.size() == warnings);
}

TEST_CASE("a snapshot that the store left out is staged again for a new request") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o};
  b.rule.order({7});
  CHECK(b.step() == 1);
  b.taken();
  b.store_all({100});
  CHECK(b.step() == 0);
  REQUIRE(b.answers.size() == 1);
  CHECK(b.answers[0].result.error().code == errc::storage_full);
  b.rule.order({8});
  b.on_its_way = {};
  CHECK(b.step() == 0); // the replica has nothing newer
  CHECK(b.on_its_way.at.index == log_index{100});
  SUBCASE("still in vain") {
    b.staged(errc::storage_full);
    REQUIRE(b.answers.size() == 2);
    CHECK(b.answers[1].result.error().code == errc::storage_full);
    CHECK(b.step() == 0); // no request is left
  }
  SUBCASE("and there is room") {
    b.staged();
    b.store_all();
    b.step();
    REQUIRE(b.answers.size() == 2);
    CHECK(b.answers[1].result == log_index{100});
  }
}

TEST_CASE("a snapshot that is ordered is taken however short the log, and answered once stored") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o, 40};
  outbox out;
  b.state.durable.flush({}, out);
  b.rule.order({7});
  CHECK(b.step() == 1);
  CHECK(b.answers.empty());
  b.rule.order({8}); // after the request to the replica, so it needs a later state
  b.taken();
  b.apply_through(50);
  CHECK(b.step() == 0);
  CHECK(b.answers.empty()); // not stored yet
  b.store_all();
  CHECK(b.step() == 1);
  REQUIRE(b.answers.size() == 1);
  CHECK(b.answers[0].id == ticket{7});
  CHECK(b.answers[0].result == log_index{40});
  b.taken();
  b.step();
  b.store_all();
  b.step();
  REQUIRE(b.answers.size() == 2);
  CHECK(b.answers[1].id == ticket{8});
  CHECK(b.answers[1].result == log_index{50});
}

TEST_CASE("a snapshot request returns the last snapshot if that covers everything") {
  bench b{often()};
  CHECK(b.asks());
  b.taken();
  b.rule.order({7});
  CHECK(b.step() == 0);
  REQUIRE(b.answers.size() == 1);
  CHECK(b.answers[0].result == log_index{100});
}

TEST_CASE("a machine that has broken writes no snapshots, and says so") {
  bench b{often()};
  b.rule.order({7});
  CHECK(b.asks());
  b.rule.order({8});
  b.state.stops_applying = true;
  CHECK(b.step() == 0);
  REQUIRE(b.answers.size() == 2);
  for (const auto& a : b.answers)
    CHECK(a.result.error().code == errc::machine_stopped);
}

TEST_CASE("entries are discarded only after their snapshot is on disk") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o, 80};
  b.stages_at_once = false;
  CHECK(b.asks());
  b.taken();
  CHECK(b.on_its_way.at == log_position{{80}, {1}});
  CHECK(b.state.image == nullptr);
  CHECK(b.state.log.base().index == log_index{0});
  b.grow_to(300);
  CHECK_FALSE(b.asks()); // one at a time
  b.staged();
  REQUIRE(b.state.image);
  CHECK(b.state.image->at.index == log_index{80});
  CHECK(b.base() == 70);
  CHECK_FALSE(b.asks()); // the next snapshot would replace it on the disk
  b.store_all();
  CHECK(b.asks());
}

TEST_CASE("without space for a snapshot the log stays, and another one is tried before long") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o};
  b.stages_at_once = false;
  b.rule.order({7});
  CHECK(b.step() == 1);
  b.taken();
  b.staged(errc::storage_full);
  REQUIRE(b.answers.size() == 1);
  CHECK(b.answers[0].result.error().code == errc::storage_full);
  CHECK(b.state.image == nullptr);
  CHECK(b.state.log.base().index == log_index{0});
  for (const interval pause : {1s, 2s, 4s, 8s, 8s}) {
    CHECK_FALSE(b.asks());
    b.now += pause - 1ms;
    CHECK_FALSE(b.asks());
    b.now += 1ms;
    CHECK(b.asks()); // without another entry
    b.taken();
    b.staged(errc::storage_full);
  }
  b.now += 8s;
  CHECK(b.asks());
  b.taken();
  b.staged();
  CHECK(b.base() == 90);
  b.store_all();
  b.grow_to(150);
  CHECK(b.asks()); // there is space again
}

TEST_CASE("a snapshot request skips the pause before a retry") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o};
  b.stages_at_once = false;
  CHECK(b.asks());
  b.taken();
  b.staged(errc::storage_full);
  CHECK(b.step() == 0);
  b.rule.order({7});
  CHECK(b.step() == 1);
}

TEST_CASE("a snapshot that another one overtakes on its way to the disk is let go") {
  core_inputs o = often();
  o.volatile_log = false;
  bench b{o};
  b.stages_at_once = false;
  CHECK(b.asks());
  b.taken();
  outbox out;
  auto other = std::make_shared<snapshot>(snapshot{.at = {{500}, {1}}});
  b.state.install(other, out);
  b.staged();
  CHECK(b.state.image == other);
  CHECK(b.state.log.base().index == log_index{500});
}

TEST_CASE("a snapshot that the replica puts off is no failure, and waits for its cause") {
  auto options = often();
  options.log_bytes_max = 200 * 64;
  bench b{options};
  const auto request = [&]() -> std::optional<bool> {
    outbox out;
    b.rule.consider(b.state, b.now, out);
    for (const auto& one : out.notices)
      if (const auto* asked = one.as<take_snapshot>())
        return asked->can_wait;
    return std::nullopt;
  };
  const auto put_off = [&](std::uint64_t until) {
    outbox out;
    b.rule.on(not_written{.waits_for = {until}}, b.state, b.now, out);
    CHECK(out.notices.empty());
  };
  REQUIRE(request() == true);
  put_off(110);
  b.grow_to(109);
  CHECK(request() == std::nullopt);
  b.grow_to(110);
  REQUIRE(request() == true);
  put_off(UINT64_MAX);
  b.grow_to(190);
  b.now += 1h;
  CHECK(request() == std::nullopt);
  b.rule.order({1});
  CHECK(request() == std::nullopt);
  b.grow_to(200); // the log reaches its limit without the awaited entry
  CHECK(request() == false);
  CHECK_FALSE(b.state.log_is_full);
  b.taken();
  b.store_all();
  b.grow_to(260);
  CHECK(request() == true);
}

TEST_CASE("a request for a snapshot outlasts the replay that puts it off") {
  bench b{often()};
  outbox out;
  b.rule.order({1});
  REQUIRE(b.asks());
  b.rule.on(not_written{.waits_for = {110}}, b.state, b.now, out);
  b.rule.consider(b.state, b.now, out);
  CHECK(out.notices.empty());
  b.grow_to(110);
  CHECK(b.asks());
}

TEST_CASE("on a small disk a snapshot begins before it is due") {
  bench b{with_writer()};
  outbox out;
  const auto report = [&](store_written what) {
    b.state.durable.flush({}, out);
    b.state.durable.confirmed(what, {}, out);
  };
  report({.write = b.state.durable.covering(), .free_bytes = 1 << 20});
  REQUIRE_FALSE(b.asks());
  SUBCASE("if the state may outgrow the free space") {
    report({.write = b.state.durable.covering(), .free_bytes = 1'000});
    CHECK(b.asks());
  }
  SUBCASE("if the log is in its reserve") {
    report(
        {.write = b.state.durable.covering(), .free_bytes = 1 << 20, .space = log_space::reserve});
    CHECK(b.asks());
  }
  SUBCASE("if the log waits, and again if that snapshot has freed too little") {
    b.grow_to(110);
    report({.write = b.state.durable.covering(), .free_bytes = 1 << 20});
    b.state.append(entry_of(111, 1));
    report({.ballots = b.state.durable.covering(), .free_bytes = 1 << 20});
    REQUIRE(b.asks());
    b.state.applied = {105};
    b.taken(UINT64_MAX, std::make_shared<support::text_file_image>("state", 2));
    REQUIRE(b.state.covered() == log_index{105});
    CHECK_FALSE(b.asks());
    b.state.applied = {110};
    CHECK(b.asks());
  }
}

TEST_CASE("a reply of the replica counts only while a request is open") {
  bench b{often()};
  SUBCASE("before the request") {}
  SUBCASE("after the first reply") {
    b.stages_at_once = false;
    b.taken();
  }
  outbox out;
  snapshot_taken stray{{{50}, {1}}};
  b.rule.on(stray, b.state, b.now, out);
  b.rule.on(not_written{"no ink"}, b.state, b.now, out);
  CHECK(out.notices.empty());
  CHECK(b.state.counts.snapshot_failures == 0);
  if (b.stages_at_once)
    b.taken();
  else
    b.staged();
  CHECK(b.state.covered() == log_index{100});
}

TEST_CASE("a borrowed snapshot replaces the log only when its entries are applied") {
  bench b{often(), 80};
  const auto lent = std::make_shared<const snapshot>(snapshot{.at = {{90}, {1}}});
  b.state.borrowed = lent;
  CHECK(b.step() == 0);
  CHECK_FALSE(b.rule.is_ready(b.state));
  b.apply_through(90);
  CHECK(b.step() == 0);
  b.staged();
  CHECK(b.state.image == lent);
}

} // namespace compaction_test
