// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/call_tracker.hpp>

#include <doctest/doctest.h>

namespace call_tracker_test {

using namespace understudy;
using detail::call_origin;
using namespace std::chrono_literals;

namespace {

constexpr member_id a{1}, b{2};
constexpr instant start{100s};

struct fixture {
  call_inputs options = {};
  call_tracker it{options, 300ms, 7};
  instant now = start;

  void own(std::uint64_t caller, interval patience = 10s) {
    it.take({.from = call_origin::own(),
             .caller = {caller},
             .body = command{},
             .deadline = now + patience});
  }

  /// Sends all ready calls to `to`.
  std::vector<request> send(member_id to, std::uint32_t window = 1'024) {
    it.regroup(now);
    it.number_waiting(window);
    std::vector<request> sent;
    it.each_held([&](ticket id, call&) { sent.push_back(it.begin_attempt(id, to, now)); });
    return sent;
  }

  void pass(interval time) {
    now += time;
    it.look_at_due(now, [&](const call& c) { silent.push_back(c.at); });
  }

  [[nodiscard]] bool asks_for_session() const {
    auto copy = it;
    copy.want_session(now);
    return copy.size() > it.size();
  }

  std::vector<ended_call> ended() { return std::exchange(it.ended(), {}); }

  std::vector<member_id> silent = {};
};

errc code_of(const ended_call& e) {
  return e.result ? errc::none : e.result.error().code;
}

} // namespace

TEST_CASE("C6: a command keeps its session and number in every attempt") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  const auto first = d.send(a);
  REQUIRE(first.size() == 1);
  const auto sent = std::get<command>(first[0].body);
  CHECK(sent.session == session_id{40});
  CHECK(sent.number == request_number{1});
  d.pass(350ms);
  CHECK(d.silent == std::vector{a});
  const auto second = d.send(b);
  REQUIRE(second.size() == 1);
  CHECK(std::get<command>(second[0].body) == sent);
  CHECK(second[0].id != first[0].id);
  CHECK(d.it.retries() == 1);

  d.it.end_attempt(first[0].id, reply{.index = {9}}, 0ms, d.now);
  CHECK_MESSAGE(d.ended().empty(), "the answer to an attempt that was given up");
  d.it.end_attempt(second[0].id, reply{.index = {9}}, 0ms, d.now);
  const auto ended = d.ended();
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].caller == ticket{1});
  CHECK(ended[0].result);
  CHECK(d.it.size() == 0);
  CHECK(d.it.own_open() == 0);
  CHECK(d.it.window().answered_below() == request_number{2});
}

