// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/status/own_report.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>
#include <understudy/status/readiness.hpp>

#include <doctest/doctest.h>

#include "support/zoned.hpp"

#include <memory>
#include <sstream>
#include <thread>

namespace status_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// Four members, of which the first three vote.
configuration_ptr four() {
  configuration c{.cluster = {77}};
  for (std::uint64_t id = 1; id <= 4; ++id)
    c.members.push_back(
        {.id = {id}, .name = std::string(1, static_cast<char>('a' + id - 1)), .entered = {id}});
  c.voters = {{1}, {2}, {3}};
  return std::make_shared<const configuration>(std::move(c));
}

core_view view_of(configuration_ptr content) {
  return {.term = {3},
          .leader = {1},
          .fresh_at = instant{} + 1h, // after the board's default start time
          .committed = {{4}, content},
          .newest = {{4}, content}};
}

void write(status_board& board, core_view view, std::uint64_t applied = 9) {
  board.update([&](status_notes& notes) {
    notes.core = std::move(view);
    notes.last = {12};
    notes.commit = {10};
    notes.applied = {applied};
  });
}

} // namespace

TEST_CASE("a node that has entered nothing is joining, and says what is in the way") {
  status_board board{{4}};
  auto s = board.read();
  CHECK(s.id == member_id{4});
  CHECK(s.role == role::joining);
  CHECK(s.rank == 0);
  CHECK_FALSE(s.ready);
  CHECK(s.why_not_voter == "has not entered a cluster");
  board.update([](status_notes& notes) {
    notes.obstacle = {errc::no_seed_answers, "none of 2 seeds answers"};
  });
  s = board.read();
  CHECK(s.obstacle.code == errc::no_seed_answers);
  CHECK(s.why_not_voter == "has not entered a cluster: none of 2 seeds answers");
}

TEST_CASE("a node that catches up reports each step, also to other members") {
  status_board board{{4}};
  const auto problem_after = [&](auto change) {
    board.update(change);
    return problem_of(board.read());
  };
  CHECK(problem_after([](status_notes& notes) { notes.core.incoming = {150'000'000, 412'000'000}; })
        == "catching up: 150 of 412 MB of a snapshot received (36 %)");
  auto view = view_of(four());
  view.fresh_at = {};
  write(board, view, 0);
  CHECK(problem_after([](status_notes& notes) {
          notes.covered = {7};
          notes.covered_bytes = 412'000'000;
        })
        == "catching up: loading a snapshot of 412 MB");
  CHECK(problem_after([](status_notes& notes) { notes.applied = {7}; })
        == "catching up: 3 entries to apply");
  std::ostringstream line;
  line << board.read();
  CHECK(line.str().find(", catching up: 3 entries to apply") != std::string::npos);
  write(board, view_of(four()));
  CHECK(problem_of(board.read()).empty());
}

TEST_CASE("roles, ranks and the reason for having no vote follow from the roster") {
  status_board fourth{{4}};
  write(fourth, view_of(four()));
  auto s = fourth.read();
  CHECK(s.role == role::temporary_listener);
  CHECK(s.rank == 4);
  CHECK(s.cluster == cluster_id{77});
  CHECK(s.leader == member_id{1});
  CHECK(s.lag == 1);
  CHECK(s.copies == 0);
  CHECK(s.ready);
  CHECK(s.why_not_voter.find("the count is even") != std::string::npos);
  REQUIRE(s.members.size() == 4);
  CHECK(s.members[0].role == role::leader);
  CHECK(s.members[1].role == role::follower);
  CHECK(s.members[3].role == role::temporary_listener);
  CHECK(s.voters.size() == 3);

  status_board first{{1}};
  auto leading = view_of(four());
  leading.leads = true;
  leading.copies = 2;
  leading.peers = {{.id = {2}, .match = {8}, .in_contact = true}};
  write(first, leading);
  s = first.read();
  CHECK(s.role == role::leader);
  CHECK(s.copies == 2);
  CHECK(s.why_not_voter.empty());
  REQUIRE(s.member({2}));
  CHECK(s.member({2})->match == log_index{8});
  CHECK(s.member({2})->in_contact);
  CHECK_FALSE(s.member({9}));

  auto campaigning = view_of(four());
  campaigning.leader = {};
  campaigning.campaigning = true;
  status_board second{{2}};
  write(second, campaigning);
  CHECK(second.read().role == role::candidate);
  CHECK_FALSE(second.read().ready);
}

