// SPDX-License-Identifier: BSL-1.0
//
// Tests how version 6 of `mailboxes` keeps the requests of handlers, and the messages of timers.

#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/guarded_office.hpp"
#include <xxhash.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace mailboxes_journal_test {

using namespace structure_support;
using namespace std::chrono_literals;
using mail::ending;
using mail::verdict;

struct journaled_office : guarded_office {
  journaled_office() {
    use_version(6);
    apply(mail::renew{{1}, 1'000h});
  }

  /// Sends the first request of an attempt to a name. Returns the error that comes at once.
  errc request(const std::string& from, const std::string& to, const mail::request_terms& how = {},
               const std::string& body = "pay") {
    const mail::send batch{{7}, 0, 1'000h, {{{to, text(body)}, {++tickets}, true}}};
    const auto got = apply_and_reload(mail::send_journaled{{{batch}, {{attempt_of(from)}}}, {how}});
    return got.refused.empty() ? errc::none : got.refused[0].error;
  }

  /// Returns the error in the answer to the newest request.
  [[nodiscard]] errc answer() const {
    const auto last
        = ask(mail::read_answers{{7}}).answers.at(ask(mail::read_answers{{7}}).answers.size() - 1);
    CHECK(last.request.value == tickets);
    return last.error;
  }

  verdict reply(const std::string& name, mail::timed_result what = {}, std::uint32_t run = 0) {
    what.again = mail::retry_terms::of_run(run);
    return end(name, what);
  }
  verdict store(const std::string& name) { return reply(name, {{.state = text("paid")}}); }
  verdict fail(const std::string& name) { return end(name, {{.how = ending::crashed}}); }
  verdict give_up(const std::string& name) { return end(name, {{.how = ending::too_large}}); }

  [[nodiscard]] std::vector<mail::list_aside::item> aside() const {
    return ask(mail::list_aside{}).items;
  }
  [[nodiscard]] bool is_aside_for(const std::string& reason) const {
    return aside().size() == 1 && aside()[0].reason.find(reason) != std::string::npos;
  }
  [[nodiscard]] std::vector<mail::counted_request> requests() const {
    return ask(mail::list_requests{}).items;
  }

  std::uint64_t tickets = 0;
};

// -- requests -------------------------------------------------------------------------------------

struct asking : journaled_office {
  mail::message_number asker = apply(mail::letter{"a"});
};

TEST_CASE_FIXTURE(asking, "a result that has skipped a request with an effect is set aside") {
  request("a", "b");
  store("b");
  SUBCASE("in a further attempt") {
    fail("a");
    CHECK(reply("a") == verdict::set_aside);
  }
  SUBCASE("in a further run of the attempt") {
    CHECK(reply("a", {}, 1) == verdict::set_aside);
  }
  CHECK(is_aside_for("has skipped its request"));
  REQUIRE(apply(mail::revive{asker}));
  request("a", "b");
  CHECK(answer() == errc::none);
  CHECK(reply("a") == verdict::done);
  apply(mail::send{{7}, UINT64_MAX});
  CHECK(usage().bytes == 2 * mail::item_bytes + std::string{"bpaid"}.size());
}

TEST_CASE_FIXTURE(asking, "a circle through any of several open requests is found") {
  use_version(7);
  request("a", "b");
  request("a", "c");
  request("b", "a");
  request("b", "d");
  CHECK(end("a", {{.how = ending::crashed}, {}, mail::retry_terms::cut_short()})
        == verdict::set_aside);
  CHECK(is_aside_for("it waits for b, which waits for a:"));
}

TEST_CASE_FIXTURE(asking, "a request cannot overtake an earlier one to the same name") {
  use_version(7);
  const auto second = [&] {
    const mail::send batch{{7}, 0, 1h, {{{"b", text("withdraw")}, {++tickets}, true}}};
    return apply(mail::send_journaled{{{batch}, {{attempt_of("a"), 1}}}, {mail::request_terms{}}});
  };
  CHECK(second().refused.at(0).error == errc::overloaded);
  request("a", "b");
  CHECK(second().refused.empty());
}

TEST_CASE_FIXTURE(asking, "a declined request counts, and an old reader takes it for applied") {
  use_version(7);
  request("a", "b");
  CHECK(reply("b", {{.reason = wire::encode_reason(public_failure(errc::declined, "no cover"))}})
        == verdict::done);
  CHECK(answer() == errc::reply_too_large);
  CHECK(ask(mail::read_answers{{7}}).answers.at(0).end().why()
        == failure{errc::declined, "no cover"});
  CHECK(reply("a", {{.how = ending::refused}}) == verdict::set_aside);
  CHECK(is_aside_for("it was refused after its request"));
}

TEST_CASE_FIXTURE(asking, "an effect of the target's own request counts for its asker") {
  bool may_stay = false;
  SUBCASE("as a rule") {}
  SUBCASE("unless it may stay") {
    may_stay = true;
  }
  request("a", "b");
  request("b", "c", {.may_stay = may_stay});
  store("c");
  reply("b");
  CHECK(requests().size() == 1);
  CHECK(reply("a", {{.how = ending::refused}}) == (may_stay ? verdict::done : verdict::set_aside));
}

TEST_CASE_FIXTURE(asking, "a request from before the switch gets its reply after it") {
  use_version(5);
  apply(mail::send_inner{{{{7}, 0, 1h, {{{"b", text("pay")}, {++tickets}, true}}}},
                         {{attempt_of("a")}}});
  end("b");
  use_version(6);
  fail("a");
  request("a", "b");
  CHECK(answer() == errc::none);
  CHECK(runnable() == std::vector<std::string>{"a"});
  CHECK(reply("a") == verdict::done);
}

TEST_CASE_FIXTURE(asking, "a request is withdrawn at its limit only if no host can have read it") {
  const mail::pause_names pause{.name = "b"};
  bool is_unread = true;
  SUBCASE("behind another message") {
    apply(mail::letter{"b"});
    request("a", "b", {.limit = 5s});
  }
  SUBCASE("at a paused name") {
    apply(pause);
    CHECK(request("a", "b", {.limit = 5s}) == errc::overloaded);
  }
  SUBCASE("that has become the first during a pause") {
    apply(mail::letter{"b"});
    const auto running = attempt_of("b");
    request("a", "b", {.limit = 5s});
    apply(pause);
    finish({running});
  }
  SUBCASE("but not as the first message") {
    request("a", "b", {.limit = 5s});
    apply(pause);
    is_unread = false;
  }
  SUBCASE("and not after a gap between two pauses") {
    apply(pause);
    request("a", "b", {.limit = 5s});
    apply(mail::resume_names{.name = "b"});
    apply(pause);
    is_unread = false;
  }
  SUBCASE("and not after a revival") {
    request("a", "b", {.limit = 5s});
    give_up("b");
    apply(mail::letter{"b"});
    apply(mail::revive{aside().at(0).id});
    is_unread = false;
  }
  wait(4s);
  CHECK(requests().size() == 1);
  wait(1s);
  CHECK(requests().empty() == is_unread);
  if (is_unread) {
    CHECK(request("a", "b", {.limit = 5s}) == errc::none);
    CHECK(answer() == errc::timed_out);
  }
}

TEST_CASE_FIXTURE(asking, "an erased target does not get a request again") {
  errc wanted = errc::outcome_unknown;
  SUBCASE("if it may have begun") {
    request("a", "b");
  }
  SUBCASE("if it has waited") {
    apply(mail::letter{"b"});
    request("a", "b");
    wanted = errc::rejected;
  }
  SUBCASE("if it is set aside") {
    request("a", "b");
    give_up("b");
    apply(mail::erase{aside().at(0).id});
  }
  apply_and_reload(mail::erase_names{.name = "b"});
  request("a", "b");
  CHECK(answer() == wanted);
  CHECK(usage().waiting == 1);
}

TEST_CASE_FIXTURE(asking, "an erasure withdraws what it can, and names the other requests") {
  request("a", "b");
  store("b");
  apply(mail::letter{"c"});
  request("a", "c");
  std::vector<mail::counted_request> abandoned;
  SUBCASE("of a name") {
    abandoned = apply_and_reload(mail::erase_actors{{.name = "a"}}).abandoned;
  }
  SUBCASE("of a message that is set aside") {
    give_up("a");
    abandoned = apply_and_reload(mail::erase_aside{asker}).abandoned;
  }
  SUBCASE("of many such messages") {
    give_up("a");
    const auto done = apply_and_reload(mail::erase_many{{{1}, asker}});
    CHECK(done.skipped == std::vector<mail::message_number>{{1}});
    CHECK(done.rest == 0);
    abandoned = done.abandoned;
  }
  REQUIRE(abandoned.size() == 1);
  CHECK(abandoned[0].to == "b");
  CHECK(abandoned[0].body.data.text() == "pay");
  CHECK(usage().waiting == 1);
  CHECK(requests().empty());
}

TEST_CASE_FIXTURE(asking, "revive_many keeps the order of its ids, and names those that it skips") {
  const auto early = apply(mail::letter{"c"});
  const auto late = apply(mail::letter{"c"});
  apply(mail::set_aside{early});
  apply(mail::set_aside{late});
  CHECK(is_refused_for("the number of ids",
                       mail::revive_many{std::vector(mail::batch_max + 1, early)}));
  CHECK(apply_and_reload(mail::revive_many{{late, asker, early}}).skipped == std::vector{asker});
  const auto waiting = ask(mail::describe_name{.name = "c"}).messages;
  REQUIRE(waiting.size() == 2);
  CHECK(waiting[0].id == late);
}

TEST_CASE_FIXTURE(asking, "erase_many stops once the abandoned requests fill a page") {
  std::vector<mail::message_number> ids;
  for (const char* name : {"k/0", "k/1", "k/2", "k/3", "k/4", "k/5", "k/6", "k/7"}) {
    ids.push_back(apply(mail::letter{name}));
    REQUIRE(request(name, "b", {}, std::string(60'000, 'x')) == errc::none);
    store("b");
    give_up(name);
  }
  const auto done = apply(mail::erase_many{ids});
  CHECK(done.skipped.empty());
  CHECK(done.abandoned.size() == 5);
  CHECK(done.rest == 3);
  CHECK(usage().set_aside == 3);
}

TEST_CASE_FIXTURE(asking, "only a wait in a circle sets a message aside") {
  apply(mail::letter{"b"});
  apply(mail::letter{"c"});
  request("a", "b");
  request("b", "c");
  const mail::timed_result waits{{.how = ending::crashed}, {}, mail::retry_terms::cut_short()};
  CHECK(end("b", waits) == verdict::repeated);
  request("c", "b");
  CHECK(end("a", waits) == verdict::repeated);
  CHECK(end("c", waits) == verdict::set_aside);
  CHECK(is_aside_for("it waits for b, which waits for c"));
}

TEST_CASE_FIXTURE(asking, "a time limit spares a circle only if it will withdraw its request") {
  const mail::timed_result waits{{.how = ending::crashed}, {}, mail::retry_terms::cut_short()};
  request("a", "b", {.limit = 1h});
  SUBCASE("that waits") {
    request("b", "a", {.limit = 1h});
    CHECK(end("b", waits) == verdict::repeated);
  }
  SUBCASE("but not one that has begun") {
    request("b", "a");
    CHECK(end("b", waits) == verdict::set_aside);
  }
}

TEST_CASE_FIXTURE(journaled_office, "the empty name is refused, but can be read and erased") {
  use_version(5);
  apply(mail::set_state{"cart", "", text("lost")});
  use_version(6);
  CHECK(is_refused_for("the name after 'cart/' is empty", mail::letter{"cart/"}));
  CHECK(is_refused_for("is empty", mail::set_state{"cart", "", text("new")}));
  apply(mail::letter{"cart/acme/"});
  CHECK(ask(mail::inspect_name{"cart", ""}).has_state);
  CHECK(apply(mail::erase_names{"cart", ""}).states == 1);
  CHECK(usage().waiting == 1);
}

// -- timers ---------------------------------------------------------------------------------------

struct timing : journaled_office {
  void change(const std::vector<mail::timer_change>& timers, const std::string& name = "a") {
    apply(mail::letter{name});
    REQUIRE(end(name, {{}, timers}) == verdict::done);
  }
  [[nodiscard]] interval left() const {
    return ask(mail::list_delayed{.name = "a"}).items.at(0).left;
  }

  const std::vector<mail::timer_change> periodic{{"t", text("tick"), 10s, 10s}};
};

TEST_CASE_FIXTURE(timing, "a failed tick with a request outlasts later ticks, and its timer") {
  change(periodic);
  for (const bool asks : {true, false, true, false}) {
    wait(10s);
    if (asks) {
      request("a", "b");
      store("b");
    }
    give_up("a");
  }
  CHECK(aside().size() == 3);
  CHECK(requests().size() == 2);
  CHECK(apply_and_reload(mail::cancel_timers{.name = "a", .key = "t"}).timers == 1);
  REQUIRE(aside().size() == 2);
  CHECK_FALSE(apply(mail::revive{aside()[0].id}));
  CHECK(apply_and_reload(mail::erase_aside{aside()[0].id}).abandoned.size() == 1);
  CHECK(usage().waiting + usage().delayed == 0);
}

TEST_CASE_FIXTURE(timing, "a timer that is canceled during its handler keeps its request") {
  change({{"t", text("ring")}});
  request("a", "b");
  apply_and_reload(mail::cancel_timers{.name = "a", .key = "t"});
  CHECK(is_aside_for("Its timer was canceled"));
  CHECK(requests().size() == 1);
}

TEST_CASE_FIXTURE(timing, "a revived tick can still be canceled") {
  change(periodic);
  wait(10s);
  give_up("a");
  apply(mail::letter{"a"});
  REQUIRE(apply_and_reload(mail::revive{aside().at(0).id}));
  end("a", {{}, {{"t"}}});
  CHECK(usage().waiting + usage().delayed == 0);
}

TEST_CASE_FIXTURE(timing, "a canceled timer that has ended two hosts keeps its name on trial") {
  change({{"t", text("ring")}});
  apply(mail::begin{attempt_of("a")});
  wait(1'000h);
  add_host({{2}, 2});
  REQUIRE(is_aside_for("two hosts have died"));
  change({{"t"}});
  CHECK_FALSE(apply(mail::revive{aside().at(0).id}));
  CHECK(ask(mail::inspect_name{.name = "a"}).is_on_trial);
  apply_and_reload(mail::erase{aside().at(0).id});
  CHECK_FALSE(ask(mail::inspect_name{.name = "a"}).is_on_trial);
}

TEST_CASE_FIXTURE(timing, "a delayed message that is set aside and revived is not early") {
  SUBCASE("of a timer") {
    change({{"t", text("ring"), 10s}});
  }
  SUBCASE("of a periodic timer") {
    change(periodic);
  }
  SUBCASE("of a sender") {
    apply(mail::letter{"a", text("later"), 10s});
  }
  const auto id = ask(mail::list_delayed{.name = "a"}).items.at(0).id;
  REQUIRE(apply_and_reload(mail::set_aside{id}));
  wait(3s);
  REQUIRE(apply_and_reload(mail::revive{id}));
  CHECK(left() == 7s);
  wait(7s);
  CHECK(taken().first.at(0).id == id);
}

TEST_CASE_FIXTURE(timing, "only an equal periodic timer keeps its rhythm") {
  change(periodic);
  wait(4s);
  change(periodic);
  CHECK(left() == 6s);
  SUBCASE("not one with another message") {
    change({{"t", text("tock"), 10s, 10s}});
  }
  SUBCASE("not one with another period") {
    change({{"t", text("tick"), 10s, 11s}});
  }
  SUBCASE("not one that was canceled") {
    change({{"t"}, periodic[0]});
  }
  CHECK(left() == 10s);
}

TEST_CASE_FIXTURE(timing, "a timer that begins a new rhythm counts once towards letters_max") {
  apply(mail::set_limits{{.letters_max = 1}});
  change({{"t"}, periodic[0]});
  CHECK(left() == 10s);
}

TEST_CASE_FIXTURE(timing, "an operator cancels the timer of a whole prefix in steps") {
  for (std::size_t i = 0; i <= mail::batch_max; ++i) {
    const auto name = "a/" + std::to_string(i);
    apply(mail::letter{name});
    apply(mail::finish_timed{{{{.of = attempt_of(name), .state = text("kept")}, periodic}}});
  }
  change(periodic, "b/1");
  mail::cancel_timers step{.kind = "a", .key = "t", .is_prefix = true};
  const auto first = apply(step);
  step.from = first.rest.value();
  CHECK(first.timers + apply(step).timers == mail::batch_max + 1);
  CHECK(usage().delayed == 1);
  CHECK(usage().states == mail::batch_max + 1);
}

// -- the format -----------------------------------------------------------------------------------

/// Stored logs depend on these bytes: add steps at the end, and never change a recorded digest.
TEST_CASE_FIXTURE(timing, "the commands of version 6 have their recorded bytes and effects") {
  const auto digest_of = [&](const auto& command) {
    std::string all{wire::encode(command).text()};
    all += wire::encode(apply_and_reload(command)).text();
    all += wire::encode(machine).text();
    return XXH3_64bits(all.data(), all.size());
  };
  change(periodic, "a/1");
  const auto asker = apply(mail::letter{"a/1"});
  const mail::send batch{{7}, 0, 1h, {{{"b/1", text("pay")}, {1}, true}}};
  const mail::request_terms how{.limit = 1min, .seen = {{"?q", errc::none, bytes{"seen"}}}};
  CHECK(digest_of(mail::send_journaled{{{batch}, {{attempt_of("a/1")}}}, {how}})
        == 0x223e178a598a296dU);
  store("b/1");
  give_up("a/1");
  CHECK(digest_of(mail::cancel_timers{"a", "1", "t"}) == 0x026404f70903ab1dU);
  CHECK(digest_of(mail::erase_aside{asker}) == 0x3ee699809a89a9e7U);
  CHECK(digest_of(mail::erase_actors{{"b", "1"}}) == 0x112edb8a210ae639U);
  CHECK(digest_of(mail::drop_replies{0, 1}) == 0x05ef252c6da375b6U);
  CHECK(digest_of(mail::report_end_timed{{{1}, now.index, {}, true}, now.stamp})
        == 0x8ef45c3a213a7605U);
}

} // namespace mailboxes_journal_test
