// SPDX-License-Identifier: BSL-1.0
//
// Handlers that await, decline and read the calendar, on the bench and on a node.

#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace tasks_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct till;
using self = named<till>;
using script = std::function<task<int>(till&, const self&)>;

struct till {
  static constexpr std::string_view kind_name = "till";

  /// Runs the test's script.
  struct act {
    std::string note = std::string(100, 'n');
  };
  struct add {
    int cents = 1;
  };
  struct add_slowly {};
  struct ask_slowly {}; ///< a blocking handler asks for `act`
  struct charge {};     ///< costs a fee, and declines
  struct charge_slowly {};
  struct stamp {};
  struct misuse {};
  struct balance {};
  using messages = commands<act, add, add_slowly, ask_slowly, charge, charge_slowly, stamp, misuse>;
  using blocking = commands<add_slowly, ask_slowly, charge_slowly>;
  using queries = understudy::queries<balance>;

  task<int> handle(const act& what, const self& me, const script& run) {
    const int result = co_await run(*this, me);
    CHECK(what.note == act{}.note);
    co_return me.name().empty() ? 0 : result;
  }
  int handle(add what) {
    if (cents + what.cents < 0)
      refuse("no cover", "poor", refusal_status::payment_required);
    return cents += what.cents;
  }
  int handle(add_slowly) { return ++cents; }
  static int handle(ask_slowly, const self& me) { return me.request("ann", act{}).value(); }
  std::string handle(charge, const self& me) {
    --cents;
    return me.decline("the card is blocked", "blocked", refusal_status::forbidden);
  }
  void handle(charge_slowly, const self& me) {
    --cents;
    me.decline("the card is blocked");
  }
  void handle(stamp, const self& me) { times.push_back(me.now()); }
  static void handle(misuse, const self& me) { static_cast<void>(me.async_request("bob", add{})); }
  [[nodiscard]] int query(balance) const { return cents; }

  int cents = 0;
  std::vector<calendar_time> times;
};

struct counter_desk {
  static constexpr std::string_view kind_name = "desk";
  struct pay {
    using reply = int;
    int cents = 0;
  };
  struct tip {};
  using messages = commands<pay, tip>;
  int served = 0;
};

struct totals : as_member<1, counters<>> {};
struct tills : as_member<2, mailboxes> {};
struct store : combined<store, totals, tills> {};

} // namespace tasks_test

UNDERSTUDY_MESSAGES_OF(tasks_test_messages, tasks_test::store, tasks_test::counter_desk)

namespace tasks_test {

struct on_bench {
  explicit on_bench(const testing::bench_options& options = {.runs_twice = true})
      : bench{options} {}

  void host(script what) { REQUIRE(bench.host<till>({}, std::move(what))); }
  expected<int> run(script what, idempotency_key key = {}) {
    host(std::move(what));
    return bench.request<till>("ann", till::act{}, key);
  }
  till state_of(std::string_view name) { return bench.state<till>(name).value(); }
  [[nodiscard]] bool is_aside_for(std::string_view reason) {
    const auto all = bench.aside().value();
    return all.size() == 1 && all[0].reason.contains(reason);
  }

  testing::actor_bench<store> bench;
};

// -- tasks ----------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(on_bench, "each request of a task runs once, in any order of the awaits") {
  CHECK(run([](till& own, const self& me) -> task<int> {
          const auto before = me.async_query("bob", till::balance{});
          CHECK(co_await me.async_query<totals>(counters<>::get{"sum"}) == 0);
          CHECK(co_await before == 0);
          const auto first = me.async_request("bob", till::add{5});
          const auto second = me.async_request("bob", till::add{2});
          const auto slow = me.async_request("cy", till::add_slowly{});
          CHECK(co_await slow == 1);
          CHECK(co_await second == 7);
          CHECK((co_await me.async_request("cy", till::add{-9})).error().application_code
                == "poor");
          co_return own.cents = (co_await first).value();
        })
        == 5);
  CHECK(state_of("ann").cents == 5);
  CHECK(state_of("bob").cents == 7);
  CHECK(bench.warnings().empty());
}

TEST_CASE_FIXTURE(on_bench, "an attempt waits for the requests that its handler has left open") {
  bool refuses = false;
  SUBCASE("and commits") {}
  SUBCASE("and may not refuse after them") {
    refuses = true;
  }
  const auto got = run([&](till&, const self& me) -> task<int> {
    static_cast<void>(me.async_request("bob", till::add{}));
    if (refuses)
      refuse("no");
    co_return 1;
  });
  CHECK(state_of("bob").cents == 1);
  CHECK((refuses ? is_aside_for("it was refused after its request") : got == 1));
}

