// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/entry_content.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>

#include <doctest/doctest.h>

#include "forwarder_fixture.hpp"

#include <string>
#include <vector>

namespace forwarder_test {

using namespace forwarder_support;
using fixture = forwarder_fixture;

static_assert(component<forwarder>);

namespace {

/// Returns the session of the first command in `sent`.
session_id session_of_command(const std::vector<requests>& sent) {
  for (const auto& one : sent.at(0).batch)
    if (const auto* written = std::get_if<command>(&one.body))
      return written->session;
  return {};
}

} // namespace

TEST_CASE("S7: a leader puts its own callers' commands through the log, in the node's session") {
  fixture s;
  s.leads();
  s.call(1, command{.body = bytes{"x"}});
  const auto p = s.proposal();
  REQUIRE(p.what.size() == 1);
  CHECK(std::get<command>(*p.what[0]) == command{{4}, {1}, {1}, bytes{"x"}});
  s.notice(proposed{.batch = p.batch, .first = {20}, .count = 1});
  CHECK(s.silent());
  s.applied(20);
  const auto answer = s.answer_to(1);
  REQUIRE(answer);
  CHECK(answer->body == bytes{"done"});
  CHECK(answer->index == log_index{20});
  CHECK(answer->copies == 3);
  CHECK(s.it.open_calls() == 0);
}

TEST_CASE("T6: a member's own session is nobody else's, though everybody can name it") {
  const auto is_refused = [](fixture& s, member_id from, request_body body) {
    s.request_from(from, from_client({{{11}, std::move(body), 1s}}));
    const auto answered = s.sent<answers>(from);
    REQUIRE(answered.size() <= 1);
    return !answered.empty() && code_of(answered[0].batch.at(0).result) == errc::session_unknown;
  };
  const auto roster = placed(5, {{.id = self, .entered = {4}}, {.id = a, .entered = {2}}});
  const auto with = [&](auto check) {
    for (const auto& lead : {true, false}) {
      fixture s;
      s.view({.term = {3},
              .leader = lead ? self : a,
              .leads = lead,
              .term_committed = lead,
              .committed = roster});
      CHECK(check(s));
    }
  };
  with([&](fixture& s) { return is_refused(s, outsider, portable(4, 1)); });
  with([&](fixture& s) { return is_refused(s, outsider, portable(2, 1)); });
  with([&](fixture& s) { return is_refused(s, b, settle{{4}, {1}}); });
  with([&](fixture& s) { return is_refused(s, outsider, close_session{{2}}); });
  with([&](fixture& s) { return !is_refused(s, a, portable(2, 1)); }); // node a owns session 2
  with([&](fixture& s) { return !is_refused(s, outsider, portable(9, 1)); });
  with([&](fixture& s) {
    s.call(1, portable(4, 1)); // the application must not number commands in the node's session
    const auto answer = s.answer_to(1);
    return !answer && answer.error().code == errc::session_unknown;
  });
}

TEST_CASE("a result from the leader proves for a while that the node's requests reach it") {
  forwarder_inputs inputs;
  inputs.proof_time = 1'200ms;
  fixture s{.options = inputs};
  s.follows(a);
  s.answer_from(b, {1}, reply{});
  s.answer_from(a, {1}, fail(errc::not_leader));
  CHECK_FALSE(s.it.is_served());
  s.answer_from(a, {1}, reply{}); // of an abandoned attempt, as on a saturated connection
  s.pass(1'199ms);
  CHECK(s.it.is_served());
  CHECK(s.out.wake_at == s.now + 1ms);
  s.pass(1ms);
  CHECK_FALSE(s.it.is_served());
}

TEST_CASE("all that came before a settle is one proposal") {
  fixture s;
  s.leads();
  requests batch;
  for (std::uint64_t i = 1; i <= detail::flow_window::first_limit.items; ++i)
    batch.batch.push_back({{i}, portable(9, i), 1s});
  s.it.on(outsider, batch, s.now, s.out);
  local_call local{{7}, open_session{}, s.now + 1s};
  s.it.on(local, s.now, s.out);
  s.it.settle(s.now, s.out);
  CHECK(s.proposal().what.size() == detail::flow_window::first_limit.items + 1);
}

TEST_CASE("S7: a node that does not lead sends the leader one message, and hands the answers on") {
  fixture s;
  s.follows(a);
  requests batch = from_client({{{11}, portable(9, 1), 1s}, {{12}, portable(9, 2), 1s}});
  s.it.on(outsider, batch, s.now, s.out);
  local_call local{{1}, command{.body = bytes{"x"}}, s.now + 1s};
  s.it.on(local, s.now, s.out);
  s.it.settle(s.now, s.out);
  const auto sent = s.sent<requests>(a);
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].forwarded);
  REQUIRE(sent[0].batch.size() == 3);
  for (const auto& r : sent[0].batch)
    s.answer_from(a, r.id, reply{.index = {20}, .copies = 3});
  const auto answered = s.sent<answers>(outsider);
  REQUIRE(answered.size() == 2);
  CHECK(answered[0].batch[0].id == ticket{11});
  CHECK(answered[0].batch[0].result->copies == 3);
  CHECK(s.answer_to(1));
}

