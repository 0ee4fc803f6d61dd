// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/engine/raft_core/pull_server.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"
#include "unit/engine/raft_core/support/files.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace pull_server_test {

using namespace understudy;
using namespace std::chrono_literals;
using support::entry_of;
using support::made_of;

namespace {

const auto start = instant{} + 1h;

/// Voter 1, with entries 1 to 9 in the log, of which 1 to 6 are committed.
struct source {
  explicit source(core_inputs options = {}) : state{{1}, options, 1} {
    state.append(entry_of(1, 1, made_of({1, 2, 9}, {1, 2})));
    for (std::uint64_t i = 2; i <= 9; ++i)
      state.append(entry_of(i, i < 5 ? 1 : 2));
    state.advance_commit({6});
  }

  void ask(log_position from, std::uint64_t who = 9) { put(question(from), who); }
  void put(const pull_request& what, std::uint64_t who = 9) {
    pulls.ask({who}, what, state, {{2}, 7ms}, start, at_once);
  }

  static pull_request question(log_position from) {
    return {.cluster = {77}, .ask = {42}, .from = from, .wait = 50ms};
  }

  /// Allows `replies` in all. Returns the replies that follow.
  std::vector<pull_reply> more(std::uint32_t replies, generation ask = {42}) {
    outbox out;
    pulls.ask({9}, pull_more{ask, replies, 1 << 20, {{2}, {1}}}, state, {}, start, out);
    pulls.serve(state, {}, start, out);
    std::vector<pull_reply> all;
    for (const auto& one : out.letters)
      all.push_back(one.what.get<pull_reply>());
    return all;
  }

  std::optional<pull_reply> serve(instant now = start) {
    outbox out;
    pulls.serve(state, {{2}, 7ms}, now, out);
    if (out.letters.empty())
      return std::nullopt;
    REQUIRE(out.letters.size() == 1);
    return out.letters.front().what.get<pull_reply>();
  }

  core_state state;
  pull_server pulls;
  outbox at_once; ///< immediate replies
};

} // namespace

TEST_CASE("a source hands out what is committed, and nothing else (M19)") {
  source s;
  s.ask({{3}, {1}});
  const auto answer = s.serve();
  REQUIRE(answer);
  CHECK(answer->verdict == pull_verdict::entries);
  CHECK(answer->previous == log_position{{3}, {1}});
  REQUIRE(answer->entries.size() == 3);
  CHECK(answer->entries.front().index == log_index{4});
  CHECK(answer->entries.back().index == log_index{6});
  CHECK(answer->commit == log_index{6});
  CHECK(answer->ask == generation{42});
  CHECK(answer->leader == member_id{2});
  CHECK(answer->leader_silent == 7ms);
  CHECK_FALSE(s.serve()); // answered once
}

TEST_CASE("with nothing new a question waits until there is, or its time is up") {
  source s;
  s.ask({{6}, {2}});
  CHECK_FALSE(s.serve());
  CHECK(s.pulls.deadline() == start + 50ms);
  SUBCASE("news") {
    s.state.advance_commit({7});
    CHECK(s.serve()->entries.size() == 1);
  }
  SUBCASE("no news") {
    const auto answer = s.serve(start + 50ms);
    REQUIRE(answer);
    CHECK(answer->entries.empty());
    CHECK(answer->commit == log_index{6});
  }
}

TEST_CASE("a source that is behind says so when the time is up") {
  source s;
  s.ask({{8}, {2}});
  CHECK_FALSE(s.serve());
  CHECK(s.serve(start + 50ms)->verdict == pull_verdict::behind);
}

TEST_CASE("a place with another term has diverged") {
  source s;
  s.ask({{5}, {1}});
  CHECK(s.serve()->verdict == pull_verdict::diverged);
}

TEST_CASE("a node that does not vote is no source (M20)") {
  source s;
  s.state.append(entry_of(10, 2, made_of({1, 2, 9}, {2})));
  s.ask({{3}, {1}});
  CHECK(s.serve()->verdict == pull_verdict::refused);
}

