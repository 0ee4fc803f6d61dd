// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace refounding_test {

using namespace understudy;
using support::entry_of;
using support::ids;
using support::made_of;

namespace {

/// A state machine that stores notes, and throws on the note "poison".
struct diary {
  struct note {
    using reply = int;
    std::string text;
    template <class Archive> void serialize(Archive& archive) { archive(text); }
  };
  using commands = understudy::commands<note>;

  int apply(const note& n) {
    if (n.text == "poison")
      throw std::runtime_error{"it can not stand that"};
    notes.push_back(n.text);
    return static_cast<int>(notes.size());
  }

  std::vector<std::string> notes;
  template <class Archive> void serialize(Archive& archive) { archive(notes); }
};

/// A diary that supports `freeze()`.
struct frozen_diary : diary {
  [[nodiscard]] frozen_diary freeze() const { return *this; }
};
static_assert(freezable<frozen_diary> && !freezable<diary>);

/// A diary that throws if it has a note to write.
struct unwritable_diary : diary {
  template <class Archive> void serialize(Archive& archive) {
    if (!notes.empty())
      throw std::runtime_error{"no ink"};
    archive(notes);
  }
};

const member founder{.id = {9}, .name = "i", .start = 4};

/// The log of a member of 1 (its voter), 2 and 3. Session 2 is a client's.
struct old_log {
  remains left{.node = {2}};

  old_log() {
    auto members = made_of({1, 2, 3}, {1});
    for (auto& m : members.members)
      m.entered = {m.id.value == 1 ? 1u : 0u};
    members.rules.sessions_max = 7;
    left.kept.entries.push_back(entry_of(1, 1, members));
    add(open_session{});
  }

  template <class T> void add(T what) {
    const auto last = left.last();
    left.kept.entries.push_back({last.index.next(),
                                 {3},
                                 log_time{interval{static_cast<std::int64_t>(last.index.value)}},
                                 share(std::move(what))});
  }

  void note(std::uint64_t number, std::string text) {
    add(command{.session = {2},
                .number = {number},
                .answered_below = {},
                .body = encode_command<diary>(diary::note{std::move(text)})});
  }
};

/// The state that a snapshot holds.
replica state_of(const recovered_state& found) {
  replica r{make_port<diary>()};
  outbox out;
  restore_snapshot all{found.base};
  r.on(all, {}, out);
  REQUIRE_FALSE(r.stopped());
  return r;
}

const std::vector<std::string>& notes_in(const replica& r) {
  return machine_in<diary>(r.machine()).notes;
}

constexpr std::chrono::sys_days some_day = std::chrono::year{2027} / 1 / 1;

recovered_state refounded(const remains& from,
                          std::chrono::system_clock::time_point now = some_day) {
  auto made = refound(from, founder, {55}, make_port<diary>(), now);
  REQUIRE_MESSAGE(made, made.error().detail);
  return *made;
}

} // namespace

TEST_CASE("all that the log has is in the new cluster, committed or not") {
  old_log log;
  log.note(1, "a");
  log.note(2, "b");
  log.left.committed = {3};
  const auto made = refounded(log.left);
  CHECK(notes_in(state_of(made)) == std::vector<std::string>{"a", "b"});
  CHECK(made.entries.empty());
  CHECK(made.base->intact());
}