TEST_CASE_FIXTURE(on_bench, "a task refuses, throws and retries later as any handler does") {
  const auto got = run([](till& own, const self& me) -> task<int> {
    own.cents += 1 + (co_await me.async_query("bob", till::balance{})).value();
    if (me.tries() == 1)
      co_return me.retry_later(1s);
    if (me.tries() == 2)
      throw std::runtime_error{"the printer is on fire"};
    refuse("closed", "late", refusal_status::gone);
  });
  CHECK(got.error() == failure{errc::rejected, "closed", {}, "late"});
  CHECK(got.error().status == refusal_status::gone);
  CHECK(state_of("ann").cents == 0);
  CHECK(bench.warnings().back().contains("the printer is on fire"));
}

TEST_CASE_FIXTURE(on_bench, "a loop of tasks that never wait does not fill the stack") {
  CHECK(run([](till&, const self&) -> task<int> {
          const auto one = []() -> task<int> { co_return 1; };
          int sum = 0;
          while (sum < 200'000)
            sum += co_await one();
          co_return sum;
        })
        == 200'000);
}

TEST_CASE("a task with a paused target ends its frame, and never sees the error") {
  const auto frames = std::make_shared<int>();
  on_bench with{{.restarts = false}};
  with.host([weak = std::weak_ptr{frames}](till&, const self& me) -> task<int> {
    const auto held = weak.lock();
    const auto other = me.async_request("cy", till::add{});
    const auto got = co_await me.async_request("bob", till::add{});
    CHECK(got);
    co_return got.value() + (co_await other).value();
  });
  REQUIRE(with.bench.submit(to_member<tills>(mail::pause_names{.name = "till/bob"})));
  REQUIRE(with.bench.send<till>("ann", till::act{}, {}, "key"));
  REQUIRE(with.bench.advance(5500ms));
  CHECK(frames.use_count() == 1);
  REQUIRE(with.bench.submit(to_member<tills>(mail::resume_names{.name = "till/bob"})));
  CHECK(with.bench.request<till>("ann", till::act{}, "key") == 2);
}

TEST_CASE("a callback after handle_limit finds nothing, and the token has stopped") {
  std::vector<completion<int>> late;
  std::vector<std::stop_token> tokens;
  on_bench with{{}};
  CHECK(with.run([&](till&, const self& me) -> task<int> {
    tokens.push_back(me.stop_token());
    co_return co_await me.async_call<int>([&](const completion<int>& done) {
      if (late.empty())
        return late.push_back(done);
      late[0](1);
      done(2);
      done(3);
    });
  }) == 2);
  CHECK(tokens.at(0).stop_requested());
  CHECK_FALSE(tokens.at(1).stop_requested());
  CHECK(with.bench.warnings().at(0).contains("exceeded handle_limit"));
}

TEST_CASE_FIXTURE(on_bench, "a callback that is destroyed without a call fails the attempt") {
  CHECK_FALSE(run([](till&, const self& me) -> task<int> {
    co_await me.async_call([](const auto&) {});
    co_return 0;
  }));
  CHECK(is_aside_for("destroyed without a call"));
}

TEST_CASE_FIXTURE(on_bench, "a task awaits an actor of CAF, or its timeout") {
  const auto doubler = bench.system().spawn([](caf::event_based_actor* actor) -> caf::behavior {
    return {[](int value) { return 2 * value; },
            [actor, kept = std::make_shared<std::vector<caf::response_promise>>()](bool) {
              return kept->emplace_back(actor->make_response_promise());
            }};
  });
  CHECK(run([doubler](till&, const self& me) -> task<int> {
          CHECK((co_await me.async_ask(doubler, 1s, true)).error().code == errc::outcome_unknown);
          co_return (co_await me.async_ask<int>(doubler, 1s, 21)).value();
        })
        == 42);
}

TEST_CASE_FIXTURE(on_bench, "a blocking handler asks a task that asks a blocking handler") {
  host([](till&, const self& me) -> task<int> {
    co_return (co_await me.async_request("cy", till::add_slowly{})).value();
  });
  const auto before = bench.now();
  CHECK(bench.request<till>("bob", till::ask_slowly{}) == 1);
  CHECK(bench.now() - before < 1s);
}

TEST_CASE("tasks that fill their lane make way for the names that they ask") {
  on_bench with{{}};
  const script ask_child = [](till&, const self& me) -> task<int> {
    if (me.name().size() > 3)
      co_return 1;
    co_return 1 + (co_await me.async_request(std::string{me.name()} + "x", till::act{})).value();
  };
  REQUIRE(with.bench.host<till>({.active_max = 2}, ask_child));
  CHECK(with.bench.request<till>("a", till::act{}) == 4);
  CHECK(with.bench.now().since_founding < 10s);
}

TEST_CASE_FIXTURE(on_bench, "a call of the wrong sort sets its message aside, with the fix") {
  host([](till&, const self& me) -> task<int> {
    co_return me.request("bob", till::add{}).value_or(0);
  });
  SUBCASE("in a task") {
    CHECK_FALSE(bench.request<till>("ann", till::act{}));
    CHECK(is_aside_for("A task awaits me.async_request"));
  }
  SUBCASE("in a plain handler") {
    CHECK_FALSE(bench.request<till>("ann", till::misuse{}));
    CHECK(is_aside_for("needs a handler that returns an understudy::task"));
  }
  CHECK(state_of("bob").cents == 0);
}

TEST_CASE_FIXTURE(on_bench, "the handlers of a behavior can be tasks") {
  const auto serve = [](caf::event_based_actor*, const named<counter_desk>& me) {
    const auto on_pay = [me](const counter_desk::pay& what) -> task<int> {
      ++me.state().served;
      const auto paid = co_await me.async_request<till>("bob", till::add{what.cents});
      if (!paid)
        co_return me.decline(paid.error().public_text);
      co_return what.cents == 0 ? throw refusal{"nothing to pay"} : *paid;
    };
    return me.behavior(on_pay, [me](counter_desk::tip) -> task<> {
      static_cast<void>(co_await me.async_request<till>("bob", till::add{}));
    });
  };
  REQUIRE(bench.host({kind<counter_desk>(serve), kind<till>(script{})}));
  CHECK(bench.request<counter_desk>("1", counter_desk::pay{0}).error().code == errc::rejected);
  CHECK(bench.request<counter_desk>("1", counter_desk::pay{4}) == 4);
  CHECK(bench.request<counter_desk>("1", counter_desk::pay{-9}).error().code == errc::declined);
  CHECK(bench.request<counter_desk>("1", counter_desk::tip{}));
  CHECK(bench.state<counter_desk>("1")->served == 2);
  CHECK(state_of("bob").cents == 5);
}

// -- declines -------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(on_bench, "a decline commits its compensation, and a retry gets the same error") {
  const script buy = [](till& own, const self& me) -> task<int> {
    CHECK(co_await me.async_request("bob", till::add{5}) == 5);
    const auto charged = co_await me.async_request("card", till::charge{});
    CHECK(charged.error().status == refusal_status::forbidden);
    me.send("bob", till::add{-5});
    me.set_timer("bonus", till::add{10}, 1h);
    ++own.cents;
    co_return me.decline(charged.error().public_text, charged.error().application_code);
  };
  for (int tries = 0; tries < 2; ++tries)
    CHECK(run(buy, "key").error() == failure{errc::declined, "the card is blocked", {}, "blocked"});
  CHECK_FALSE(had_no_effect(errc::declined));
  REQUIRE(bench.advance(1h));
  CHECK(state_of("ann").cents == 11);
  CHECK(state_of("bob").cents == 0);
  CHECK(state_of("card").cents == -1);
  CHECK(bench.warnings().empty());
}

TEST_CASE_FIXTURE(on_bench, "a handler without a reply declines, also without a caller") {
  host({});
  CHECK(bench.request<till>("card", till::charge_slowly{}).error().code == errc::declined);
  CHECK(bench.send<till>("card", till::charge_slowly{}));
  CHECK(state_of("card").cents == -2);
  CHECK(bench.aside()->empty());
}

TEST_CASE_FIXTURE(on_bench, "a refusal after a decline discards the changes") {
  const auto got = run([](till& own, const self& me) -> task<int> {
    me.decline("no");
    if (++own.cents > 0)
      refuse("never");
    co_return 0;
  });
  CHECK(got.error().code == errc::rejected);
  CHECK(state_of("ann").cents == 0);
}

// -- the calendar ---------------------------------------------------------------------------------

TEST_CASE_FIXTURE(on_bench, "all attempts see the time at which their message was accepted") {
  const auto start = bench.date();
  CHECK(run([start](till&, const self& me) -> task<int> {
          CHECK(me.now() == start);
          if (me.tries() < 3)
            co_return me.retry_later(10s);
          co_return 1;
        })
        == 1);
  CHECK(bench.date() == start + 20s);
}

TEST_CASE_FIXTURE(on_bench, "an outage delays a delay, but no date") {
  const auto start = bench.date();
  REQUIRE(run([](till&, const self& me) -> task<int> {
    me.set_timer("date", till::stamp{}, std::chrono::floor<std::chrono::days>(me.now()) + 9h);
    me.set_timer("never", till::stamp{}, std::chrono::sys_days::max());
    me.set_timer("delay", till::stamp{}, 1h);
    me.send("bob", till::stamp{}, me.now() + 30min);
    me.send("cy", till::stamp{}, std::chrono::sys_days::min());
    co_return 0;
  }));
  REQUIRE(bench.send<till>("bob", till::stamp{}, start + 3h));
  REQUIRE(bench.outage(2h));
  REQUIRE(bench.advance(24h));
  CHECK(state_of("ann").times == std::vector{start + 3h, start + 9h});
  CHECK(state_of("bob").times == std::vector{start + 2h, start + 3h});
  CHECK(state_of("cy").times == std::vector{start});
}

// -- on nodes -------------------------------------------------------------------------------------

struct on_nodes : small_cluster<store> {
  named_host host(const script& what, const host_options& options = {.lease = 10min}) {
    return spawn_host(system, first.member<tills>(), {kind<till>(what)}, options).value();
  }

  named_client names{system, first.member<tills>(), 1h};
};

TEST_CASE_FIXTURE(on_nodes, "more tasks wait at once than a pool has threads") {
  constexpr int count = 300;
  std::atomic<int> begun = 0;
  std::promise<completion<void>> opened;
  const auto part = host(
      [&](till&, const self& me) -> task<int> {
        if (me.name() == "busy") {
          co_await me.async_call([&](const auto& done) { opened.set_value(done); });
          co_return 0;
        }
        ++begun;
        co_return (co_await me.async_request("busy", till::add{})).value();
      },
      {.lease = 10min, .handle_limit = 10min});
  auto busy = names.request<till>("busy", till::act{});
  const auto open = got(opened.get_future());
  std::vector<std::future<expected<int>>> all(count);
  for (int i = 0; auto& one : all)
    one = names.request<till>(std::to_string(i++), till::act{});
  REQUIRE(eventually([&] { return begun == count; }));
  CHECK(got(names.request<till>("other", till::add{})) == 1);
  std::jthread{open}.join();
  int sum = got(std::move(busy)).value();
  for (auto& one : all)
    sum += got(std::move(one)).value();
  CHECK(sum == count * (count + 1) / 2);
}

TEST_CASE_FIXTURE(on_nodes, "handle_limit defers a task that waits for a request") {
  std::atomic<int> runs = 0;
  const auto part = host(
      [&](till&, const self& me) -> task<int> {
        if (me.name() == "ann") {
          ++runs;
          co_return (co_await me.async_request("bob", till::act{})).value();
        }
        if (runs < 5)
          co_return me.retry_later(100ms);
        co_return 7;
      },
      {.lease = 10min, .handle_limit = 300ms});
  CHECK(got(names.request<till>("ann", till::act{})) == 7);
}

TEST_CASE_FIXTURE(on_nodes, "a callback can outlive its host") {
  std::promise<completion<int>> opened;
  const auto part = host(
      [&](till&, const self& me) -> task<int> {
        co_return co_await me.async_call<int>([&](const auto& done) { opened.set_value(done); });
      },
      {.lease = 10min, .stop_limit = 10ms, .log = {}});
  REQUIRE(got(names.send<till>("ann", till::act{})));
  const auto done = got(opened.get_future());
  const std::jthread racing{done, 1};
  part.stop().wait();
  done(2);
  CHECK(eventually([&] { return part.actors() == 0; }));
}

TEST_CASE_FIXTURE(on_nodes, "three voters agree on the calendar, and a caller gets a decline") {
  add_voters();
  const auto part = host({});
  const auto date = std::chrono::system_clock::now() + 200ms;
  REQUIRE(got(names.send<till>("ann", till::stamp{}, date)));
  REQUIRE(eventually([&] { return !got(names.state<till>("ann"))->times.empty(); }));
  const auto seen = got(names.state<till>("ann"))->times.at(0);
  CHECK(seen >= date);
  CHECK(seen <= std::chrono::system_clock::now() + 1s);
  const auto charged = got(names.request<till>("card", till::charge{}));
  CHECK(charged.error() == failure{errc::declined, "the card is blocked", {}, "blocked"});
}

} // namespace tasks_test