TEST_CASE("C5: a forwarded call is not forwarded again") {
  fixture s;
  s.follows(a);
  s.request_from(b, from_node({{{11}, portable(9, 1), 1s}}));
  CHECK(s.sent<requests>(a).empty());
  const auto answered = s.sent<answers>(b);
  REQUIRE(answered.size() == 1);
  const auto& result = answered[0].batch.at(0).result;
  CHECK(code_of(result) == errc::not_leader);
  CHECK(result.error().leader == a);
}

TEST_CASE("C4: a forwarded command whose leader loses its place is unknown, not failed") {
  fixture s;
  s.leads();
  s.request_from(b, from_node({{{11}, portable(9, 1), 1s}, {{12}, query{}, 1s}}));
  const auto p = s.proposal();
  SUBCASE("standing in the log") {
    s.notice(proposed{.batch = p.batch, .first = {20}, .count = 1});
  }
  SUBCASE("on the way there") {}
  s.follows(a, 4);
  const auto answered = s.sent<answers>(b);
  REQUIRE(answered.size() == 1);
  REQUIRE(answered[0].batch.size() == 2);
  CHECK(code_of(answered[0].batch[0].result) == errc::outcome_unknown);
  CHECK(code_of(answered[0].batch[1].result) == errc::not_leader);
  s.applied(20);
  CHECK(s.out.letters.empty());
}

TEST_CASE("C6: a leader's own command goes to its successor under the same number") {
  fixture s;
  s.leads();
  s.call(1, command{.body = bytes{"x"}});
  const auto p = s.proposal();
  s.notice(proposed{.batch = p.batch, .first = {20}, .count = 1});
  s.follows({}, 4);
  CHECK(s.silent());
  s.follows(a, 4);
  const auto r = s.forwarded(a);
  CHECK(std::get<command>(r.body) == std::get<command>(*p.what[0]));
  s.applied(20);
  CHECK_MESSAGE(s.told<local_answer>().empty(), "what stands at 20 now is another leader's matter");
  s.answer_from(a, r.id, reply{.index = {21}});
  CHECK(s.answer_to(1)->index == log_index{21});
}

TEST_CASE("a command that stops every machine is unknown at once, and its caller hears why") {
  fixture s;
  core_view leading{.term = {3}, .leader = self, .leads = true, .term_committed = true};
  s.view(leading);
  s.call(1, command{.body = bytes{"x"}});
  s.notice(proposed{.batch = s.proposal().batch, .first = {20}, .count = 1});
  leading.unfit = true;
  s.view(leading);
  const auto again = s.proposal(); // another voter may be able to lead
  s.notice(proposed{.batch = again.batch, .why = {errc::machine_stopped, "apply(x) threw: y"}});
  CHECK(s.answer_to(1).error() == failure{errc::outcome_unknown, "apply(x) threw: y"});

  s.call(2, command{.body = bytes{"x"}});
  s.notice(proposed{.batch = s.proposal().batch, .why = {errc::machine_stopped, "as before"}});
  CHECK(s.answer_to(2).error() == failure{errc::machine_stopped, "as before"});
}

TEST_CASE("a new term of the same leader is a loss of leadership, too") {
  fixture s;
  s.leads(3);
  s.call(1, command{.body = bytes{"x"}});
  s.notice(proposed{.batch = s.proposal().batch, .first = {20}, .count = 1});
  s.leads(5);
  const auto again = s.proposal();
  REQUIRE(again.what.size() == 1);
  CHECK(std::get<command>(*again.what[0]).number == request_number{1});
  s.applied(20);
  CHECK(s.told<local_answer>().empty());
  s.notice(proposed{.batch = again.batch, .first = {18}, .count = 1});
  s.applied(18);
  CHECK(s.answer_to(1));
}

TEST_CASE("C6: when the leader changes or is lost, what it had is sent to the next one") {
  fixture s;
  s.follows(a);
  s.call(1, command{.body = bytes{"x"}});
  const auto first = s.forwarded(a);
  SUBCASE("another leads") {
    s.follows(b, 4);
  }
  SUBCASE("the link broke") {
    s.notice(peer_lost{a});
    CHECK(s.out.letters.empty());
    s.follows(b, 4);
  }
  SUBCASE("no answer, and another leads") {
    s.pass(s.options.suspect_after + s.options.calls.answer_grace);
    CHECK(s.forwarded(a).body == first.body);
    s.follows(b, 4);
  }
  const auto second = s.forwarded(b);
  CHECK(second.body == first.body);
  CHECK(second.id != first.id);
  s.answer_from(a, first.id, fail(errc::overloaded));
  CHECK(s.told<local_answer>().empty());
  s.answer_from(a, second.id, reply{});
  CHECK_MESSAGE(s.told<local_answer>().empty(), "not the one that was asked");
  s.answer_from(b, second.id, reply{});
  CHECK(s.answer_to(1));
  CHECK(s.it.retries() > 0);
}