TEST_CASE("each attempt in a row at the same node is given twice the time, up to eightfold") {
  fixture d;
  d.it.window().opened({40});
  d.own(1, 60s);
  for (const auto time : {300ms, 600ms, 1'200ms, 2'400ms, 2'400ms}) {
    const auto sent = d.send(a);
    REQUIRE(sent.size() == 1);
    CHECK(sent[0].time_left == time);
    d.pass(time + d.options.answer_grace - 1ms);
    CHECK(d.send(a).empty());
    d.pass(1ms);
  }
  CHECK(d.send(b)[0].time_left == 300ms);
}

TEST_CASE("a request is not repeated while the replies to the ones before it arrive") {
  fixture d;
  for (std::uint64_t caller = 1; caller <= 10; ++caller)
    d.it.take({.caller = {caller}, .body = query{}, .deadline = start + 60s});
  const auto sent = d.send(a);
  REQUIRE(sent.size() == 10);
  for (std::size_t i = 0; i < 9; ++i) {
    d.pass(200ms);
    d.it.end_attempt(sent[i].id, reply{}, 0ms, d.now);
  }
  CHECK(d.silent.empty());
  CHECK(d.it.retries() == 0);
  SUBCASE("but it is when they end") {
    d.pass(299ms);
    CHECK(d.silent.empty());
    d.pass(1ms);
    CHECK(d.silent == std::vector{a});
  }
  SUBCASE("and when a later request has a reply, since then its own is lost") {
    d.it.take({.caller = {11}, .body = query{}, .deadline = start + 60s});
    const auto later = d.send(a);
    d.pass(100ms);
    d.it.end_attempt(later[0].id, reply{}, 0ms, d.now);
    d.pass(200ms);
    CHECK(d.silent == std::vector{a});
  }
}

TEST_CASE("an attempt is never given more time than the call has left") {
  fixture d;
  d.it.window().opened({40});
  d.own(1, 100ms);
  CHECK(d.send(a)[0].time_left == 100ms);
}

TEST_CASE("C4: at its deadline a call ends with what is certain") {
  fixture d;
  d.it.window().opened({40});
  SUBCASE("never sent") {
    d.own(1, 1s);
    d.pass(1s);
    CHECK(code_of(d.ended().at(0)) == errc::no_leader);
  }
  SUBCASE("in flight") {
    d.own(1, 100ms);
    d.send(a);
    d.pass(100ms);
    CHECK(code_of(d.ended().at(0)) == errc::outcome_unknown);
  }
  SUBCASE("was in flight once") {
    d.own(1, 1s);
    d.send(a);
    d.pass(400ms);
    d.pass(600ms);
    CHECK(code_of(d.ended().at(0)) == errc::outcome_unknown);
  }
  SUBCASE("refused by everyone") {
    d.own(1, 1s);
    for (int i = 0; i < 5; ++i) {
      for (const auto& r : d.send(a))
        d.it.end_attempt(r.id, fail(errc::not_leader), 0ms, d.now);
      d.pass(100ms);
    }
    d.pass(500ms);
    CHECK(code_of(d.ended().at(0)) == errc::no_leader);
  }
  SUBCASE("a query in flight") {
    d.it.take({.caller = {1}, .body = query{}, .deadline = d.now + 100ms});
    d.send(a);
    d.pass(100ms);
    CHECK(code_of(d.ended().at(0)) == errc::timed_out);
  }
  CHECK(d.it.size() == 0);
}

TEST_CASE("the number of a call that was given up is passed, so that its late copy is refused") {
  fixture d;
  d.it.window().opened({40});
  d.own(1, 100ms);
  d.send(a);
  d.pass(100ms);
  d.own(2);
  const auto sent = d.send(a);
  REQUIRE(sent.size() == 1);
  CHECK(std::get<command>(sent[0].body).number == request_number{2});
  CHECK(std::get<command>(sent[0].body).answered_below == request_number{2});
}

TEST_CASE("beyond its limits the tracker reports overload and a time to retry") {
  fixture d{.options = {{.calls_max = 2, .bytes_max = 500}, {}}};
  SUBCASE("calls") {
    for (std::uint64_t i = 1; i <= 3; ++i)
      d.own(i);
  }
  SUBCASE("bytes") {
    const bytes data{std::string_view{"0123456789"}};
    d.own(1);
    d.it.take({.caller = {3},
               .body = query{.body = bytes{std::string(400, 'x')}},
               .deadline = d.now + 1s});
  }
  const auto ended = d.ended();
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].caller == ticket{3});
  CHECK(code_of(ended[0]) == errc::overloaded);
  CHECK(ended[0].retry_after == d.options.retry_after);
}

TEST_CASE("with no session and nobody to send to, what waits does not grow beyond what is open") {
  fixture d{.options = {{.calls_max = 10}, {}}};
  for (int round = 0; round < 100; ++round) {
    for (std::uint64_t i = 0; i < 10; ++i)
      d.own(i, 5ms);
    d.pass(10ms);
    CHECK(d.ended().size() == 10);
  }
  CHECK(!d.asks_for_session());
  d.it.window().opened({40});
  CHECK(d.send(a).empty());
}

