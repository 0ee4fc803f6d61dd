// SPDX-License-Identifier: BSL-1.0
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
#include <csignal>
#include <cstdint>
#include <functional>
#include <future>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace asking_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

/// Runs the test's script in a blocking handler.
struct act {
  using reply = int;
};
/// Runs the test's script in a handler that may not block.
struct hurry {
  using reply = int;
};
struct add {
  using reply = int;
  int cents = 1;
  int tip = 0;
  using added = added_fields<2, may_drop, &add::tip>;
};
struct add_slowly {
  using reply = int;
};
struct balance {
  using reply = int;
};

struct purse {
  static constexpr std::string_view kind_name = "purse";
  using messages = commands<act, hurry, add, add_slowly>;
  using queries = understudy::queries<balance>;
  [[nodiscard]] int query(balance) const { return cents; }
  int cents = 0;
};

/// Reads the replies of `purse` as another type.
struct misread_purse {
  static constexpr std::string_view kind_name = "purse";
  struct add_slowly {
    using reply = std::pair<int, int>;
  };
  using messages = commands<act, hurry, add, add_slowly>;
  int cents = 0;
};

struct archive {
  static constexpr std::string_view kind_name = "archive";
  struct upload {
    std::string content;
  };
  using messages = commands<upload>;
  void handle(const upload&) { ++files; }

  /// Stand for a constant that differs between two builds, and for a clock.
  static inline std::atomic<int> welcome = 0;
  static inline std::atomic<int> step = 0;
  int files = welcome += step;
};

struct totals : as_member<1, counters<>, 2> {};
struct purses : as_member<2, mailboxes, 5> {};
struct bank : combined<bank, totals, purses> {};

} // namespace asking_test

UNDERSTUDY_MESSAGES_OF(asking_test_messages, asking_test::bank, asking_test::purse,
                       asking_test::archive)