TEST_CASE("a node that becomes the leader serves what it had sent to the old one") {
  fixture s;
  s.follows(a);
  s.call(1, command{.body = bytes{"x"}});
  const auto r = s.forwarded(a);
  s.leads(4);
  CHECK(std::get<command>(*s.proposal().what.at(0)) == std::get<command>(r.body));
}

TEST_CASE("after its link broke the same leader is asked again, but not at once") {
  fixture s;
  s.follows(a);
  s.notice(peer_lost{a});
  s.call(1, command{});
  CHECK(s.out.letters.empty());
  s.pass(s.options.suspect_after);
  s.forwarded(a);
}

TEST_CASE("M15: with no leader known a call waits, and ends by its deadline") {
  fixture s;
  s.follows({});
  s.call(1, command{}, 2s);
  CHECK(s.silent());
  SUBCASE("a leader comes up") {
    s.follows(b);
    s.forwarded(b);
  }
  SUBCASE("none does") {
    s.pass(2s);
    CHECK(code_of(s.answer_to(1)) == errc::no_leader);
  }
}

TEST_CASE("M15: a node that does not lead may name the leader in its reply") {
  fixture s;
  s.follows(a);
  s.call(1, command{});
  s.answer_from(a, s.forwarded(a).id, fail(errc::not_leader, {}, b));
  CHECK(s.out.letters.empty());
  s.pass(s.options.calls.retry_pause);
  const auto r = s.forwarded(b);
  SUBCASE("and is believed until the core knows better") {
    s.follows(outsider, 4);
    s.forwarded(outsider);
  }
  SUBCASE("and is not believed for ever") {
    s.answer_from(b, r.id, fail(errc::not_leader));
    s.pass(s.options.calls.retry_pause);
    s.forwarded(a);
  }
}

TEST_CASE("C4: at the deadline of a call that was sent its outcome is unknown") {
  fixture s;
  s.follows(a);
  s.call(1, command{}, 200ms);
  const auto r = s.forwarded(a);
  CHECK(r.time_left == 200ms);
  s.pass(200ms);
  CHECK(code_of(s.answer_to(1)) == errc::outcome_unknown);
  s.answer_from(a, r.id, reply{});
  CHECK(s.told<local_answer>().empty());
}

TEST_CASE("the forwarder asks to be woken for what is due next") {
  fixture s;
  s.follows(a);
  CHECK(!s.out.wake_at);
  s.call(1, command{}, 200ms);
  CHECK(s.out.wake_at == s.now + 200ms);
}

TEST_CASE("commands wait until the node has entered, within their limit") {
  fixture s{.options = {{.calls = {.calls_max = 2}}}};
  s.view({.term = {3}, .leader = a, .committed = placed(3, {})});
  for (std::uint64_t i = 1; i <= 2; ++i)
    s.call(i, command{});
  CHECK(s.silent());
  s.call(3, command{});
  CHECK(code_of(s.answer_to(3)) == errc::overloaded);
  s.follows(a);
  const auto sent = s.sent<requests>(a);
  REQUIRE(sent.size() == 1);
  REQUIRE(sent[0].batch.size() == 2);
  CHECK(std::get<command>(sent[0].batch[0].body).session == session_id{4});
  CHECK(std::get<command>(sent[0].batch[1].body).number == request_number{2});
}

TEST_CASE("a node that restarted under its old id opens a session of its own") {
  fixture s{.life = node_life::resumed};
  s.follows(a);
  s.call(1, command{});
  const auto opening = s.forwarded(a);
  CHECK(opening.body == request_body{resume_session{{4}}});
  s.answer_from(a, opening.id, reply{.index = {90}});
  CHECK(session_of_command(s.sent<requests>(a)) == session_id{90});
}

TEST_CASE("a node that was removed takes no commands of its own any more, but still passes on") {
  fixture s;
  s.follows(a);
  SUBCASE("dropped") {
    s.view({.term = {3}, .leader = a, .committed = placed(8, {})});
  }
  SUBCASE("marked as evicted") {
    const member evicted{.id = self, .entered = {4}, .status = standing::evicted};
    s.view({.term = {3}, .leader = a, .committed = placed(8, {evicted})});
  }
  SUBCASE("as a seed said, and nobody else") {
    s.notice(sent_away{a});
  }
  s.call(1, command{});
  CHECK(code_of(s.answer_to(1)) == errc::removed);
  s.call(2, query{});
  s.forwarded(a);
  s.request_from(outsider, from_client({{{11}, portable(9, 1), 1s}}));
  s.forwarded(a);
}