TEST_CASE("commands wait for a session, which is opened once for all of them") {
  fixture d;
  d.own(1);
  d.own(2);
  d.it.want_session(d.now);
  d.it.want_session(d.now);
  const auto opening = d.send(a);
  REQUIRE(opening.size() == 1);
  CHECK(std::holds_alternative<open_session>(opening[0].body));
  SUBCASE("it opens") {
    d.it.end_attempt(opening[0].id, reply{.index = {55}}, 0ms, d.now);
    CHECK(d.ended().empty());
    const auto sent = d.send(a);
    REQUIRE(sent.size() == 2);
    CHECK(std::get<command>(sent[0].body).session == session_id{55});
    CHECK(std::get<command>(sent[1].body).number == request_number{2});
  }
  SUBCASE("there is no room for it: they all hear that") {
    d.it.end_attempt(opening[0].id, fail(errc::too_many_sessions), 0ms, d.now);
    const auto ended = d.ended();
    REQUIRE(ended.size() == 2);
    CHECK(code_of(ended[0]) == errc::too_many_sessions);
    CHECK(code_of(ended[1]) == errc::too_many_sessions);
  }
  SUBCASE("the cluster is overloaded: it is tried again") {
    d.it.end_attempt(opening[0].id, fail(errc::overloaded), 0ms, d.now);
    CHECK(d.ended().empty());
    d.pass(d.options.retry_after);
    CHECK(d.send(a).size() == 1);
  }
}

TEST_CASE("the window limits the commands in flight; the others wait") {
  fixture d;
  d.it.window().opened({40});
  for (std::uint64_t i = 1; i <= 5; ++i)
    d.own(i);
  const auto first = d.send(a, 2);
  CHECK(first.size() == 2);
  CHECK(d.send(a, 2).empty());
  d.it.end_attempt(first[0].id, reply{}, 0ms, d.now);
  CHECK(d.send(a, 2).size() == 1);
}

TEST_CASE("C6: a command in doubt at its session's end is settled, and resent if not applied") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.send(a);
  d.it.lose_attempts_at([](member_id at) { return at == a; });
  auto sent = d.send(b);
  d.it.end_attempt(sent[0].id, fail(errc::session_unknown), 0ms, d.now);
  sent = d.send(b);
  REQUIRE(sent.size() == 1);
  CHECK(std::get<settle>(sent[0].body) == settle{{40}, {1}});
  SUBCASE("it was applied: the stored reply is the answer") {
    d.it.end_attempt(sent[0].id, reply{.body = bytes{"stored"}}, 0ms, d.now);
    const auto ended = d.ended();
    REQUIRE(ended.size() == 1);
    CHECK(ended[0].result->body == bytes{"stored"});
  }
  SUBCASE("it was not: it goes under the next session") {
    d.it.end_attempt(sent[0].id, fail(errc::not_applied), 0ms, d.now);
    d.it.regroup(d.now);
    CHECK(d.ended().empty());
    CHECK(d.asks_for_session());
    CHECK(!d.it.window().open());
    d.it.window().opened({60});
    sent = d.send(b);
    REQUIRE(sent.size() == 1);
    CHECK(std::get<command>(sent[0].body).session == session_id{60});
  }
  SUBCASE("nobody knows any more") {
    d.it.end_attempt(sent[0].id, fail(errc::session_unknown), 0ms, d.now);
    CHECK(code_of(d.ended().at(0)) == errc::outcome_unknown);
  }
  SUBCASE("the question may be asked twice") {
    d.it.lose_attempts_at([](member_id) { return true; });
    CHECK(std::get<settle>(d.send(a)[0].body) == settle{{40}, {1}});
  }
}

TEST_CASE("a command known to be unapplied at its session's end uses the next session") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  const auto sent = d.send(a);
  d.it.end_attempt(sent[0].id, fail(errc::session_unknown), 0ms, d.now);
  d.it.regroup(d.now);
  CHECK(d.ended().empty());
  CHECK(!d.it.window().open());
  CHECK(d.asks_for_session());
}

TEST_CASE("C6: after the end of a session, no command passes a predecessor that is in doubt") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.own(2);
  auto sent = d.send(a);
  d.it.end_attempt(sent.at(1).id, fail(errc::session_unknown), 0ms, d.now);
  d.it.lose_attempt(sent[0].id);
  d.own(3);
  d.it.window().opened({60});
  sent = d.send(b);
  REQUIRE(sent.size() == 1);
  CHECK(std::get<settle>(sent[0].body) == settle{{40}, {1}});
  d.it.end_attempt(sent[0].id, fail(errc::not_applied), 0ms, d.now);
  sent = d.send(b);
  REQUIRE(sent.size() == 3);
  for (const auto& r : sent) {
    CHECK(std::get<command>(r.body).session == session_id{60});
    CHECK(std::get<command>(r.body).number.value == d.it.find(r.id)->caller.value);
  }
}

