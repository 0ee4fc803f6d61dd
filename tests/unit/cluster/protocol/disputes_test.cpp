// SPDX-License-Identifier: BSL-1.0

// Processes with copies of one directory meet members that know the original.

#include <understudy/detail/cluster/protocol/disputes.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/protocol/support/exchange_hall.hpp"

#include <cstdint>
#include <initializer_list>

namespace disputes_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;
using test_support::exchange_hall;

namespace {

/// Two members, 1 and 2, and processes with the identity of node 5.
struct fixture {
  exchange_hall hall;

  explicit fixture(std::uint64_t seed) : hall{seed} {
    hall.open(1);
    hall.open(2);
    meet(1, 2);
  }

  /// Starts a process with these starts at port `where`.
  void start(std::uint64_t where, std::initializer_list<std::uint64_t> numbers,
             confirmed_state found = {}) {
    start_list all;
    for (const auto n : numbers)
      all.add({.number = n, .found = found});
    hall.open_at(where, exchange_hall::hello_of(5), {}, all);
  }

  /// Starts member `id` at port `where`, with a directory that has it at the port `id`.
  void resume(std::uint64_t id, std::uint64_t where, std::initializer_list<std::uint64_t> numbers) {
    start_list all;
    for (const auto n : numbers)
      all.add({.number = n});
    auto& switchboard = hall.open_at(where, exchange_hall::hello_of(id), {}, all).switchboard;
    switchboard.was_at(to_address(exchange_hall::address_of(id)));
    switchboard.learn({9}, {{{5}, {"node 5"}}, {{6}, {"node 6"}}, {{7}, {"node 7"}}}, {5});
    hall.send(where, {}); // lets the switchboard settle
  }

  /// Connects two processes, and lets them exchange their records.
  void talk(std::uint64_t from, std::uint64_t to) {
    for (int i = 0; i < 3; ++i) {
      hall.send(from, exchange_hall::seed_at(to));
      hall.run_for(200ms);
    }
  }

  /// The process at `from` connects to member `to`.
  void meet(std::uint64_t from, std::uint64_t to) {
    hall.send(from, exchange_hall::address_of(to));
    hall.run_for(20ms);
  }

  [[nodiscard]] errc end_of(std::uint64_t where) {
    const auto& why = hall.at(where).disowned;
    return why ? why->code : errc::none;
  }
};

} // namespace

TEST_CASE("B7: a copy of a directory stops, and the original is not disturbed") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    fixture s{seed};
    s.start(50, {1});
    s.meet(50, 1);
    s.start(51, {1, 2});
    s.meet(51, 1);
    CHECK(s.end_of(51) == errc::directory_copied);
    CHECK(s.end_of(50) == errc::none);
    CHECK(s.hall.wires_between(50, 1) == 1);
    CHECK(s.hall.at(1).lost.empty());
  }
}

TEST_CASE("a restarted node is accepted as soon as the old connection has ended") {
  fixture s{1};
  s.start(50, {1});
  s.meet(50, 1);
  SUBCASE("at once after the process has ended") {
    s.hall.kill(50);
    s.start(51, {1, 2});
    s.meet(51, 1);
  }
  SUBCASE("after a second if its host has lost power") {
    s.hall.deaf = true;
    s.start(51, {1, 2});
    s.hall.run_for(2s);
    s.hall.deaf = false;
    s.hall.kill(50);
    s.hall.run_for(100ms);
    s.meet(51, 1);
  }
  CHECK(s.end_of(51) == errc::none);
  CHECK(s.hall.at(1).switchboard.is_connected(member_id{5}));
  CHECK(s.hall.wires_between(51, 1) == 1);
}

TEST_CASE("the original stops if a copy has started after it") {
  fixture s{1};
  s.start(50, {1});
  s.meet(50, 1);
  s.hall.kill(50);
  s.start(51, {1, 2});
  s.meet(51, 1);
  s.start(52, {1, 3});
  s.meet(52, 1);
  CHECK(s.end_of(52) == errc::directory_copied);
  CHECK(s.end_of(51) == errc::none);
}

TEST_CASE("an old copy of a directory is refused by each member that knows more") {
  fixture s{1};
  s.start(50, {1});
  s.hall.at(50).switchboard.records().confirm_own({.vote = {{5}, {1}}, .last = {10}}, {});
  s.meet(50, 1);
  s.hall.run_for(200ms);
  s.hall.send(50, exchange_hall::address_of(1)); // updates travel with messages
  s.hall.run_for(200ms);
  s.meet(1, 2);
  s.hall.kill(50);
  SUBCASE("it was put back from an old copy") {
    s.start(51, {1, 2}, {.vote = {{5}, {1}}, .last = {9}});
    s.meet(51, 2); // learns it from the other member
    CHECK(s.end_of(51) == errc::directory_outdated);
  }
  SUBCASE("it has everything") {
    s.start(51, {1, 2}, {.vote = {{5}, {1}}, .last = {10}});
    s.meet(51, 2);
    CHECK(s.end_of(51) == errc::none);
  }
}