TEST_CASE("a node that is told that it was removed turns to the leader that said so") {
  fixture s;
  s.follows(a);
  s.follows({}, 4); // the leader is gone
  s.call(1, query{});
  CHECK(s.silent());
  s.notice(sent_away{b});
  s.forwarded(b);
}

TEST_CASE("C6: an evicted node settles commands in doubt, and resends unapplied commands") {
  fixture s;
  s.follows(a);
  s.call(1, command{.body = bytes{"doubtful"}});
  s.forwarded(a);
  s.follows({}, 4);
  s.call(2, command{.body = bytes{"never sent"}});
  CHECK(s.silent());
  s.view({.term = {4}, .leader = b, .committed = placed(8, {{.id = b}}, {}, {b})});
  auto sent = s.sent<requests>(b);
  REQUIRE(sent.size() == 1);
  REQUIRE(sent[0].batch.size() == 2);
  for (const auto& r : sent[0].batch)
    s.answer_from(b, r.id, fail(errc::session_unknown));
  const auto question = s.forwarded(b);
  CHECK(std::get<settle>(question.body) == settle{{4}, {1}});
  std::vector<std::string> wanted{"never sent"};
  SUBCASE("it had been applied") {
    s.answer_from(b, question.id, reply{.body = bytes{"stored"}});
    CHECK(s.answer_to(1)->body == bytes{"stored"});
  }
  SUBCASE("it had not") {
    s.answer_from(b, question.id, fail(errc::not_applied));
    wanted.insert(wanted.begin(), "doubtful");
  }
  s.answer_from(b, s.forwarded(b).id, reply{.index = {90}});
  sent = s.sent<requests>(b);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto& anew = sent.at(0).batch.at(i);
    CHECK(std::get<command>(anew.body) == command{{90}, {i + 1}, {1}, bytes{wanted[i]}});
    s.answer_from(b, anew.id, reply{});
  }
  CHECK(s.it.open_calls() == 0);
}

TEST_CASE("C6: an evicted node completes its calls in flight") {
  fixture s;
  s.follows(a);
  s.call(1, command{.body = bytes{"x"}});
  const auto flying = s.forwarded(a);
  s.view({.term = {3}, .leader = a, .committed = placed(8, {{.id = a}}, {}, {a})});
  CHECK(s.silent());
  SUBCASE("applied before the session was closed") {
    s.answer_from(a, flying.id, reply{});
  }
  SUBCASE("too late for that") {
    s.answer_from(a, flying.id, fail(errc::session_unknown));
    s.pass(0ms);
    s.answer_from(a, s.forwarded(a).id, reply{.index = {90}});
    const auto anew = s.forwarded(a);
    CHECK(std::get<command>(anew.body) == command{{90}, {1}, {1}, bytes{"x"}});
    s.answer_from(a, anew.id, reply{});
  }
  CHECK(s.answer_to(1));
}

TEST_CASE("an evicted node that hears of no leader asks the members that it knew") {
  fixture s;
  s.follows({});
  s.call(1, command{});
  s.view({.term = {3}, .committed = placed(8, {{.id = a}, {.id = b}}, {}, {a, b})});
  s.pass(0ms);
  s.answer_from(a, s.forwarded(a).id, fail(errc::not_leader));
  s.pass(s.options.calls.retry_pause);
  s.answer_from(b, s.forwarded(b).id, fail(errc::not_leader, {}, outsider));
  s.pass(s.options.calls.retry_pause);
  CHECK(std::holds_alternative<command>(s.forwarded(outsider).body));
}

TEST_CASE("a node that restarted and is evicted keeps the session that it opened") {
  fixture s{.life = node_life::resumed};
  s.follows(a);
  s.call(1, command{});
  s.answer_from(a, s.forwarded(a).id, reply{.index = {90}});
  s.view({.term = {4}, .leader = b, .committed = placed(8, {{.id = b}}, {}, {b})});
  CHECK(session_of_command(s.sent<requests>(b)) == session_id{90});
}

TEST_CASE("a leader serves a node that is not in the roster: it may settle what it left open") {
  fixture s;
  s.leads();
  s.request_from(outsider, from_node({{{11}, settle{{3}, {7}}, 1s}, {{12}, open_session{}, 1s}}));
  CHECK(s.proposal().what.size() == 2);
}

TEST_CASE("a leader proposes no settle that other members would decode as a purge") {
  fixture s;
  s.leads();
  s.request_from(outsider, from_client({{{11}, detail::as_settle(detail::purge_history{}), 1s}}));
  CHECK(s.told<propose>().empty());
  CHECK(code_of(s.sent<answers>(outsider).at(0).batch.at(0).result) == errc::session_unknown);
}