TEST_CASE("a command in doubt is settled if its own node refuses it before the next attempt") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.it.lose_attempt(d.send(a).at(0).id);
  d.it.regroup(d.now);
  d.it.each_held(
      [&](ticket id, call&) { d.it.end_attempt(id, fail(errc::version_not_in_use), 0ms, d.now); });
  CHECK(std::get<settle>(d.send(a).at(0).body) == settle{{40}, {1}});
}

TEST_CASE("a command gets no new number once its successor has been applied") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.own(2);
  const auto sent = d.send(a);
  d.it.end_attempt(sent.at(1).id, reply{}, 0ms, d.now);
  d.it.end_attempt(sent[0].id, fail(errc::session_unknown), 0ms, d.now);
  d.it.window().opened({60});
  CHECK(d.send(a).empty());
  CHECK(code_of(d.ended().at(1)) == errc::not_applied);
}

TEST_CASE("a retry follows the commands that are open or in doubt, but not those that failed") {
  fixture d;
  d.it.window().opened({40});
  for (std::uint64_t caller = 1; caller <= 5; ++caller)
    d.own(caller, caller == 4 ? 10ms : 10s);
  auto sent = d.send(a);
  d.it.end_attempt(sent.at(1).id, fail(errc::too_large), 0ms, d.now);
  d.it.end_attempt(sent.at(2).id, fail(errc::out_of_order), 0ms, d.now);
  d.pass(100ms);
  CHECK(d.send(a).empty()); // the first and the last command are still in flight
  d.it.lose_attempts_at([](member_id) { return true; });
  std::vector<std::uint64_t> follows;
  for (const auto& r : d.send(a))
    follows.push_back(r.follows.value);
  CHECK(follows == std::vector<std::uint64_t>{1, 2, 5, 0}); // the last request settles number 4
}

TEST_CASE("a new leader gets the paused calls immediately, and the calls in flight stay") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.it.end_attempt(d.send(a).at(0).id, fail(errc::not_leader), 0ms, d.now);
  CHECK(d.send(b).empty());
  d.it.meet_leader(false);
  CHECK(d.send(b).size() == 1);
  d.it.meet_leader(false);
  CHECK_MESSAGE(d.send(b).empty(), "what is under way has not paused");
}

TEST_CASE("the tracker's own requests do not count as awaited calls") {
  fixture d;
  d.own(1, 1s);
  d.it.want_session(d.now);
  CHECK(d.it.size() == 2);
  CHECK(d.it.waited_for() == 1);
  const auto opening = d.send(a);
  d.it.end_attempt(opening.at(0).id, reply{.index = {55}}, 0ms, d.now);
  CHECK(d.it.waited_for() == d.it.size());
}

TEST_CASE("C4: when all is closed, only what was never out is called stopped") {
  fixture d;
  d.it.window().opened({40});
  d.own(1);
  d.send(a);
  d.own(2);
  d.it.take({.caller = {3}, .body = query{}, .deadline = d.now + 1s});
  d.it.close_all();
  const auto ended = d.ended();
  REQUIRE(ended.size() == 3);
  CHECK(code_of(ended[0]) == errc::outcome_unknown);
  CHECK(code_of(ended[1]) == errc::stopped);
  CHECK(code_of(ended[2]) == errc::stopped);
  CHECK(d.it.size() == 0);
}

TEST_CASE("each retry counts with its reason, and only the last error is a refusal") {
  fixture d;
  d.it.take({.body = query{}, .deadline = d.now + 10s});
  d.it.end_attempt(d.send(a).at(0).id, fail(errc::not_leader), 0ms, d.now);
  d.it.meet_leader(false);
  d.it.lose_attempt(d.send(b).at(0).id);
  d.send(a);
  d.pass(350ms);
  d.it.end_attempt(d.send(b).at(0).id, fail(errc::overloaded), 0ms, d.now);
  const auto& counted = d.it.counters();
  for (const auto why : {errc::not_leader, errc::no_leader, errc::timed_out})
    CHECK(counted.retried.of(why) == 1);
  CHECK(counted.retried.rows().size() == 3);
  CHECK(counted.refused.of(errc::overloaded) == 1);
  CHECK(counted.refused.rows().size() == 1);
}