TEST_CASE("if two members have accepted two processes, no confirmed entry is lost") {
  const confirmed_state found{.vote = {{5}, {1}}, .last = {10}};
  const confirmed_state more{.vote = {{5}, {1}}, .last = {11}};
  const confirmed_state newer{.vote = {{6}, {1}}, .last = {11}};
  struct outcome {
    confirmed_state by_original, by_copy;
    bool original_stops, copy_stops;
  };
  for (const auto& one : {outcome{found, found, false, true}, outcome{more, found, false, true},
                          outcome{newer, more, false, true}, outcome{found, more, true, false},
                          outcome{more, newer, true, true}}) {
    CAPTURE(one.by_original.vote.term.value + 100 * one.by_original.last.value);
    CAPTURE(one.by_copy.vote.term.value + 100 * one.by_copy.last.value);
    fixture s{1};
    s.hall.open(3);
    s.start(50, {1});
    s.start(51, {1, 2}, found);
    s.hall.at(50).switchboard.records().confirm_own(one.by_original, {});
    s.hall.at(51).switchboard.records().confirm_own(one.by_copy, {});
    s.talk(50, 1);
    s.talk(51, 3);
    s.talk(3, 1);
    s.hall.run_for(2s);
    CHECK((s.end_of(50) != errc::none) == one.original_stops);
    CHECK((s.end_of(51) != errc::none) == one.copy_stops);
    if (!one.original_stops) { // the member that had accepted the copy accepts the original again
      s.talk(50, 3);
      CHECK(s.hall.wires_between(50, 3) == 1);
    }
  }
}

TEST_CASE("B7: copies that reach their originals stop before any member has accepted them") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    fixture s{seed};
    for (const auto id : {5U, 6U, 7U}) {
      s.resume(id, id, {1});
      s.resume(id, 10 * id, {1, 2});
    }
    for (const auto from : {50U, 60U, 70U})
      for (const auto to : {5U, 6U, 7U, 50U, 60U, 70U})
        s.hall.send(from, exchange_hall::seed_at(to));
    s.hall.run_for(100ms);
    s.talk(5, 6);
    s.talk(6, 7);
    for (const auto id : {5U, 6U, 7U}) {
      CHECK(s.end_of(id) == errc::none);
      CHECK(s.end_of(10 * id) == errc::directory_copied);
    }
  }
}

TEST_CASE("B7: copies that have accepted each other stop once they reach their originals") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    fixture s{seed};
    for (const auto id : {5U, 6U, 7U}) {
      s.resume(id, 10 * id, {1, 2});
      s.hall.run_for(1ms); // its former address refuses the connection
      s.resume(id, id, {1});
    }
    for (const auto times : {1U, 10U}) {
      s.talk(5 * times, 6 * times);
      s.talk(5 * times, 7 * times);
      s.talk(6 * times, 7 * times);
    }
    s.hall.run_for(1s);
    for (const auto id : {5U, 6U, 7U})
      s.talk(10 * id, id == 7 ? 5 : id + 1);
    s.hall.run_for(former_address::retry);
    for (const auto id : {5U, 6U, 7U}) {
      CHECK(s.end_of(id) == errc::none);
      CHECK(s.end_of(10 * id) == errc::directory_copied);
    }
  }
}

TEST_CASE("B7: a copy of the only member does not take the original for itself") {
  fixture s{1};
  s.start(50, {1, 2});
  s.start(51, {1, 3});
  SUBCASE("the original is a seed of the copy") {
    s.talk(51, 50);
  }
  SUBCASE("the copy is a seed of the original") {
    s.talk(50, 51);
  }
  CHECK(s.end_of(50) == errc::none);
  CHECK(s.end_of(51) == errc::directory_copied);
  CHECK(s.hall.at(50).met.empty());
  CHECK(s.hall.at(51).met.empty());
}

TEST_CASE("a node with a directory recognizes itself among its seeds") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    fixture s{seed};
    s.start(50, {1});
    s.talk(50, 50);
    REQUIRE(s.hall.at(50).met.size() == 1);
    CHECK(s.hall.at(50).met.front().second == member_id{5});
    CHECK(s.end_of(50) == errc::none);
  }
}

TEST_CASE("a moved node does not disturb another cluster at its former address") {
  fixture s{1};
  s.hall.open_at(5, exchange_hall::hello_of(3)).switchboard.learn({8}, {});
  s.resume(5, 50, {1, 2});
  s.talk(50, 1);
  s.hall.run_for(2 * former_address::retry);
  CHECK(s.hall.wires_between(50, 1) == 1);
  CHECK(s.hall.at(5).switchboard.counters().accepted == 1);
  CHECK(s.hall.at(5).clusters.empty());
  CHECK(s.hall.at(50).clusters.empty());
}