TEST_CASE("a node whose session the cluster has closed opens one, though it has not heard why") {
  fixture s;
  s.follows(a);
  s.call(1, command{});
  s.answer_from(a, s.forwarded(a).id, fail(errc::session_unknown));
  CHECK(s.forwarded(a).body == request_body{resume_session{{4}}});
}

TEST_CASE("calls held during a leadership transfer go to the new leader immediately") {
  fixture s;
  SUBCASE("from the old leader, for its own callers") {
    s.leads();
    s.call(1, command{});
    // The core holds the command during the transfer, and refuses it once the successor leads.
    s.notice(proposed{.batch = s.proposal().batch, .why = {.code = errc::not_leader}});
    CHECK(s.silent());
  }
  SUBCASE("from the old leader, which first hears of the new one") {
    s.leads();
    s.call(1, command{});
  }
  SUBCASE("from another node, to which it was given back") {
    s.follows(a);
    s.call(1, command{});
    s.answer_from(a, s.forwarded(a).id, fail(errc::not_leader));
    CHECK(s.out.letters.empty());
  }
  SUBCASE("from another node, which first hears of the new one") {
    s.follows(a);
    s.call(1, command{});
    s.forwarded(a);
  }
  s.follows(b, 4);
  CHECK_MESSAGE(std::get<command>(s.forwarded(b).body).number == request_number{1},
                "no time has passed");
}

TEST_CASE("forwarded calls held during a leadership transfer return to their senders") {
  fixture s;
  s.leads();
  s.request_from(b, from_node({{{11}, portable(9, 1), 1s}}));
  s.notice(proposed{.batch = s.proposal().batch, .why = {.code = errc::not_leader}});
  CHECK(code_of(s.sent<answers>(b).at(0).batch.at(0).result) == errc::not_leader);
}

TEST_CASE("more commands than the session's window are overloaded before they are proposed") {
  fixture s{.rules = {.session_window = 3}};
  s.leads();
  for (std::uint64_t i = 1; i <= 3; ++i)
    s.call(i, command{});
  s.call(4, command{});
  const auto all = s.told<local_answer>();
  REQUIRE(all.size() == 1);
  CHECK(all[0].id == ticket{4});
  CHECK(code_of(all[0].result) == errc::overloaded);
  CHECK(all[0].retry_after > 0ms);
  SUBCASE("and so are those of a client that does not keep to it") {
    s.request_from(outsider, from_client({{{1}, command{{9}, {7}, {4}, {}}, 1s},
                                          {{2}, command{{9}, {7}, {5}, {}}, 1s}}));
    const auto answered = s.sent<answers>(outsider);
    REQUIRE(answered.size() == 1);
    REQUIRE(answered[0].batch.size() == 1);
    CHECK(answered[0].batch[0].id == ticket{1});
    CHECK(code_of(answered[0].batch[0].result) == errc::overloaded);
  }
}

TEST_CASE("with wait_for_window, commands beyond the session's window wait in their order") {
  fixture s{.options = {{.calls = {.calls_max = 5}, .wait_for_window = true}},
            .rules = {.session_window = 1}};
  s.follows(a);
  s.call(1, command{.body = bytes{"first"}});
  s.call(2, command{.body = bytes{"impatient"}}, 100ms);
  s.call(3, command{.body = bytes{"third"}});
  s.call(4, command{.body = bytes{"fourth"}});
  auto open = s.forwarded(a);
  CHECK(s.silent());

  s.call(5, command{});
  CHECK(code_of(s.answer_to(5)) == errc::overloaded);
  s.pass(100ms);
  CHECK(code_of(s.answer_to(2)) == errc::overloaded);

  s.answer_from(a, open.id, reply{});
  CHECK(s.answer_to(1));
  open = s.forwarded(a);
  CHECK(std::get<command>(open.body) == command{{4}, {2}, {2}, bytes{"third"}});
  s.answer_from(a, open.id, reply{});
  CHECK(std::get<command>(s.forwarded(a).body) == command{{4}, {3}, {3}, bytes{"fourth"}});
}

