// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "coordination/support/small_cluster.hpp"
#include "support/eventually.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <functional>
#include <future>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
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
  using added = added_fields<2, &add::tip>;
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

struct totals : as_member<1, counters<>, 2> {};
struct purses : as_member<2, mailboxes, 5> {};
struct bank : combined<bank, totals, purses> {};
struct older_purses : as_member<1, mailboxes, 4> {};
struct older_bank : combined<older_bank, older_purses> {};
struct updated_bank : combined<updated_bank, older_purses> {
  using versions = service_version<2, raises_member<2, older_purses, 5>>;
};

} // namespace asking_test

UNDERSTUDY_MESSAGES_OF(asking_test_messages, asking_test::bank, asking_test::purse)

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

TEST_CASE_FIXTURE(on_bench, "a refusal is a no, and the next attempt asks again") {
  CHECK(run([](const self& me) -> caf::result<int> {
          const auto taken = me.request("bob", add{-1});
          if (me.tries() > 1)
            return taken.value();
          CHECK(text_of(taken) == "no cover");
          CHECK(me.request("bob", add{3}));
          return me.retry_later(1s);
        })
        == 2);
  CHECK(run([](const self& me) { return me.request("bob", add{-9}).value_or(-1); }) == -1);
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
  CHECK(has_logged("ann has failed: it has exceeded handle_limit while it waited for purse/bob"));
  CHECK(has_logged("bob has failed: it has exceeded handle_limit while it waited for purse/ann"));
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

TEST_CASE_FIXTURE(on_node, "the calls that a handler does not await are not refused or ended") {
  std::future<expected<int>> changed;
  const auto begins = [&](const self& me) {
    if (me.state().cents > 0)
      throw std::runtime_error{"a later message fails"};
    changed = names.wait_for_change<purse>("cy", balance{}, 0, 1h);
    for (const auto to : {me.name(), std::string_view{"bob"}})
      names.async_request<purse>({}, to, add_slowly{}).then([this](const expected<int>& sum) {
        events += sum.value_or(0);
      });
    return 0;
  };
  const auto part = host(begins, {.attempts = 1, .threads_max = 1});
  REQUIRE(got(names.request<purse>("ann", act{})));
  CHECK(eventually([&] { return events == 2; }));
  CHECK_FALSE(got(names.request<purse>("ann", act{})));
  REQUIRE(got(names.request<purse>("cy", add{})));
  CHECK(got(std::move(changed)) == 1);
}

TEST_CASE_FIXTURE(on_node, "a client takes a request for another host although the pool is full") {
  const auto asks = [this](const self& me) {
    const auto host_of = [&](const std::string& name) {
      return got(first.member<purses>().query(mailboxes::describe_name{"purse", name}))->host;
    };
    std::string other = "x";
    while (host_of(other) == host_of(std::string{me.name()}))
      other += 'x';
    return names.request<purse>(other, add_slowly{}).get().value();
  };
  const std::array hosts{host(asks, {.attempts = 1, .threads_max = 1}),
                         host(asks, {.attempts = 1, .threads_max = 1})};
  const auto has_half = [](const metric& one) {
    return without_labels(one.name) == "understudy_named_slots"
           && std::get<double>(one.samples.at(0).value) == 128;
  };
  for (const auto& one : hosts)
    REQUIRE(eventually([&] { return std::ranges::any_of(one.metrics(), has_half); }));
  CHECK(got(names.request<purse>("ann", act{})) == 1);
}

TEST_CASE_FIXTURE(on_node, "a client refuses the requests of a handler that could never end") {
  const auto asks = [this](const self& me) {
    const auto ask = [&](auto to, auto what) { return names.request<purse>(to, what).get(); };
    CHECK(has(text_of(ask(me.name(), add{})), "would wait for itself"));
    CHECK(names.send<purse>(me.name(), add{}).get());
    if (me.name() == "blocks")
      CHECK(has(text_of(ask("bob", add_slowly{})), "raise threads_max"));
    return ask("bob", add{}).value();
  };
  const auto part = host(asks, {.threads_max = 1});
  CHECK(got(names.request<purse>("blocks", act{})) == 1);
  CHECK(got(names.request<purse>("hurries", hurry{})) == 2);
}

TEST_CASE_FIXTURE(on_node, "a handler stops waiting for a client when its attempt ends") {
  const auto waits = [this](const self& me) -> caf::result<int> {
    if (me.name() == "busy")
      return me.retry_later(1h);
    const auto lost = names.request<purse>("busy", hurry{}).get();
    const auto unchanged = names.wait_for_change<purse>("busy", balance{}, 0, 1h).get();
    events += has(text_of(lost), "attempt has ended") && !unchanged ? 1 : 0;
    return 0;
  };
  const auto part = host(waits, {.attempts = 1}, 500ms);
  CHECK_FALSE(got(names.request<purse>("blocks", act{})));
  CHECK_FALSE(got(names.request<purse>("hurries", hurry{})));
  CHECK(eventually([&] { return events == 2; }));
  for (const std::string name : {"blocks", "hurries"})
    CHECK(has_logged(name
                     + " has failed: it has exceeded handle_limit while it waited for purse/busy"));
}

TEST_CASE("a request says how to raise an older version of mailboxes") {
  testing::actor_bench<older_bank> bench;
  REQUIRE(bench.host({purses_with([](auto& me) { return me.request("bob", add{}).value_or(0); })}));
  const auto text = text_of(bench.request<purse>("ann", act{}));
  CHECK(has(text, "needs version 5 of mailboxes"));
  CHECK(has(text, "add raises_member<2, asking_test::older_purses, 5>"));
}

TEST_CASE("a handler that tests the version makes its first request after the switch") {
  testing::actor_bench<updated_bank> bench;
  REQUIRE(bench.begin_update());
  const auto asks
      = [](const self& me) { return me.version() >= 2 ? me.request("bob", add{5}).value() : 0; };
  REQUIRE(bench.host({purses_with(asks)}));
  CHECK(bench.request<purse>("ann", act{}) == 0);
  REQUIRE(bench.finish_update());
  CHECK(bench.request<purse>("ann", act{}) == 5);
  CHECK(bench.warnings().empty());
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