TEST_CASE("ready is a node that has entered, knows a leader, and has applied its own entry") {
  status_board board{{4}};
  write(board, view_of(four()), 3);
  CHECK_FALSE(board.read().ready);
  write(board, view_of(four()), 4);
  CHECK(board.read().ready);
  board.update([](status_notes& notes) { notes.obstacle = {errc::removed, "it was sent away"}; });
  CHECK_FALSE(board.read().ready); // though its own log does not show the eviction
  board.update([](status_notes& notes) { notes.obstacle = {}; });
  CHECK(board.read().ready);
  board.update([](status_notes& notes) { notes.trouble = {errc::machine_stopped, "why"}; });
  CHECK_FALSE(board.read().ready);
}

TEST_CASE("a node that restarts is ready when it has what was committed then") {
  const auto begun = instant{} + 2h;
  status_board board{{4}, begun};
  auto behind = view_of(four());
  behind.fresh_at = {};
  write(board, behind);
  CHECK_FALSE(board.read().ready); // its own entry is applied, but it had no leader contact
  behind.fresh_at = begun - 1h;
  write(board, behind);
  CHECK_FALSE(board.read().ready); // the contact was before its start
  behind.fresh_at = begun + 1ms;
  write(board, behind);
  CHECK(board.read().ready);
}

TEST_CASE("a leader is ready when it has applied an entry of its own term") {
  status_board board{{1}};
  auto leading = view_of(four());
  leading.leads = true;
  leading.commit = {10};
  write(board, leading, 10);
  CHECK_FALSE(board.read().ready);
  leading.term_committed = true;
  leading.commit = {11};
  write(board, leading, 10);
  CHECK_FALSE(board.read().ready);
  write(board, leading, 11);
  CHECK(board.read().ready);
  leading.commit = {500}; // a later backlog of entries leaves the node ready
  write(board, leading, 12);
  CHECK(board.read().ready);
  leading.term = {4};
  leading.term_committed = false;
  write(board, leading, 500);
  CHECK_FALSE(board.read().ready);
}