TEST_CASE("commands that wait for the window leave space for other calls") {
  fixture s{.options = {{.calls = {.bytes_max = 4'000}, .wait_for_window = true}},
            .rules = {.session_window = 1}};
  s.follows(a);
  for (std::uint64_t i = 1; i <= 4; ++i)
    s.call(i, command{.body = bytes{std::string(936, 'x')}}); // counts as 1,000 bytes
  CHECK(code_of(s.answer_to(4)) == errc::overloaded);
  static_cast<void>(s.forwarded(a));
  s.call(5, query{});
  CHECK(std::holds_alternative<query>(s.forwarded(a).body));
}

TEST_CASE("a command that is too large is refused before it is proposed or sent") {
  fixture s{.rules = {.command_bytes_max = 10}};
  SUBCASE("by the leader") {
    s.leads();
  }
  SUBCASE("by others") {
    s.follows(a);
  }
  s.call(1, command{.body = bytes{"01234567890"}});
  CHECK(code_of(s.answer_to(1)) == errc::too_large);
  CHECK(s.silent());
}

TEST_CASE("U4: a leader refuses what came with a newer version than is used, once it knows") {
  forwarder_inputs inputs;
  inputs.since_of = [](const bytes& body, std::uint32_t) { return body == bytes{"new"} ? 2u : 1u; };
  fixture s{.options = inputs};
  const auto leads = [&](std::uint64_t term, std::uint32_t version, bool term_committed) {
    auto used = placed(5 + version, {{.id = self, .entered = {4}}});
    auto content = *used.content;
    content.machine_version = version;
    used.content = std::make_shared<const configuration>(std::move(content));
    s.view({.term = {term},
            .leader = self,
            .leads = true,
            .term_committed = term_committed,
            .committed = used});
  };
  leads(3, 1, true);
  s.call(1, command{.body = bytes{"new"}});
  const auto refused = s.answer_to(1);
  REQUIRE(code_of(refused) == errc::version_not_in_use);
  CHECK(refused.error().detail
        == "the command needs version 2 of the state machine, but the cluster uses 1");
  s.request_from(a, {true, {{{11}, portable(9, 1, "new"), 1s}}});
  const auto told = s.sent<answers>(a);
  REQUIRE(told.size() == 1);
  CHECK(code_of(told[0].batch.at(0).result) == errc::version_not_in_use);
  s.call(2, command{.body = bytes{"old"}});
  CHECK(s.proposal().what.size() == 1);

  // A new leader holds newer commands until it knows which version is committed.
  leads(4, 1, false);
  static_cast<void>(s.told<propose>());
  s.call(3, command{.body = bytes{"new"}});
  s.call(4, command{.body = bytes{"old"}});
  CHECK(s.proposal().what.size() == 1);
  leads(4, 2, true);
  const auto last = s.proposal();
  REQUIRE(last.what.size() == 1);
  CHECK(std::get<command>(*last.what[0]).body == bytes{"new"});
  CHECK(s.told<local_answer>().empty());
}

TEST_CASE("a client's command needs a session") {
  fixture s;
  s.leads();
  s.request_from(outsider, from_client({{{1}, command{}, 1s}}));
  CHECK(code_of(s.sent<answers>(outsider).at(0).batch.at(0).result) == errc::session_unknown);
}

TEST_CASE("C4: a message of requests that comes twice is taken once") {
  fixture s;
  s.leads();
  const auto twice = from_client({{{11}, portable(9, 1), 1s}});
  s.request_from(outsider, twice);
  s.request_from(outsider, twice);
  CHECK(s.told<propose>().size() == 1);
}

TEST_CASE("a call that the core refuses fails, or is retried if the core does not lead") {
  fixture s;
  s.leads();
  s.call(1, command{});
  s.call(2, command{});
  const auto batches = s.told<propose>();
  REQUIRE(batches.size() == 2);
  s.notice(proposed{.batch = batches[0].batch, .why = {.code = errc::overloaded}});
  const auto overloaded = s.told<local_answer>();
  REQUIRE(overloaded.size() == 1);
  CHECK(code_of(overloaded[0].result) == errc::overloaded);
  CHECK(overloaded[0].retry_after > 0ms);
  s.notice(proposed{.batch = batches[1].batch, .why = {.code = errc::not_leader}});
  CHECK(s.silent());
  s.follows(b, 4);
  s.pass(s.options.calls.retry_pause);
  CHECK(std::get<command>(s.forwarded(b).body).number == request_number{2});
}

TEST_CASE("C4: a call that may have been applied is not called overloaded") {
  fixture s;
  s.follows(a);
  s.call(1, command{}, 1s);
  s.forwarded(a);
  s.follows(b, 4);
  s.answer_from(b, s.forwarded(b).id, fail(errc::overloaded), 150ms);
  CHECK(s.silent());
  s.pass(150ms);
  s.answer_from(b, s.forwarded(b).id, reply{});
  CHECK(s.answer_to(1));
}

TEST_CASE("a linearizable query at the leader waits for its proof, and for the replica") {
  fixture s;
  s.leads();
  s.call(1, query{.body = bytes{"q"}});
  s.call(2, query{.body = bytes{"r"}});
  const auto reads = s.told<read_request>();
  REQUIRE(reads.size() == 2);
  CHECK(s.told<ask_replica>().empty());
  s.notice(read_ready{.ask = reads[1].ask, .index = {30}});
  const auto asked = s.told<ask_replica>();
  REQUIRE(asked.size() == 2);
  CHECK(asked[0].body == bytes{"q"});
  CHECK(asked[0].at_least == log_index{30});
  CHECK(asked[0].until == s.now + 10s);
  s.notice(replica_answer{asked[0].id, bytes{"seen"}, {31}});
  const auto answer = s.answer_to(1);
  REQUIRE(answer);
  CHECK(answer->body == bytes{"seen"});
  CHECK(answer->index == log_index{31});
  CHECK(answer->age == 0ms);
}

TEST_CASE("a linearizable query whose leader cannot prove that it leads goes elsewhere") {
  fixture s;
  s.leads();
  s.call(1, query{.at_least = detail::only_at_leader});
  const auto reads = s.told<read_request>();
  SUBCASE("it says so") {
    s.notice(read_ready{.ask = reads.at(0).ask, .code = errc::not_leader});
    s.follows(a, 4);
    s.pass(s.options.calls.retry_pause);
  }
  SUBCASE("it finds out later") {
    s.follows(a, 4);
  }
  const auto r = s.forwarded(a);
  CHECK(std::holds_alternative<query>(r.body));
  s.answer_from(a, r.id, reply{});
  CHECK(s.answer_to(1));
}

TEST_CASE("a linearizable query is tried again where the machine has not stopped") {
  fixture s;
  s.leads();
  s.call(1, query{});
  s.notice(read_ready{.ask = s.told<read_request>().at(0).ask, .index = {30}});
  s.notice(replica_answer{s.told<ask_replica>().at(0).id, fail(errc::machine_stopped), {}});
  s.follows(a, 4);
  s.pass(s.options.calls.retry_pause);
  s.forwarded(a);
}

TEST_CASE("a local query is answered by this node, with the age of its data") {
  fixture s;
  s.view({.term = {3},
          .leader = a,
          .committed = placed(5, {{.id = self, .entered = {4}}}, {}, {self})});
  s.pass(80ms);
  s.call(1, query{.body = bytes{"q"}, .consistency = consistency::local, .age_max = 100ms});
  CHECK(s.out.letters.empty());
  const auto asked = s.told<ask_replica>();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].at_least == log_index{});
  SUBCASE("fresh enough") {
    s.pass(10ms);
    s.notice(replica_answer{asked[0].id, bytes{"seen"}, {12}});
    const auto answer = s.answer_to(1);
    REQUIRE(answer);
    CHECK(answer->age == 90ms);
    CHECK(answer->index == log_index{12});
  }
  SUBCASE("too old when the answer came") {
    s.pass(30ms);
    s.notice(replica_answer{asked[0].id, bytes{"seen"}, {12}});
    CHECK(code_of(s.answer_to(1)) == errc::stale);
  }
  SUBCASE("too old from the start") {
    s.pass(30ms);
    s.call(2, query{.consistency = consistency::local, .age_max = 100ms});
    CHECK(code_of(s.answer_to(2)) == errc::stale);
    CHECK(s.told<ask_replica>().empty());
  }
  SUBCASE("any age will do") {
    s.pass(10s - 1ms);
    s.told<local_answer>();
    s.call(2, query{.consistency = consistency::local});
    CHECK(s.told<ask_replica>().size() == 1);
  }
}

TEST_CASE(
    "the first query with age_max at a listener waits for fresher data, and later ones do not") {
  fixture s;
  const query fresh{.consistency = consistency::local, .age_max = 100ms};
  s.follows(a);
  s.pass(400ms);
  s.call(1, fresh);
  CHECK(s.told<keep_fresh>().size() == 1);
  const auto id = s.told<ask_replica>().at(0).id;
  s.notice(replica_answer{id, bytes{"old"}, {12}});
  CHECK(s.told<local_answer>().empty());
  s.follows(a);
  CHECK(s.told<ask_replica>().size() == 1);
  s.notice(replica_answer{id, bytes{"new"}, {12}});
  CHECK(s.answer_to(1)->body == bytes{"new"});
  s.pass(400ms);
  s.call(2, fresh);
  CHECK(code_of(s.answer_to(2)) == errc::stale);
  CHECK(s.told<keep_fresh>().empty());
}

TEST_CASE("a relay refuses the calls of strangers, and those in the session of another member") {
  fixture s;
  s.view({.term = {3},
          .leader = a,
          .committed = placed(9, {{.id = self, .entered = {4}},
                                  {.id = a, .entered = {1}},
                                  {.id = b, .entered = {7}}})});
  const auto relay = [&](member_id from, std::uint64_t id, std::uint64_t session) {
    relayed_requests batch{.batch = {{{id}, command{.session = {session}, .number = {1}}, 1s}}};
    s.it.on(from, batch, s.now, s.out);
    s.it.settle(s.now, s.out);
    return s.sent<relayed_requests>(a).size();
  };
  CHECK(relay(outsider, 1, 50) == 0);
  CHECK(relay(b, 2, 4) == 0);
  CHECK(relay(b, 3, 7) == 1);
}

TEST_CASE("C7: a node that never heard a leader cannot say how old its data is") {
  fixture s;
  s.call(1, query{.consistency = consistency::local, .age_max = 1h});
  CHECK(code_of(s.answer_to(1)) == errc::stale);
}

TEST_CASE("a session query waits until this node has applied what its caller wrote") {
  fixture s;
  s.follows(a);
  s.request_from(
      outsider,
      from_client({{{11}, query{.consistency = consistency::session, .at_least = {50}}, 1s}}));
  const auto asked = s.told<ask_replica>();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].at_least == log_index{50});
  s.notice(replica_answer{asked[0].id, bytes{"seen"}, {50}});
  CHECK(s.sent<answers>(outsider).at(0).batch.at(0).result->index == log_index{50});
}