TEST_CASE("the leader does not count the refusal of a call that another node forwarded") {
  fixture d;
  d.it.refuse({.from = call_origin::direct(a, true)}, errc::too_large, "");
  CHECK(d.it.counters().refused.of(errc::too_large) == 0);
  d.it.refuse({.from = call_origin::direct(a, false)}, errc::too_large, "");
  CHECK(d.it.counters().refused.of(errc::too_large) == 1);
}

TEST_CASE("a call beyond the caller's own limits fails at once, and takes no number") {
  for (const auto& limits :
       {call_inputs{{.bytes_max = 1'000}, {}}, {{}, {.body_bytes_max = 1'000}}}) {
    fixture d{.options = limits};
    d.it.window().opened({40});
    const bytes large{std::string(990, 'x')};
    d.it.take({.from = call_origin::own(), .body = command{.body = large}, .deadline = d.now + 1s});
    d.it.take({.body = query{large}, .deadline = d.now + 1s});
    d.own(3);
    const auto ended = d.ended();
    REQUIRE(ended.size() == 2);
    for (const auto& one : ended) {
      REQUIRE(code_of(one) == errc::too_large);
      CHECK(one.result.error().detail.ends_with("bytes_max is 1000"));
    }
    CHECK(std::get<command>(d.send(a).at(0).body).number == request_number{1});
  }
}

TEST_CASE("a query whose reply is too large does not count as applied") {
  fixture d;
  d.it.take({.body = query{}, .deadline = d.now + 1s});
  d.it.end_attempt(d.send(a).at(0).id, fail(errc::reply_too_large), 0ms, d.now);
  CHECK(code_of(d.ended().at(0)) == errc::too_large);
}

TEST_CASE("a command passes an expired predecessor only after the log has decided its number") {
  fixture d;
  d.it.window().opened({40});
  for (std::uint64_t caller = 1; caller <= 5; ++caller)
    d.own(caller, caller % 2 == 0 ? 10ms : 60s);
  d.send(a);
  d.pass(350ms);
  const auto sent = d.send(b);
  REQUIRE(sent.size() == 5);
  CHECK(std::get<settle>(sent[3].body) == settle{{40}, {2}});
  CHECK(std::get<settle>(sent[4].body) == settle{{40}, {4}});
  CHECK(d.it.waited_for() == 3);
  d.it.end_attempt(sent[3].id, fail(errc::not_applied), 0ms, d.now);
  d.pass(d.options.deadline_default); // the second gap gets no reply
  const auto again = d.send(b);
  REQUIRE(again.size() == 4);
  CHECK(again[1].follows == request_number{2});
  CHECK(again[2].follows == request_number{5});
  CHECK(std::get<settle>(again[3].body) == settle{{40}, {4}});
}

TEST_CASE("a command that waits for its number learns why the leader refuses its predecessor") {
  for (const auto why : {errc::storage_full, errc::overloaded, errc::busy})
    for (const bool has_session : {false, true}) {
      fixture d;
      if (has_session) {
        d.it.window().opened({40});
        d.own(1);
        d.it.lose_attempt(d.send(a).at(0).id);
      }
      d.own(2, 500ms);
      d.it.want_session(d.now);
      d.it.end_attempt(d.send(a, 1).at(0).id, fail(why, "the reason"), 0ms, d.now);
      if (why != errc::storage_full) // only a full disk is unlikely to pass
        d.pass(500ms);
      const auto ended = d.ended();
      REQUIRE(ended.size() == 1);
      REQUIRE(code_of(ended[0]) == (why == errc::busy ? errc::no_leader : why));
      CHECK(ended[0].result.error().detail.ends_with("the reason"));
    }
}

} // namespace call_tracker_test