TEST_CASE("nothing is handed out to another cluster (I10)") {
  source s;
  auto m = source::question({{3}, {1}});
  m.cluster = {78};
  s.put(m);
  const auto answer = s.serve();
  CHECK(answer->verdict == pull_verdict::refused);
  CHECK(answer->entries.empty());
}

TEST_CASE("compacted entries are served as a snapshot, from where the puller stopped") {
  core_inputs options;
  options.snapshot_chunk_bytes = 4;
  source s{options};
  auto image = std::make_shared<snapshot>(snapshot{.at = {{6}, {2}}, .image = bytes{"0123456789"}});
  image->digest = digest_of(image->image.view());
  s.state.image = image;
  s.state.log.compact_through({5});
  s.ask({{4}, {1}});
  auto answer = s.serve();
  REQUIRE(answer->chunk);
  CHECK(answer->verdict == pull_verdict::snapshot);
  CHECK(answer->chunk->offset == 0);
  CHECK(answer->chunk->data.text() == "0123");

  auto next = source::question({{4}, {1}});
  next.resume = image->key();
  next.received = 4;
  s.put(next);
  CHECK(s.serve()->chunk->data.text() == "4567");

  next.resume.digest ^= 1; // half of another snapshot
  s.put(next);
  CHECK(s.serve()->chunk->offset == 0);
}

TEST_CASE("an answer is no larger than either side wants") {
  core_inputs options;
  options.append_bytes_max = 2 * 64;
  source s{options};
  auto m = source::question({{1}, {1}});
  s.put(m);
  CHECK(s.serve()->entries.size() == 2);
  m.bytes_max = 64;
  s.put(m);
  CHECK(s.serve()->entries.size() == 1);
}

TEST_CASE("a node whose state is wrong serves entries, but no snapshot") {
  source s;
  s.state.image = std::make_shared<snapshot>(snapshot{.at = {{6}, {2}}, .image = bytes{"0123"}});
  s.state.log.compact_through({5});
  s.state.is_wrong = true;
  s.ask({{4}, {1}});
  CHECK(s.serve()->verdict == pull_verdict::refused);
  s.ask({{5}, {2}});
  CHECK(s.serve()->verdict == pull_verdict::entries);
}

TEST_CASE("N7: a snapshot that is half sent is sent to its end, whatever is taken meanwhile") {
  source s{{{.snapshot_chunk_bytes = 4}}};
  const auto take = [&](std::uint64_t through, const char* text) {
    auto image = std::make_shared<snapshot>();
    image->at = s.state.log.at({through}).position();
    image->members = s.state.log.configuration_at({through});
    image->image = bytes{text};
    image->digest = digest_of(image->image.view());
    s.state.image = image;
    s.state.log.compact_through(s.pulls.needed_from({through}, start, 600ms));
  };
  take(4, "older state");
  auto m = source::question({{1}, {1}});
  std::string received;
  for (int i = 0; received.size() < 11; ++i) {
    REQUIRE(i < 3);
    s.put(m);
    const auto chunk = *s.serve()->chunk;
    received += chunk.data.text();
    m.resume = chunk.key;
    m.received = received.size();
    // The source keeps the entries after the snapshot, so that this puller can continue.
    CHECK(s.pulls.needed_from({6}, start, 600ms) == log_index{4});
    take(5, "newer state");
  }
  CHECK(received == "older state");
  s.ask({{4}, {1}});
  CHECK(s.serve()->entries.size() == 2);
  CHECK(s.pulls.needed_from({6}, start, 600ms) == log_index{4});
}

TEST_CASE("a newer question of a puller takes the place of the older") {
  source s;
  s.ask({{3}, {1}}, 7);
  s.ask({{3}, {1}}, 8);
  s.ask({{4}, {1}}, 8);
  outbox out;
  s.pulls.serve(s.state, {}, start, out);
  REQUIRE(out.letters.size() == 2);
  CHECK(out.letters[0].what.get<pull_reply>().previous.index == log_index{3});
  CHECK(out.letters[1].what.get<pull_reply>().previous.index == log_index{4});
}