TEST_CASE("a query that fails at its machine is answered, not tried again") {
  fixture s;
  s.follows(a);
  s.call(1, query{.consistency = consistency::local});
  s.notice(replica_answer{s.told<ask_replica>().at(0).id, fail(errc::undecodable), {}});
  CHECK(code_of(s.answer_to(1)) == errc::undecodable);
}

TEST_CASE("C4: a node that stops tells each caller what is certain, and takes nothing more") {
  fixture s;
  s.follows(a);
  s.call(1, command{});
  s.forwarded(a);
  s.follows({}, 4);
  s.call(2, command{});
  s.it.stop(s.now, s.out);
  auto all = s.told<local_answer>();
  REQUIRE(all.size() == 2);
  CHECK(code_of(all[0].result) == errc::outcome_unknown);
  CHECK(code_of(all[1].result) == errc::stopped);
  s.call(3, command{});
  CHECK(code_of(s.answer_to(3)) == errc::stopped);
  s.request_from(outsider, from_client({{{11}, portable(9, 1), 1s}}));
  CHECK(code_of(s.sent<answers>(outsider).at(0).batch.at(0).result) == errc::stopped);
}

TEST_CASE("requests that name absurd times do no harm") {
  fixture s;
  s.follows({});
  s.request_from(outsider, from_client({{{1}, portable(9, 1), interval::max()},
                                        {{2}, portable(9, 2), interval::min()}}));
  s.pass(1ms);
  const auto answered = s.sent<answers>(outsider);
  REQUIRE(answered.size() == 1);
  CHECK(answered[0].batch.at(0).id == ticket{2});
  s.pass(s.options.calls.deadline_max);
  CHECK(s.sent<answers>(outsider).size() == 1);
}

