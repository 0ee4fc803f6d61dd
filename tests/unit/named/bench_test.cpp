// SPDX-License-Identifier: BSL-1.0
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace bench_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using understudy::testing::actor_bench;

struct add {
  using reply = int; ///< the sum
  std::int64_t by = 1;
  template <class Archive> void serialize(Archive& archive) { archive(by); }
};
struct act {};
struct exceeds {
  using reply = bool;
  std::int64_t limit = 0;
  template <class Archive> void serialize(Archive& archive) { archive(limit); }
};

struct tally {
  static constexpr std::string_view kind_name = "tally";
  using messages = commands<add, act>;
  using queries = understudy::queries<exceeds>;
  [[nodiscard]] bool query(const exceeds& what) const { return sum > what.limit; }

  std::int64_t sum = 0;
  int forgotten = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum, not_stored(forgotten)); }
};

struct totals : as_member<1, counters<>, 2> {};
struct boxes : as_member<2, mailboxes, 2> {};
struct old_boxes : as_member<3, mailboxes> {};

struct office : combined<office, totals, boxes, old_boxes> {
  using commands = understudy::commands<add>;

  static int apply(const add& what, transaction& all) {
    if (what.by < 0)
      throw std::runtime_error{"out of paper"};
    all.apply<boxes>(letter_to<tally>("b", what));
    return 0;
  }
};

} // namespace bench_test

UNDERSTUDY_MESSAGES_OF(bench_test_messages, bench_test::office, bench_test::tally)