TEST_CASE("a snapshot and what follows it are in it likewise") {
  old_log log;
  log.note(1, "a");
  replica before{make_port<diary>()};
  outbox out;
  apply_entries all{.entries = log.left.kept.entries};
  before.on(all, {}, out);
  take_snapshot order;
  before.on(order, {}, out);
  auto& taken = out.notices.back().get<snapshot_taken>();
  const auto digest = digest_of(taken.image.view());
  log.left.kept.base = std::make_shared<snapshot>(snapshot{.at = taken.at,
                                                           .stamp = taken.stamp,
                                                           .members = log.left.members(),
                                                           .image = taken.image,
                                                           .digest = digest});
  log.left.kept.entries.clear();
  log.note(2, "b");
  CHECK(notes_in(state_of(refounded(log.left))) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("the founder is alone in a cluster of another name, with the settings of the old one") {
  old_log log;
  const auto made = refounded(log.left);
  const auto& first = *made.base->members.content;
  CHECK(first.cluster == cluster_id{55});
  CHECK(first.voters == ids({9}));
  REQUIRE(first.members.size() == 1);
  CHECK(first.members[0].id == founder.id);
  CHECK(first.members[0].start == founder.start);
  CHECK(first.members[0].entered == made.base->members.index);
  CHECK(first.rules.sessions_max == 7);
  CHECK(made.base->members.index == made.base->at.index);
  CHECK(made.base->at > log.left.last());
}

TEST_CASE("the new term is above all that the survivor has seen") {
  old_log log;
  log.left.kept.vote = {{8}, {1}};
  CHECK(refounded(log.left).base->at.term == term_number{9});
}

TEST_CASE("sessions end: a request is not taken again, and its fate can be asked") {
  old_log log;
  log.note(1, "a");
  auto state = state_of(refounded(log.left));
  const auto* session = state.sessions().find({2});
  REQUIRE(session);
  CHECK_FALSE(session->open);
  CHECK(state.sessions().open_portable().empty());
  auto table = state.sessions();
  const auto again = table.decide({.session = {2},
                                   .number = {2},
                                   .answered_below = {},
                                   .body = encode_command<diary>(diary::note{"b"})});
  REQUIRE(again.answer);
  CHECK(again.answer->error().code == errc::session_unknown);
  CHECK(table.settle({.session = {2}, .number = {1}}, {}).has_value());
  CHECK(table.settle({.session = {2}, .number = {2}}, {}).error().code == errc::not_applied);
  CHECK(table.find({1})->open == false);            // the old leader's session
  CHECK(table.find({state.applied().value})->open); // the founder's
}

TEST_CASE("a later recovery begins above all that an earlier one can have appended") {
  old_log log;
  SUBCASE("from a cluster that was never recovered") {}
  SUBCASE("from a cluster with the large indexes of an earlier release") {
    log.left.kept = refounded(log.left, some_day + std::chrono::years{200});
  }
  auto before = log.left.last().index;
  for (int seconds = 0; seconds < 8; ++seconds) {
    const auto begin = refounded(log.left, some_day + std::chrono::seconds{seconds}).base->at.index;
    CHECK(begin - before >= 1'000'000);
    before = begin;
  }
}

TEST_CASE("an older backup that is restored last begins above all earlier restores") {
  const old_log monday;
  auto newest = monday.left;
  for (int day = 0; day < 3; ++day)
    newest.kept = refounded(newest, some_day + std::chrono::days{day});
  CHECK(refounded(monday.left, some_day + std::chrono::days{3}).base->at.index
        > newest.last().index + 1'000'000);
}

TEST_CASE("a host whose clock is not set recovers nothing") {
  const auto made = refound(old_log{}.left, founder, {55}, make_port<diary>(), {});
  REQUIRE_FALSE(made);
  CHECK(made.error().detail.starts_with("the system clock shows"));
}

TEST_CASE("a recovered cluster can be recovered a hundred times with indexes below 2^53") {
  old_log log;
  log.note(1, "a");
  remains left = log.left;
  for (std::uint64_t i = 0; i < 100; ++i) {
    const member next{.id = {100 + i}, .name = "i", .start = 4};
    auto made = refound(left, next, {1'000 + i}, make_port<diary>(), some_day);
    REQUIRE_MESSAGE(made, made.error().detail);
    left = {.node = next.id, .kept = *made};
  }
  CHECK(notes_in(state_of(left.kept)) == std::vector<std::string>{"a"});
  CHECK(left.last().index.value < std::uint64_t{1} << 53);
}

TEST_CASE("a core that starts with it leads by itself, and knows nobody of the old cluster") {
  old_log log;
  log.note(1, "a");
  const auto made = refounded(log.left);
  for (const bool forgets : {true, false}) {
    core_inputs options;
    options.volatile_log = forgets;
    raft_core core{founder.id, options, 1, made};
    auto now = instant{} + std::chrono::seconds{1};
    generation written;
    for (int i = 0; i < 500 && !core.leads(); ++i) {
      outbox out;
      core.wake(now, out);
      core.settle(now, out);
      CHECK(out.letters.empty());
      for (const auto& n : out.notices)
        if (const auto* write = n.as<store_write>())
          written = write->write;
      store_written done{written};
      if (!forgets)
        core.on(done, now, out);
      now += std::chrono::milliseconds{10};
    }
    CHECK(core.leads());
    CHECK(core.vote().term > made.base->at.term);
    CHECK(core.commit() >= made.base->at.index);
  }
}

TEST_CASE("a machine that is frozen for its snapshots leaves the same behind") {
  old_log log;
  log.note(1, "a");
  const auto plain = refounded(log.left);
  const auto frozen = refound(log.left, founder, {55}, make_port<frozen_diary>(), some_day);
  REQUIRE(frozen);
  CHECK(frozen->base->image == plain.base->image);
  CHECK(frozen->base->intact());
}

TEST_CASE("the image goes to a draft, and the store opens only if nothing else can fail") {
  old_log log;
  log.note(1, "a");
  std::vector<snapshot_head> heads;
  bool is_open = false;
  const refounding_hooks hooks{.open_store = [&]() -> expected<draft_maker> {
    is_open = true;
    return draft_maker{[&](const snapshot_head& head) {
      return std::make_unique<storage::memory_draft>(heads.emplace_back(head));
    }};
  }};
  CHECK(
      refound(log.left, founder, {55}, make_port<unwritable_diary>(), some_day, hooks).error().code
      == errc::machine_stopped);
  CHECK_FALSE(is_open);
  const auto made = refound(log.left, founder, {55}, make_port<diary>(), some_day, hooks).value();
  REQUIRE(heads.size() == 1);
  CHECK_FALSE(heads[0].of_own_log);
  CHECK(made.base->image == refounded(log.left).base->image);

  is_open = false;
  log.left.stored.push_back({{1}, {2}, 1, []() -> expected<std::vector<entry>> {
                               return fail(errc::storage_failed, "unreadable");
                             }});
  CHECK(refound(log.left, founder, {55}, make_port<diary>(), some_day, hooks).error().detail
        == "unreadable");
  CHECK_FALSE(is_open);
}

TEST_CASE("a machine that cannot apply the log founds nothing") {
  old_log log;
  log.note(1, "poison");
  const auto made = refound(log.left, founder, {55}, make_port<diary>());
  REQUIRE_FALSE(made);
  CHECK(made.error().code == errc::machine_stopped);
  CHECK(made.error().detail.find("it can not stand that") != std::string::npos);
  CHECK(made.error().detail.find("nodectl rescue --before 3") != std::string::npos);
}

TEST_CASE("remains without a cluster cannot found a new cluster") {
  const auto made = refound(remains{.node = {2}}, founder, {55}, make_port<diary>());
  REQUIRE_FALSE(made);
  CHECK(made.error().code == errc::invalid_option);
}

TEST_CASE("the new cluster raises an old protocol version, and keeps one that it can serve") {
  old_log log;
  const auto in_use_after = [&](std::uint32_t stored, const member& who) {
    auto members = *log.left.members().content;
    members.protocol_version = stored;
    log.add(std::make_shared<const configuration>(members));
    return refound(log.left, who, {55}, make_port<diary>())
        .transform([](const recovered_state& made) {
          return made.base->members.content->protocol_version;
        });
  };
  log.left.kept.entries.clear();
  auto first = made_of({1}, {1});
  first.protocol_version = 1;
  log.left.kept.entries.push_back(entry_of(1, 1, first));
  for (const std::uint32_t stored : {1U, 6U, 11U, protocol_oldest})
    CHECK(in_use_after(stored, founder) == protocol_oldest);
  CHECK(in_use_after(protocol_newest, founder) == protocol_newest);
  auto previous = founder;
  previous.protocol_version = protocol_oldest;
  CHECK(in_use_after(protocol_newest, previous).error().code == errc::version_unsupported);
}

TEST_CASE("the new cluster has its founder's zone, and the leader's zone") {
  auto placed = founder;
  placed.zone = "east";
  old_log log;
  const auto first
      = [&] { return *refound(log.left, placed, {55}, make_port<diary>())->base->members.content; };
  auto members = *log.left.members().content;
  members.leader_zone = "west";
  members.zone_failures = {{"east", 3}};
  log.add(std::make_shared<const configuration>(members));
  CHECK(first().members[0].zone == "east");
  CHECK(first().leader_zone == "west");
  CHECK(first().zone_failures.empty());
}

} // namespace refounding_test