TEST_CASE("an uncommitted admission does not make a client's session unknown") {
  fixture s;
  const member own{.id = self, .entered = {4}};
  s.notice(core_view{.committed = placed(5, {own}),
                     .newest = placed(9, {own, {.id = b, .entered = {9}}})});
  s.request_from(outsider, from_client({{{1}, portable(9, 1), 1s}}));
  CHECK(code_of(s.sent<answers>(outsider).at(0).batch.at(0).result) == errc::busy);
}

TEST_CASE("a node without a roster does not call a command too large for its cluster") {
  fixture s;
  s.call(1, command{.body = bytes{std::string(settings{}.command_bytes_max + 1, 'x')}});
  CHECK(code_of(s.answer_to(1)) == errc::no_leader);
}

TEST_CASE("a restarted node replaces its session") {
  fixture s{.life = node_life::resumed};
  s.follows(a);
  s.answer_from(a, s.forwarded(a).id, fail(errc::too_many_sessions));
  CHECK(s.silent());
  s.pass(1s);
  s.answer_from(a, s.forwarded(a).id, reply{.index = {90}});
  s.answer_from(a, s.forwarded(a).id, fail(errc::session_unknown)); // it has expired
  s.answer_from(a, s.forwarded(a).id, reply{.index = {95}});
  const auto resuming = s.forwarded(a);
  CHECK(resuming.body == request_body{resume_session{{4}, {95}}});
  s.answer_from(a, resuming.id, reply{});
  s.pass(1min);
  CHECK(s.silent());
}

TEST_CASE("a follower sends no write before the raise of old data is committed") {
  fixture s;
  auto old = *placed(6, {{.id = self, .entered = {4}}}).content;
  old.protocol_version = protocol_oldest - 1;
  const auto raised = placed(7, old.members);
  s.view({.term = {3},
          .leader = a,
          .committed = {{6}, std::make_shared<configuration>(old)},
          .newest = raised});
  const keep_session keeping{{80}, 5s};
  s.request_from(b, from_client({{{1}, keeping, 1s}}));
  CHECK(s.sent<answers>(b).at(0).batch.at(0).result.error() == awaited_raise(old));
  s.call(2, keeping);
  s.pass(1s);
  CHECK(s.silent());

  s.view({.term = {3}, .leader = a, .committed = raised, .newest = raised});
  s.pass(100ms);
  CHECK(s.forwarded(a).body == request_body{keeping});
}

} // namespace forwarder_test