namespace bench_test {

using self_pointer = caf::event_based_actor*;
using action = std::function<caf::result<void>(self_pointer, const named<tally>&)>;

/// Returns the kind whose handler of `act` is `on_act`.
hosted_kind tallies(action on_act = {}) {
  const auto serve = [on_act](self_pointer self, const named<tally>& me) {
    return me.behavior([me](const add& what) { return me.state().sum += what.by; },
                       [=](act) { return on_act(self, me); });
  };
  return kind<tally>(serve);
}

hosted_kind acting(std::function<void(const named<tally>&)> on_act) {
  return tallies([on_act](self_pointer, const named<tally>& me) {
    on_act(me);
    return caf::unit;
  });
}

/// Returns the kind that stores the reply of `other`. It waits 10 s, and tries again a minute
/// later.
template <class Request> hosted_kind asking(const auto& other, Request what) {
  return tallies(
      [to = caf::actor_cast<caf::actor>(other), what](self_pointer self, const named<tally>& me) {
        auto done = self->make_response_promise();
        ask(self, to, 10s, what)
            .then(
                [=](typename Request::reply got) mutable {
                  me.state().sum = got;
                  done.deliver(caf::unit);
                },
                [=](const caf::error&) mutable { done.deliver(me.retry_later(1min)); });
        return done;
      });
}

/// Replies 7 after `*delay`.
caf::behavior slow_service(self_pointer self, const interval* delay) {
  const auto on_add = [=](const add&) {
    auto done = self->make_response_promise<int>();
    post_to_self_at(*self, self->clock().now() + *delay,
                    actor_task{[done]() mutable { done.deliver(7); }});
    return done;
  };
  return {on_add, [](actor_task& task) { task.run(); }};
}

std::int64_t sum_of(auto& bench, std::string_view name) {
  return bench.template state<tally>(name).value().sum;
}

template <class T> std::string error_of(const expected<T>& result) {
  return result ? "none"
                : std::string{to_string(result.error().code)} + ": " + result.error().detail;
}

#define CHECK_FAILS(result, text) CHECK(error_of(result).c_str() == doctest::Contains(text))

TEST_CASE("the bench delivers messages and stores states, while its time stands still") {
  actor_bench bench;
  REQUIRE(bench.host({tallies()}));
  const auto start = bench.now();
  CHECK(bench.request<tally>("a", add{2}) == 2);
  for (int i = 0; i < 100; ++i) // entries without work, after which a real host slows down
    REQUIRE(bench.submit(mailboxes::set_limits{}));
  CHECK(bench.send<tally>("a", add{3}));
  CHECK(sum_of(bench, "a") == 5);
  CHECK(sum_of(bench, "b") == 0);
  CHECK(bench.now() == start);
  CHECK(bench.warnings().empty());
}

TEST_CASE("the bench takes keys, and forgets them after an hour") {
  actor_bench bench{{.runs_twice = true}};
  REQUIRE(bench.host({tallies()}));
  REQUIRE(bench.send<tally>("a", add{2}, 1min, "key"));
  CHECK(bench.request<tally>("a", add{2}, "key") == 2);
  CHECK_FAILS(bench.request<tally>("a", add{3}, "key"), "belongs to another message");
  REQUIRE(bench.advance(59min));
  CHECK(bench.request<tally>("a", add{2}, "key") == 2);
  REQUIRE(bench.advance(2min));
  CHECK(bench.request<tally>("a", add{2}, "key") == 4);
}

TEST_CASE("the bench runs the queries of a kind, and waits for another reply") {
  actor_bench bench;
  CHECK(bench.query<tally>("a", exceeds{-1}) == true);
  REQUIRE(bench.host({asking(bench.actor<tally>("a"), exceeds{1})}));
  const auto start = bench.now();
  for (const auto delay : {1h, 2h})
    REQUIRE(bench.send<tally>("a", add{}, delay));
  CHECK_FAILS(bench.wait_for_change<tally>("a", exceeds{1}, false, 1min), "timed_out");
  CHECK(bench.wait_for_change<tally>("a", exceeds{1}, false, 24h) == true);
  CHECK(bench.now() == start + 2h);
  REQUIRE(bench.request<tally>("b", act{}));
  CHECK(sum_of(bench, "b") == 1);
}

TEST_CASE("a command on the bench that meets a full mailbox fails with overloaded") {
  actor_bench<office> bench;
  REQUIRE(bench.submit(to_member<boxes>(mailboxes::set_limits{{.mailbox_max = 0}})));
  CHECK_FAILS(bench.submit(add{}), "overloaded: the mailbox of tally/b is full");
}

TEST_CASE("timers on the bench arrive at their exact times, for longer than any lease") {
  static constexpr interval year = std::chrono::days{365};
  actor_bench bench;
  REQUIRE(bench.host({acting([](const named<tally>& me) {
    ++me.state().sum;
    me.set_timer("birthday", act{}, year);
  })}));
  REQUIRE(bench.send<tally>("a", act{}, 1h));
  REQUIRE(bench.advance(1h + year - 1ns));
  const auto timers = bench.describe<tally>("a").value().timers;
  REQUIRE(timers.size() == 1);
  CHECK(timers[0].key == "birthday");
  CHECK(timers[0].left == 1ns);
  CHECK(sum_of(bench, "a") == 1);
  REQUIRE(bench.advance(1ns));
  CHECK(sum_of(bench, "a") == 2);
  REQUIRE(bench.advance(10 * year));
  REQUIRE(bench.advance(10 * year));
  CHECK(sum_of(bench, "a") == 22);
}

TEST_CASE("a field that serialize forgets is lost after each message, unless restarts are off") {
  for (const bool restarts : {true, false}) {
    actor_bench bench{{.restarts = restarts}};
    REQUIRE(bench.host({acting([](const auto& me) { me.state().sum = ++me.state().forgotten; })}));
    REQUIRE(bench.request<tally>("a", act{}));
    REQUIRE(bench.request<tally>("a", act{}));
    CHECK(sum_of(bench, "a") == (restarts ? 1 : 2));
  }
}

TEST_CASE("a handler that runs twice keeps its message id, and only its outside effect repeats") {
  for (const bool restarts : {true, false}) {
    std::vector<mail::message_number> ids;
    std::vector<fencing_token> tokens;
    actor_bench bench{{.restarts = restarts, .runs_twice = true}};
    REQUIRE(bench.host({acting([&](const named<tally>& me) {
      ids.push_back(me.message_id());
      tokens.push_back(me.token());
      CHECK(me.tries() == 1);
      ++me.state().sum;
      me.send("b", add{});
    })}));
    REQUIRE(bench.request<tally>("a", act{}));
    REQUIRE(bench.request<tally>("a", act{}));
    REQUIRE(ids.size() == 4);
    CHECK(ids == std::vector{ids[0], ids[0], ids[2], ids[2]});
    CHECK(ids[0] != ids[2]);
    CHECK(tokens[0] < tokens[1]);
    CHECK(sum_of(bench, "a") == 2);
    CHECK(sum_of(bench, "b") == 2);
    CHECK(bench.warnings().empty());
  }
}

TEST_CASE("a message without a reply stays open on the bench until a mock has answered") {
  interval delay = 3s;
  actor_bench bench;
  REQUIRE(bench.host({asking(bench.system().spawn(slow_service, &delay), add{})}));
  const auto start = bench.now();
  SUBCASE("a request waits for the mock") {
    CHECK(bench.request<tally>("a", act{}));
    CHECK(bench.now() - start == 3s);
    CHECK(sum_of(bench, "a") == 7);
  }
  SUBCASE("the handler's timeout and pause pass in virtual time") {
    delay = 1h;
    REQUIRE(bench.send<tally>("a", act{}));
    CHECK(bench.describe<tally>("a").value().waiting == 1);
    delay = 0s;
    CHECK(bench.request<tally>("a", add{}) == 8);
    CHECK(bench.now() - start == 10s + 1min);
  }
  SUBCASE("a request ends at the bench's timeout") {
    delay = 1h;
    CHECK_FAILS(bench.request<tally>("a", act{}), "outcome_unknown: tally/a has not answered");
    CHECK(bench.now() - start == 2min);
  }
  SUBCASE("the host's options apply") {
    REQUIRE(bench.host({asking(bench.system().spawn(slow_service, &delay), add{})},
                       {.handle_limit = 1s}));
    CHECK_FAILS(bench.request<tally>("a", act{}), "it has exceeded handle_limit");
  }
}

TEST_CASE("a test can keep the promise of a mock, and fulfill it itself") {
  actor_bench bench;
  caf::response_promise kept;
  const auto mock = [&](self_pointer self) -> caf::behavior {
    return {[&, self](const add&) { return kept = self->make_response_promise(); }};
  };
  REQUIRE(bench.host({asking(bench.system().spawn(mock), add{})}));
  REQUIRE(bench.send<tally>("a", act{}));
  CHECK(sum_of(bench, "a") == 0);
  kept.deliver(3);
  CHECK(sum_of(bench, "a") == 3);
}

TEST_CASE("the bench sets a failing message aside, and a mended host runs it after revive") {
  actor_bench bench;
  REQUIRE(bench.host({acting([](const auto&) { throw std::runtime_error{"out of ink"}; })}));
  REQUIRE(bench.send<tally>("a", act{}));
  CHECK(bench.warnings().size() == 1);
  REQUIRE(bench.advance(1s + 5s));
  const auto aside = bench.aside().value();
  REQUIRE(aside.size() == 1);
  CHECK(aside[0].reason == "its last attempt has failed: out of ink (std::runtime_error)");
  REQUIRE(bench.host({acting([](const auto& me) { me.state().sum = 9; })}));
  CHECK(bench.submit(mailboxes::revive{aside[0].id}) == true);
  CHECK(sum_of(bench, "a") == 9);
}

TEST_CASE("the bench reports a reply that was narrowed") {
  actor_bench bench;
  REQUIRE(bench.host({tallies()}));
  CHECK_FAILS(bench.request<tally>("a", add{5'000'000'000}),
              "the reply to bench_test::add was narrowed from 5000000000 to 705032704");
  CHECK(bench.request<tally>("a", add{-1}) == -1);
}

TEST_CASE("handlers on the bench reach a combined machine and its members, but no other name") {
  actor_bench<office> bench;
  REQUIRE(bench.host({asking(bench.actor(), add{4})}));
  CHECK(bench.request<tally>("a", act{}));
  CHECK(sum_of(bench, "b") == 4);

  REQUIRE(bench.host({asking(bench.actor<tally>("b"), add{1})}));
  CHECK(bench.send<tally>("c", act{}));
  CHECK(std::ranges::any_of(bench.warnings(), [](const std::string& line) {
    return line.find("use me.request or me.send") != std::string::npos;
  }));
  CHECK(sum_of(bench, "b") == 4);

  REQUIRE(bench.submit(to_member<totals>(counters<>::set{"tea", 6, 1h})));
  REQUIRE(bench.host({asking(bench.actor<totals>(), counters<>::get{"tea"})}));
  CHECK(bench.request<tally>("a", act{}));
  CHECK(sum_of(bench, "a") == 6);
  REQUIRE(bench.advance(1h));
  CHECK(bench.query(to_member<totals>(counters<>::get{"tea"})) == 0);
}

TEST_CASE("the bench uses the member with the given tag, in the newest version") {
  actor_bench<office, old_boxes> bench;
  REQUIRE(bench.host({acting([](const auto& me) { me.set_timer("soon", act{}, 1s); })}));
  REQUIRE(bench.send<tally>("a", add{}));
  CHECK(sum_of(bench, "a") == 1);
  CHECK(bench.request<tally>("a", act{}));
  CHECK(bench.query(to_member<old_boxes>(mailboxes::get_usage{})).value().delayed == 1);
}

TEST_CASE("an exception of the state machine fails all later calls of the bench") {
  actor_bench<office> bench;
  REQUIRE(bench.host({asking(bench.actor(), add{-1})}));
  CHECK_FAILS(bench.request<tally>("a", act{}), "the state machine threw: out of paper");
  CHECK_FAILS(bench.state<tally>("a"), "machine_stopped");
  CHECK_FAILS(bench.advance(1s), "machine_stopped");
}

TEST_CASE("the bench ends an endless exchange of messages") {
  actor_bench bench{{.steps_max = 500}};
  REQUIRE(bench.host({acting([](const auto& me) { me.send("a", act{}); })}));
  CHECK_FAILS(bench.send<tally>("a", act{}), "still busy after 500 steps");
}

TEST_CASE("the bench ends a mock that would run forever") {
  const auto held = std::make_shared<int>();
  for (const interval period : {0s, 1s}) {
    actor_bench bench{{.steps_max = 100}};
    bench.system().spawn([held, period](self_pointer self) -> caf::behavior {
      post_to_self_at(*self, {}, act{});
      return {[self, held, period](act) {
        post_to_self_at(*self, self->clock().now() + period, act{});
      }};
    });
    CHECK(bench.advance(5s).has_value() == (period > 0s));
    CHECK(held.use_count() > 1);
  }
  CHECK(held.use_count() == 1);
}

TEST_CASE("the bench names the mistakes of a test") {
  actor_bench bench;
  CHECK_FAILS(bench.request<tally>("a", add{}), "call `host` first");
  CHECK_FAILS(bench.host({tallies(), tallies()}), "two kinds have the name tally");
  CHECK_FAILS(bench.advance(-1s), "invalid_option: the time to advance");
  CHECK_FAILS(bench.send<tally>(std::string(2 << 20, 'a'), add{}), "command_bytes_max is 1048576");
}

#undef CHECK_FAILS

} // namespace bench_test