TEST_CASE("an original that only new connections accept stops at the first objection") {
  fixture s{1};
  s.hall.open(3);
  s.start(51, {1, 2});
  s.talk(51, 3);
  s.start(50, {1});
  s.meet(50, 1);
  auto end = errc::directory_copied;
  SUBCASE("it has just continued after a pause") {}
  SUBCASE("a member has been accepting it") {
    s.hall.run_for(1s);
    end = errc::none;
  }
  s.meet(50, 3);
  CHECK(s.end_of(50) == end);
}

TEST_CASE("a copy survives its paused original only after a member has been accepting it") {
  for (const auto accepted_for : {0s, 1s}) {
    CAPTURE(accepted_for.count());
    fixture s{1};
    s.start(51, {1, 2});
    s.meet(51, 1);
    s.hall.run_for(accepted_for);
    s.start(50, {1}); // continues, and has lost its connections
    s.hall.send(51, exchange_hall::seed_at(50));
    s.meet(50, 1);
    CHECK(s.end_of(50) == errc::directory_copied);
    CHECK(s.end_of(51) == (accepted_for == 0s ? errc::directory_copied : errc::none));
  }
}

TEST_CASE("old copies stop at one verdict, even if they have been accepting each other") {
  fixture s{1};
  s.resume(5, 5, {1, 2});
  s.talk(5, 1);
  s.hall.kill(5);
  s.resume(5, 5, {1, 3});
  s.resume(6, 6, {1, 3});
  s.talk(5, 6);
  s.hall.run_for(1s);
  s.talk(5, 1);
  CHECK(s.end_of(5) == errc::directory_copied);
}

TEST_CASE("a moved node is reached once the previous owner of its address is disconnected") {
  fixture s{1};
  s.hall.at(1).switchboard.learn({}, {{{2}, {"node 2", endpoint{"host", 51, {2}}}},
                                      {{5}, {"node 5", endpoint{"host", 50, {5}}}}});
  s.start(51, {1});
  s.meet(51, 1);
  s.hall.run_for(2s);
  CHECK(s.hall.at(1).reached.empty());
  s.hall.kill(2);
  s.hall.run_for(2s);
  CHECK_FALSE(s.hall.at(1).reached.empty());
}

TEST_CASE("a refused process sends nothing more, even to members that have accepted it") {
  fixture s{1};
  s.start(50, {1});
  s.meet(50, 1);
  s.hall.open(3);
  s.start(51, {1, 2});
  s.meet(51, 3);
  s.meet(51, 1);
  s.meet(51, 3);
  CHECK(s.hall.received(3, 5).size() == 1);
}

TEST_CASE("a member takes no further message of a connected process whose identity is void") {
  fixture s{1};
  s.start(50, {1});
  s.meet(50, 1);
  s.hall.at(1).switchboard.records().declare_void({5});
  s.meet(50, 1);
  CHECK(s.hall.received(1, 5).size() == 1);
  CHECK(s.end_of(50) == errc::directory_copied);
}

TEST_CASE("of three starts that connect at the same time, exactly one is not refused") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    fixture s{seed};
    s.start(50, {1});
    s.start(51, {1, 2});
    s.start(52, {1, 2, 3});
    for (const auto from : {50U, 51U, 52U})
      s.hall.send(from, exchange_hall::address_of(1));
    s.hall.run_for(200ms);
    int left = 0;
    for (const auto from : {50U, 51U, 52U})
      left += s.end_of(from) == errc::none ? 1 : 0;
    CHECK(left == 1);
    CHECK(s.hall.received(1, 5).size() == 1);
  }
}

TEST_CASE("a member forgets the starts of a node some time after the roster has dropped it") {
  fixture s{1};
  auto& switchboard = s.hall.at(1).switchboard;
  switchboard.learn({}, {{{2}, {"node 2"}}, {{5}, {"node 5"}}});
  s.start(50, {1});
  s.meet(50, 1);
  s.hall.kill(50);
  s.hall.run_for(peer_register::unneeded_max + 1s);
  switchboard.learn({}, {{{2}, {"node 2"}}});
  s.hall.run_for(1s);
  CHECK_FALSE(switchboard.records().address_of({5}).empty());
  s.hall.run_for(peer_register::unneeded_max);
  CHECK(switchboard.records().address_of({5}).empty());
}

TEST_CASE("a member connects to a moved node at the address that another member has passed on") {
  fixture s{1};
  s.start(51, {1});
  s.meet(51, 1);
  s.hall.run_for(1s);
  s.meet(2, 5);
  CHECK(s.hall.received(51, 2).size() == 1);
}

TEST_CASE("a member does not look for a node at the address of a connected peer") {
  fixture s{1};
  s.start(51, {1});
  s.meet(51, 1);
  s.hall.send(1, endpoint{"host", 51, {6}});
  s.hall.run_for(100ms);
  CHECK(s.hall.at(51).switchboard.counters().accepted == 0);
}

} // namespace disputes_test