TEST_CASE("if too many pulls wait, only an up-to-date puller is sent elsewhere (I15)") {
  core_inputs options;
  options.pullers_max = 2;
  source s{options};
  s.ask({{6}, {2}}, 7);
  s.ask({{6}, {2}}, 8);
  CHECK(s.at_once.letters.empty());
  s.ask({{6}, {2}}, 9);
  s.ask({{3}, {1}}, 10);
  REQUIRE(s.at_once.letters.size() == 2);
  CHECK(s.at_once.letters[0].what.get<pull_reply>().verdict == pull_verdict::refused);
  const auto& helped = s.at_once.letters[1].what.get<pull_reply>();
  CHECK(helped.ask == generation{42});
  CHECK(helped.leader == member_id{2});
  CHECK(helped.entries.size() == 3);
}

TEST_CASE("a recent puller delays compaction, and an absent puller does not (M17)") {
  source s;
  s.ask({{3}, {1}});
  CHECK(s.pulls.needed_from({6}, start + 600ms, 600ms) == log_index{3});
  CHECK(s.pulls.needed_from({6}, start + 601ms, 600ms) == log_index{6});
  CHECK(s.pulls.find({9}) == nullptr);
}

TEST_CASE("M20: the leader sends its last index and commit index to a member that does not pull") {
  source s;
  outbox out;
  s.pulls.remind_absent(s.state, start, out);
  REQUIRE(out.letters.size() == 1);
  CHECK(out.letters[0].to == member_id{9});
  const auto& sign = out.letters[0].what.get<append_entries>();
  CHECK(sign.previous == s.state.log.last());
  CHECK(sign.commit == log_index{6}); // otherwise its data would count as fresh
}

TEST_CASE("the question of a puller whose link broke is forgotten") {
  source s;
  s.ask({{3}, {1}});
  s.pulls.lost({9});
  CHECK_FALSE(s.serve());
  REQUIRE(s.pulls.find({9}));
  CHECK(s.pulls.find({9})->link_lost);
}

TEST_CASE("a source sends as many replies in a row as the puller allows, up to its commit index") {
  source s{{{.append_bytes_max = 64}}};
  s.ask({{1}, {1}});
  CHECK(s.serve()->has_more());
  CHECK_FALSE(s.serve());
  const auto two = s.more(3);
  REQUIRE(two.size() == 2);
  CHECK(two[0].previous.index == log_index{2});
  CHECK(two[1].previous.index == log_index{3});
  CHECK(s.pulls.find({9})->stored.index == log_index{2});
  CHECK(s.more(3).empty()); // a duplicate
  const auto rest = s.more(30);
  REQUIRE(rest.size() == 2);
  CHECK_FALSE(rest[1].has_more());
  CHECK(s.more(31).empty());
  CHECK(s.more(2, {41}).front().verdict == pull_verdict::refused);
}

TEST_CASE("a source serves entries that are only in its files, and compares their terms") {
  source s;
  s.state.log.add_stored(support::run_of(s.state.log, 1, 5));
  s.state.log.compact_through({5});
  s.ask({{2}, {1}});
  CHECK_FALSE(s.serve(start + 50ms));
  CHECK(s.pulls.deadline() > start + 50ms);
  support::finish_reads(s.state);
  CHECK(s.serve()->entries.size() == 3);
  s.ask({{2}, {2}});
  CHECK(s.serve()->verdict == pull_verdict::diverged);
}

TEST_CASE("a puller may pause for long within a snapshot, and within the entries after it") {
  source s{{{.append_bytes_max = 64}}};
  s.state.image = std::make_shared<snapshot>(snapshot{.at = {{3}, {1}}, .image = bytes{"state"}});
  s.state.log.compact_through({3});
  for (const log_position from : {log_position{}, log_position{{3}, {1}}}) {
    s.ask(from);
    REQUIRE(s.serve());
    CHECK(s.pulls.needed_from({6}, start + 30s, 600ms) == log_index{3});
  }
  CHECK(s.pulls.needed_from({6}, start + 31s, 600ms) == log_index{6});
}

} // namespace pull_server_test