namespace asking_test {

using self = named<purse>;
using script = std::function<caf::result<int>(const self&)>;

hosted_kind purses_with(const script& run, const kind_options& options = {}) {
  const auto serve = [run](caf::event_based_actor*, const self& me) {
    const auto on_add = [me](const add& what) {
      if (me.state().cents + what.cents < 0)
        refuse("no cover");
      return me.state().cents += what.cents + what.tip;
    };
    return me.behavior(
        blocking([=](act) { return run(me); }), [=](hurry) { return run(me); }, on_add,
        blocking([me](add_slowly) { return ++me.state().cents; }));
  };
  return kind<purse>(serve, options);
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

template <class T> std::string text_of(const expected<T>& got) {
  return got ? "it has succeeded" : got.error().detail;
}

struct on_bench {
  explicit on_bench(const testing::bench_options& options = {}) : bench{options} {}

  template <class M = act> expected<int> run(const script& what) {
    REQUIRE(bench.host({purses_with(what)}));
    return bench.request<purse>("ann", M{});
  }
  int cents_of(std::string_view name) { return bench.state<purse>(name).value().cents; }
  [[nodiscard]] bool has_logged(std::string_view part) const {
    return std::ranges::any_of(bench.warnings(), [&](auto& line) { return has(line, part); });
  }

  testing::actor_bench<bank> bench;
};

TEST_CASE("each request of a handler runs once, although the handler runs twice") {
  int runs = 0;
  on_bench with{{.runs_twice = true}};
  CHECK(with.run([&](const self& me) {
    ++runs;
    CHECK(me.request("bob", add{5}) == 5);
    CHECK(me.request("cy", add{5}) == 5);
    CHECK(me.request("bob", add{5}) == 10);
    return me.request<purse>("bob", add_slowly{}).value();
  }) == 11);
  CHECK(runs == 2);
  CHECK(with.cents_of("bob") == 11);
  CHECK(with.bench.warnings().empty());
}

TEST_CASE_FIXTURE(on_bench, "a handler reads the states of names, and other structures") {
  REQUIRE(bench.submit(to_member<totals>(counters<>::add{"sum", 7})));
  CHECK(run([](const self& me) {
          CHECK(me.request("bob", add{5}));
          CHECK(me.query<totals>(counters<>::get{"sum"}) == 7);
          CHECK(me.query("ann", balance{}) == 0);
          return me.query<purse>("bob", balance{}).value();
        })
        == 5);
}

TEST_CASE_FIXTURE(on_bench, "a handler can wait with retry_later until a request succeeds") {
  REQUIRE(bench.send<purse>("bob", add{3}, 10s));
  CHECK(run([](const self& me) -> caf::result<int> {
          CHECK(me.request("cy", add{}) == 1);
          if (me.query("bob", balance{}) == 0 && !me.request("bob", add{-1}))
            return me.retry_later(1s);
          return me.request("bob", add{-1}).value();
        })
        == 2);
  CHECK(run([](const self& me) { return me.request("bob", add{-9}).value_or(-1); }) == -1);
}

TEST_CASE("a further attempt sees the queries that preceded its withdrawal") {
  on_bench with{{.runs_twice = true}};
  REQUIRE(with.bench.send<purse>("bob", add{5}));
  CHECK(with.run([](const self& me) {
    CHECK(me.query<totals>(counters<>::get{"sum"}) == 0);
    if (me.query("bob", balance{}).value() < 5 || !me.request("bob", add{-5}))
      refuse("too little money");
    CHECK(me.query("bob", balance{}) == 0);
    if (me.tries() == 1)
      throw std::runtime_error{"the mail server is down"};
    me.send("cy", add{5});
    return 1;
  }) == 1);
  CHECK(with.cents_of("cy") == 5);
}

TEST_CASE_FIXTURE(on_bench, "the wallet does not pay after the card, although it is filled") {
  REQUIRE(bench.send<purse>("card", add{5}));
  REQUIRE(bench.send<purse>("wallet", add{5}, 500ms));
  CHECK(run([](const self& me) {
          CHECK((me.request("wallet", add{-5}) || me.request("card", add{-5})));
          return me.tries() > 1 ? 1 : throw std::runtime_error{"the mail server is down"};
        })
        == 1);
  CHECK(cents_of("wallet") == 5);
  CHECK(cents_of("card") == 0);
}

TEST_CASE_FIXTURE(on_bench, "a refusal after an effect is set aside, unless that effect may stay") {
  const auto refuses_after = [&](int cents, bool may_stay) {
    return run([=](const self& me) -> int {
             CHECK(me.request("bob", add{cents}, {.may_stay = may_stay}));
             refuse("wrong password");
           })
        .error();
  };
  CHECK(refuses_after(0, false).code == errc::rejected);
  CHECK(refuses_after(1, true).code == errc::rejected);
  CHECK(refuses_after(1, false).code == errc::outcome_unknown);
  const auto reason = bench.aside().value().at(0).reason;
  for (const auto* part : {"to purse/bob", "me.send", "may_stay", "wrong password"})
    CHECK(has(reason, part));
}

TEST_CASE_FIXTURE(on_bench, "a target that only charges a card at a bank runs once") {
  std::function<bool(const self&)> prepare;
  SUBCASE("with its key") {
    prepare = [](const self& me) { return !me.message_key().empty(); };
  }
  SUBCASE("with its token") {
    prepare = [](const self& me) { return me.token().value > 0; };
  }
  SUBCASE("with a look at its lease") {
    prepare = [](const self& me) { return me.is_held(); };
  }
  std::vector<bool> charges;
  CHECK(run([&](const self& me) -> caf::result<int> {
          if (me.name() == "bank")
            return charges.push_back(prepare(me)), 1;
          const int paid = me.request("bank", act{}).value();
          return me.tries() > 1 ? caf::result<int>{paid} : me.retry_later(1s);
        })
        == 1);
  CHECK(charges.size() == 1);
}

TEST_CASE_FIXTURE(on_bench, "a handler that waits beyond handle_limit has not failed") {
  interval limit = duration_max;
  SUBCASE("it gets its reply") {}
  SUBCASE("or a certain no at its own limit") {
    limit = 100s;
  }
  REQUIRE(bench.host({purses_with([=](const self& me) -> caf::result<int> {
    if (me.name() == "bob")
      return me.age() < 5min ? me.retry_later(1s) : caf::result<int>{0};
    const auto paid = me.request("bob", add{}, {.limit = limit});
    CHECK((paid || me.stop_token().stop_requested() || paid.error().code == errc::timed_out));
    return me.state().cents = paid.value_or(-1);
  })}));
  REQUIRE(bench.send<purse>("bob", hurry{}));
  REQUIRE(bench.send<purse>("ann", act{}, 1s));
  REQUIRE(bench.advance(6min));
  CHECK(cents_of("ann") == (limit == duration_max ? 1 : -1));
  CHECK(cents_of("bob") == (limit == duration_max ? 1 : 0));
  CHECK(bench.warnings().empty());
}

TEST_CASE_FIXTURE(on_bench, "a message of an actor that its target refuses is set aside") {
  CHECK(run([](const self& me) { return me.send("bob", add{-1}), 0; }));
  REQUIRE(bench.send<purse>("bob", add{-2}));
  const auto aside = bench.aside().value();
  REQUIRE(aside.size() == 1);
  CHECK(has(aside[0].reason, "no cover"));
}

TEST_CASE_FIXTURE(on_bench, "a message is refused if it addresses the empty name") {
  CHECK(run([](const self& me) { return me.send("", add{}), --me.state().cents; }).error().code
        == errc::rejected);
  CHECK(run([](const self& me) { return me.request("", add{}).value_or(-1); }) == -1);
  CHECK(has(text_of(bench.request<purse>("", add{})), "is empty"));
  CHECK(cents_of("ann") == 0);
}

TEST_CASE_FIXTURE(on_bench, "an unmet bound refuses the message, unless the handler allows it") {
  bool may_be_unmet = false;
  REQUIRE(bench.submit(to_member<totals>(counters<>::add{"lamps", 1})));
  REQUIRE(bench.host({purses_with([&](const self& me) {
    me.submit<totals>(counters<>::add{"orders"});
    me.submit<totals>(counters<>::add{"lamps", -1, 0}, {.may_be_unmet = may_be_unmet});
    return ++me.state().cents;
  })}));
  CHECK(bench.request<purse>("ann", hurry{}) == 1);
  CHECK(bench.request<purse>("ann", hurry{}).error().code == errc::rejected);
  may_be_unmet = true;
  CHECK(bench.request<purse>("ann", hurry{}) == 2);
  CHECK(bench.query(to_member<totals>(counters<>::get{"orders"})) == 2);
}

TEST_CASE_FIXTURE(on_bench, "a periodic timer that each message sets again still ticks") {
  interval period = 10s;
  REQUIRE(bench.host({purses_with(
      [&](const self& me) { return me.set_periodic_timer("fee", add{}, period), 0; })}));
  for (int i = 0; i < 7; ++i) {
    REQUIRE(bench.request<purse>("ann", hurry{}));
    REQUIRE(bench.advance(3s));
  }
  CHECK(cents_of("ann") == 2);
  period = 0s;
  CHECK(has(text_of(bench.request<purse>("ann", hurry{})), "set aside"));
  CHECK(has_logged("must be above 0"));
}

TEST_CASE_FIXTURE(on_bench, "the results of queries before a request have a limit") {
  CHECK(has(text_of(run([](const self& me) {
              for (int i = 0; i < 20'000; ++i)
                CHECK_FALSE(me.query<totals>(counters<>::get{"sum"}) != 0);
              return me.request("bob", add{}).value_or(0);
            })),
            "set aside"));
  CHECK(has_logged("query less"));
  CHECK(cents_of("bob") == 0);
}

TEST_CASE_FIXTURE(on_bench, "a handler waits for the end of its target's pause") {
  REQUIRE(bench.host({purses_with([](const self& me) {
    const auto paid = me.request("bob", add{});
    if (!paid)
      refuse(paid.error().detail);
    return me.state().cents = *paid;
  })}));
  REQUIRE(bench.submit(to_member<purses>(mailboxes::pause_names{"purse", "bob"})));
  REQUIRE(bench.send<purse>("ann", act{}));
  REQUIRE(bench.advance(1min));
  REQUIRE(bench.submit(to_member<purses>(mailboxes::resume_names{"purse", "bob"})));
  REQUIRE(bench.advance(1s));
  CHECK(cents_of("ann") == 1);
}

TEST_CASE_FIXTURE(on_bench, "a request to the handler's own name is refused") {
  CHECK(run([](const self& me) {
          return has(text_of(me.request("ann", add{})), "purse/ann would wait for itself") ? 1 : 0;
        })
        == 1);
  CHECK(cents_of("ann") == 0);
}

TEST_CASE_FIXTURE(on_bench, "a handler cannot take a doubt about its request for a no") {
  bool refuses = false;
  SUBCASE("with a reply") {}
  SUBCASE("with a refusal") {
    refuses = true;
  }
  const auto got = run([&](const self& me) -> caf::result<int> {
    if (me.request("bob", add{static_cast<int>(me.tries())}))
      return me.retry_later(1s);
    CHECK_FALSE(me.request("cy", add{}));
    if (refuses)
      refuse("bob has got nothing");
    return ++me.state().cents;
  });
  CHECK(has(text_of(got), "is set aside"));
  CHECK(has(text_of(got), "may have taken effect"));
  CHECK(cents_of("ann") + cents_of("bob") + cents_of("cy") == 1);
}

TEST_CASE_FIXTURE(on_bench, "a reply that cannot be read fails the attempt") {
  const auto got = run([](const self& me) {
    return me.request<misread_purse>("bob", misread_purse::add_slowly{}) ? 1 : 0;
  });
  CHECK(has(text_of(got), "its reply cannot be decoded"));
  CHECK(cents_of("bob") == 1);
}

TEST_CASE_FIXTURE(on_bench, "a request that is set aside fails the attempt") {
  const auto got = run([](const self& me) {
    if (me.name() == "bob")
      throw std::out_of_range{"map::at"};
    return me.request("bob", act{}).value_or(0);
  });
  CHECK(has(text_of(got), "its request to purse/bob has an unknown outcome"));
  CHECK(has_logged("(asking_test::act) to purse/bob has failed: map::at (std::out_of_range)"));
}

TEST_CASE_FIXTURE(on_bench, "the log names the targets of two names that ask each other") {
  const auto pays = [](const self& me) {
    return me.request(me.name() == "ann" ? "bob" : "ann", add{}).value_or(0);
  };
  REQUIRE(bench.host({purses_with(pays)}));
  for (const auto* name : {"ann", "bob"})
    REQUIRE(bench.send<purse>(name, act{}, 1s));
  REQUIRE(bench.advance(10min));
  CHECK(has_logged("it waits for purse/bob, which waits for purse/ann"));
  CHECK(bench.aside().value().size() == 1);
  CHECK(cents_of("ann") == 1);
  CHECK(cents_of("bob") == 1);
}

TEST_CASE_FIXTURE(on_bench, "the bench finds no deadlock in a chain of requests") {
  const auto passes_on = [](const self& me) {
    const auto next = std::stoi(std::string{me.name()}) + 1;
    return next < 5 ? me.request(std::to_string(next), act{}).value() + 1 : 0;
  };
  REQUIRE(bench.host({purses_with(passes_on, {.threads_max = 1})}));
  for (const auto* name : {"2", "1", "3", "0"})
    REQUIRE(bench.send<purse>(name, act{}, 1s));
  REQUIRE(bench.advance(1s));
  CHECK(bench.request<purse>("0", act{}) == 4);
  CHECK(bench.warnings().empty());
}

TEST_CASE_FIXTURE(on_bench, "an endless chain of requests stops the bench") {
  CHECK(has(text_of(run([](const self& me) {
              return me.request(std::string{me.name()} + "+", act{}).value_or(0);
            })),
            "over 100 handlers wait for each other"));
}

TEST_CASE_FIXTURE(on_bench, "a handler that may not block has its message set aside at once") {
  const auto asks = [](const self& me) -> caf::result<int> {
    return me.request("bob", add{}) ? caf::result<int>{1} : me.retry_later(1s);
  };
  CHECK(has(text_of(run<hurry>(asks)), "me.request waits, so it needs a blocking handler"));
  CHECK(has(text_of(run<hurry>([](const self& me) { return me.query("bob", balance{}).value(); })),
            "me.query waits, so it needs a blocking handler"));
  CHECK(cents_of("bob") == 0);
}

TEST_CASE_FIXTURE(on_bench, "an attempt makes at most 1,000 requests") {
  const auto got = run([](const self& me) {
    while (me.request("bob", add{})) {
    }
    return 0;
  });
  CHECK(has(text_of(got), "at most 1000 requests"));
  CHECK(cents_of("bob") == 1'000);
}

TEST_CASE_FIXTURE(on_bench, "a request has no added fields before the switch") {
  REQUIRE(bench.begin_update());
  const auto tips = [](const self& me) { return me.request("bob", add{1, 10}).value(); };
  REQUIRE(bench.host({purses_with(tips)}, {.service_version = 2}));
  CHECK(bench.request<purse>("ann", act{}) == 1);
  REQUIRE(bench.finish_update());
  CHECK(bench.request<purse>("ann", act{}) == 12);
}

struct host_log {
  std::mutex mutex;
  std::string lines;
  std::atomic<int> events = 0;
};

struct on_node : host_log, small_cluster<bank> {
  named_host host(const script& what, const kind_options& options, interval limit = 10min) {
    const auto log = [this](std::string_view line) {
      const std::lock_guard lock{mutex};
      lines.append(line).append("\n");
    };
    return spawn_host(system, first.member<purses>(), {purses_with(what, options)},
                      {.lease = 10min, .handle_limit = limit, .log = log})
        .value();
  }

  [[nodiscard]] bool has_logged(std::string_view part) {
    const std::lock_guard lock{mutex};
    return has(lines, part);
  }

  named_client names{system, first.member<purses>(), 1h};
};

TEST_CASE_FIXTURE(on_node, "handlers that fill their pool with requests all get their replies") {
  std::size_t threads = 1;
  SUBCASE("with one thread") {}
  SUBCASE("with four threads") {
    threads = 4;
  }
  const auto asks = [](const self& me) {
    const auto parent = "parent of " + std::string{me.name()};
    CHECK(me.query<totals>(counters<>::get{"sum"}) == 0);
    return me.request(parent, add_slowly{}).value() + me.query(parent, balance{}).value();
  };
  std::vector<std::future<expected<int>>> open(20);
  for (int i = 0; auto& one : open)
    one = names.request<purse>(std::to_string(i++), act{});
  const auto part = host(asks, {.attempts = 1, .threads_max = threads});
  for (auto& one : open)
    CHECK(got(std::move(one)) == 2);
}

TEST_CASE_FIXTURE(on_node, "a handler that fills its pool gets the refusals of its targets") {
  const auto asks = [](const self& me) {
    if (me.name() != "ann")
      refuse("no");
    return (me.request("bob", act{}) ? 0 : 1) + (me.request("cy", act{}) ? 0 : 1);
  };
  const auto part = host(asks, {.threads_max = 1});
  CHECK(got(names.request<purse>("ann", act{})) == 2);
}

TEST_CASE_FIXTURE(on_node, "in a handler, a client sends only messages with a key") {
  const auto asks = [this](const self& me) {
    CHECK(has(text_of(names.request<purse>("bob", add{}).get()), "use me.request or me.send"));
    CHECK_FALSE(names.send<purse>("bob", add{}).get());
    names.async_request<purse>({}, "bob", add{}).then([this](const expected<int>& sum) {
      events += sum ? 0 : 1;
    });
    CHECK(names.query<purse>("bob", balance{}).get());
    const int sum = names.request<purse>("bob", add{}, me.message_key()).get().value();
    return me.tries() > 1 ? sum : throw std::runtime_error{"the mail server is down"};
  };
  const auto part = host(asks, {.pauses = {}});
  CHECK(got(names.request<purse>("ann", act{})) == 1);
  CHECK(eventually([&] { return events == 2; }));
  CHECK(has_logged("purse/ann has not sent its message to purse/bob"));
}

TEST_CASE_FIXTURE(on_node, "a plain CAF message of a named actor can use a client without a key") {
  const auto serve = [this](caf::event_based_actor* actor, const self& me) {
    const auto on_add = [me](const add& what) { return me.state().cents += what.cents; };
    const auto on_hurry = [actor](hurry) {
      understudy::post_from_outside(understudy::forget_type(actor), std::string{"bob"});
      return 0;
    };
    const auto pay = [this](const std::string& to) {
      names.async_request<purse>({}, to, add{}).then([](const expected<int>& sum) { CHECK(sum); });
    };
    return me.behavior([](act) { return 0; }, on_hurry, on_add, [](add_slowly) { return 0; }, pay);
  };
  const auto part = spawn_host(system, first.member<purses>(), {kind<purse>(serve)}).value();
  CHECK(got(names.request<purse>("ann", hurry{})) == 0);
  CHECK(eventually([&] { return got(names.query<purse>("bob", balance{})) == 1; }));
}

TEST_CASE_FIXTURE(on_node, "a handler asks although callers have filled the sender") {
  std::promise<void> is_full;
  const auto asks = [&](const self& me) {
    events = 1;
    is_full.get_future().wait();
    return me.request("bob", add{}).value();
  };
  const auto part = host(asks, {.attempts = 1});
  auto paid = names.request<purse>("ann", act{});
  REQUIRE(eventually([&] { return events == 1; }));
  const named_client hasty{system, first.member<purses>(), 30s};
  for (int i = 0; i < 1'200; ++i)
    hasty.async_request<archive>({}, "main", archive::upload{std::string(60'000, 'x')})
        .then([seen = &events](const expected<void>& done) {
          if (has(text_of(done), "64 MiB"))
            *seen = 2;
        });
  CHECK(eventually([&] { return events == 2; }));
  is_full.set_value();
  CHECK(got(std::move(paid)) == 1);
}

TEST_CASE_FIXTURE(on_node, "a host sets a message aside if its reply would be narrowed") {
  const auto serve = [](caf::event_based_actor*, const self& me) {
    return me.behavior([](act) { return 0; }, [](hurry) { return 0; }, [](add_slowly) { return 0; },
                       [](const add&) { return std::int64_t{5'000'000'000}; });
  };
  const auto part = spawn_host(system, first.member<purses>(), {kind<purse>(serve)}, {.log = {}});
  CHECK(got(names.request<purse>("ann", add{})).error().code == errc::outcome_unknown);
}

TEST_CASE_FIXTURE(on_node, "a build with other initial values is refused, unless they vary") {
  const auto spawn = [&] {
    return spawn_host(system, first.member<purses>(), {kind<archive>()}, {.log = {}}).value();
  };
  const auto is_refused
      = [&] { return has(first.body().guests->obstacle(), "other initial values"); };
  const auto is_recorded = [&] {
    return got(first.member<purses>().query(mail::read_layouts{}))->recorded.contains("archive/");
  };
  archive::welcome = 0;
  archive::step = 0;
  auto part = spawn();
  REQUIRE(eventually(is_recorded));
  part.stop().wait();
  archive::welcome = 100;
  part = spawn();
  REQUIRE(eventually(is_refused));
  archive::step = 1;
  CHECK(got(names.request<archive>("main", archive::upload{})));
}

TEST_CASE_FIXTURE(on_node, "an embedded node handles no fatal signal") {
  struct sigaction before{};
  struct sigaction after{};
  ::sigaction(SIGSEGV, nullptr, &before);
  const auto part = host({}, {});
  CHECK(got(names.request<purse>("ann", add{})) == 1);
  ::sigaction(SIGSEGV, nullptr, &after);
  CHECK((after.sa_handler == before.sa_handler));
}

} // namespace asking_test