TEST_CASE("a wait ends when its condition holds, or at its limit with the status in the text") {
  status_board board{{4}};
  std::jthread writer{[&] {
    for (std::uint64_t i = 0; i <= 1'000; ++i)
      write(board, view_of(four()), i);
  }};
  const auto seen
      = board.wait_until([](const node_status& s) { return s.applied >= log_index{900}; }, 60s);
  REQUIRE(seen);
  CHECK(seen->applied >= log_index{900});
  writer.join();

  const auto never = board.wait_until([](const node_status&) { return false; }, 1ms);
  REQUIRE_FALSE(never);
  CHECK(never.error().code == errc::timed_out);
  std::ostringstream text;
  text << board.read();
  CHECK(never.error().detail == text.str());
}

TEST_CASE("a wait does not outlast the node") {
  status_board board{{4}};
  std::jthread writer{[&] { board.update([](status_notes& notes) { notes.stopped = true; }); }};
  const auto never = board.wait_until([](const node_status&) { return false; }, 60s);
  CHECK(never.error().code == errc::stopped);
  CHECK(board.wait_until([](const node_status& s) { return s.stopped; }, 60s));
}

TEST_CASE("a status is one line") {
  status_board board{{4}};
  board.update([](status_notes& notes) { notes.name = "d"; });
  write(board, view_of(four()));
  std::ostringstream text;
  text << board.read();
  CHECK(text.str().starts_with("d temporary_listener, rank 4 of 4, term 3, leader a, log 12/10/9, "
                               "lag 1, voters a b c, not a voter: rank 4 of 4"));
}

TEST_CASE("a node is not ready before the raise of old data, and names the remedy") {
  status_board board{{2}};
  auto old = *four();
  old.protocol_version = 9;
  write(board, view_of(std::make_shared<const configuration>(old)));
  CHECK_FALSE(board.read().ready);
  CHECK(why_not_ready(board.read()) == awaited_raise(old).detail);
  CHECK(awaited_raise(old).detail.ends_with("nodectl use-protocol 12"));
  write(board, view_of(four()));
  CHECK(board.read().ready);
}

TEST_CASE("a node without a leader names a peer that has no protocol version in common") {
  status_board board{{2}};
  board.update([](status_notes& notes) { notes.refusal = {errc::version_unsupported, "too old"}; });
  CHECK(why_not_ready(board.read()) == "has not entered a cluster: too old");
  auto view = view_of(four());
  write(board, view);
  CHECK(board.read().obstacle.code == errc::none);
  view.leader = {};
  write(board, view, 10);
  CHECK(why_not_ready(board.read()).ends_with("of the voters a, b, c; too old"));
}

TEST_CASE("Z7: the status reports the risk of a zone's loss, and the leader counts contact") {
  status_board board{{1}};
  write(board, view_of(four()));
  CHECK_FALSE(board.read().zones);

  auto view = view_of(std::make_shared<const configuration>(test_support::zoned("ABC")));
  write(board, view);
  CHECK(board.read().zones.value().survives);
  CHECK(board.read().members[1].zone == "b");
  view.leads = true;
  view.peers = {{.id = {2}, .in_contact = true}, {.id = {3}}};
  write(board, view);
  CHECK(board.read().zones.value().remedy == "restart or replace 3");
}

TEST_CASE("a node is unready while it trails, and while it waits for the seat of its predecessor") {
  auto in = *four();
  in.members[3].name = "c";
  status_board board{{4}};
  write(board, view_of(std::make_shared<const configuration>(in)));
  for (const auto reason : {&status_notes::trails, &status_notes::heeds_predecessor}) {
    CHECK(board.read().ready);
    board.update([&](status_notes& notes) { notes.*reason = true; });
    CHECK(readiness_of(board.read()) == readiness::catching_up);
    CHECK_FALSE(progress_of(board.read()).empty());
    board.update([&](status_notes& notes) { notes.*reason = false; });
  }
}

TEST_CASE("a node is out of service from the announcement of its stop until its mark is gone") {
  status_board board{{2}};
  write(board, view_of(four()));
  board.update([](status_notes& notes) { notes.announced_stop = true; });
  CHECK(board.read().ready); // its application continues during the drain
  CHECK_FALSE(board.read().serves());

  auto in = *four();
  in.members[1].stopping = true;
  status_board returned{{2}};
  write(returned, view_of(std::make_shared<const configuration>(in)));
  CHECK_FALSE(returned.read().ready);
  CHECK(returned.read().members[1].stopping);
}

TEST_CASE("a restarted node without a leader names the voters that it waits for") {
  status_board board{{4}};
  write(board, {.newest = {{4}, four()}}, 10);
  CHECK(why_not_ready(board.read())
        == "this node knows no leader, and waits for a majority of the voters a, b, c");
  CHECK(problem_of(board.read()).ends_with("voters a, b, c"));
  write(board, view_of(four()));
  CHECK(board.read().awaited_voters.empty());
}

TEST_CASE("a node waits for no voters that run, and names its slow disk") {
  status_board board{{4}};
  write(board, {.newest = {{4}, four()}, .slow_sync_time = std::chrono::milliseconds{700}}, 10);
  board.update([](status_notes& notes) { notes.sees_election = true; });
  CHECK(why_not_ready(board.read())
        == "this node knows no leader, although a majority of the voters runs; its disk is slow: "
           "a sync has taken 700 ms");
  CHECK(problem_of(board.read())
        == "knows no leader, although a majority of the voters runs; its disk is slow: a sync has "
           "taken 700 ms");
  auto view = view_of(four());
  view.slow_sync_time = std::chrono::seconds{20};
  write(board, view);
  CHECK(problem_of(board.read()) == "its disk hangs: a sync has taken 20000 ms");
  CHECK(board.read().remarks == std::vector{problem_of(board.read())});
  board.update([](status_notes& notes) { notes.disk_full = true; });
  CHECK(problem_of(board.read()) == "its disk is full");
}

TEST_CASE("a node that has lost its leader during a change names both groups of voters") {
  auto in = *four();
  in.outgoing = in.voters;
  in.voters.back() = {4};
  auto view = view_of(std::make_shared<const configuration>(in));
  view.leader = {};
  status_board board{{4}};
  write(board, view);
  CHECK(board.read().awaited_voters == "a, b, d and of a, b, c");
}

} // namespace status_test
