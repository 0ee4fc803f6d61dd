// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/transport/event_loop.hpp>
#include <understudy/node.hpp>
#include <understudy/options/tcp_network.hpp>

#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>

#include "support/nodes.hpp"
#include <pthread.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace event_loop_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::is_over;
using test_support::patience;
using test_support::value;

/// Blocks functions of the application while it is closed.
class gate {
public:
  void close() {
    reached_ = false;
    closed_ = true;
  }
  void open() {
    closed_ = false;
    closed_.notify_all();
  }
  void pass() {
    if (!closed_)
      return;
    reached_ = true;
    reached_.notify_all();
    closed_.wait(true);
  }
  /// Waits until a function is blocked.
  void wait() const { reached_.wait(false); }

private:
  std::atomic<bool> closed_{false};
  std::atomic<bool> reached_{false};
};

inline gate applying;
inline gate checking;

struct ledger {
  struct book {
    using reply = int;
    int by = 0;
    template <class Archive> void serialize(Archive& archive) { archive(by); }
  };
  using commands = understudy::commands<book>;

  int apply(const book& c) {
    applying.pass();
    return sum += c.by;
  }

  int sum = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum); }
};

struct checked_ledger : ledger {
  static std::optional<std::string> check(const book&) {
    checking.pass();
    return std::nullopt;
  }
};

/// Refuses each command with the name of the thread that checks it.
struct quick_ledger : ledger {
  static constexpr bool quick_checks = true;

  static std::optional<std::string> check(const book&) {
    std::array<char, 16> name{};
    ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    return name.data();
  }
};

} // namespace event_loop_test

UNDERSTUDY_MESSAGES_OF(event_loop_test, event_loop_test::ledger::book)

namespace event_loop_test {

namespace {

/// Nodes with an event loop each, as in separate processes.
template <class Machine> struct cluster {
  struct host {
    networked_config config;
    caf::actor_system system{config};
  };

  void add(node_options o = {}) {
    o.name = std::string(1, static_cast<char>('a' + nodes.size()));
    o.found = nodes.empty();
    if (!nodes.empty())
      o.seeds = {nodes.front()};
    o.network = over_tcp({});
    auto started = spawn_node<Machine>(hosts.emplace_back().system, std::move(o));
    REQUIRE_MESSAGE(started, started.error());
    nodes.push_back(std::move(*started));
  }

  void settle() const {
    for (const auto& n : nodes) {
      const auto seen = n.wait_until(
          [&](const node_status& s) {
            return s.ready && !s.changing && s.members.size() == nodes.size();
          },
          patience);
      REQUIRE_MESSAGE(seen, seen.error().detail);
    }
  }

  /// Without heartbeats, a follower campaigns within a second.
  void expect_heartbeats() const {
    const auto term = nodes[0].status().term;
    const auto seen = nodes[1].wait_until([&](const node_status& s) { return s.term != term; }, 1s);
    CHECK_FALSE(seen);
  }

  std::deque<host> hosts;
  std::vector<node<Machine>> nodes; ///< end before their hosts
};

} // namespace

TEST_CASE("a state machine that takes a second for a command delays no heartbeat") {
  cluster<ledger> all;
  for (int i = 0; i < 3; ++i)
    all.add();
  all.settle();
  applying.close();
  auto booked = all.nodes[0].submit(ledger::book{5});
  applying.wait();
  all.expect_heartbeats();
  applying.open();
  CHECK(value(std::move(booked)) == 5);
}

TEST_CASE("the event loop calls a check that the state machine declares as quick") {
  cluster<quick_ledger> all;
  all.add();
  const caf::scoped_actor self{all.hosts[0].system};
  ask(self, all.nodes[0].actor(), caf::infinite, ledger::book{5})
      .receive([](int) { FAIL("the check has accepted the command"); },
               [](const caf::error& why) { CHECK(as_failure(why).detail == "understudy.loop"); });
}

TEST_CASE("callbacks that take a second delay no heartbeat") {
  gate event;
  gate admission;
  gate distance;
  node_options o;
  o.on_event = [&](const node_event&) { event.pass(); };
  o.monitor.admission = [&](const member&, const configuration&) {
    admission.pass();
    return admission_ruling{};
  };
  o.puller.distance = [&](const member&) {
    distance.pass();
    return 0u;
  };
  cluster<checked_ledger> all;
  for (int i = 0; i < 3; ++i)
    all.add(o);
  all.settle();

  admission.close();
  checking.close();
  all.add(o);
  post_from_outside(forget_type(all.nodes[0].actor()), ledger::book{5});
  admission.wait();
  checking.wait();
  all.expect_heartbeats();
  event.close();
  distance.close();
  admission.open();
  checking.open();
  event.wait();
  distance.wait();
  all.expect_heartbeats();
  event.open();
  distance.open();
  all.settle();
}

TEST_CASE("a broker of the application can wait for a call") {
  cluster<ledger> all;
  all.add();
  all.add();
  all.settle();
  std::promise<bool> replied;
  all.hosts[0].system.middleman().spawn_broker([&](caf::io::broker*) {
    auto sum = all.nodes[0].submit(ledger::book{5});
    replied.set_value(sum.wait_for(patience) == std::future_status::ready && sum.get() == 5);
  });
  CHECK(replied.get_future().get());
}

TEST_CASE("networked_config sets none of CAF's options") {
  config plain;
  plain.load<caf::io::middleman>(); // on CAF 1.x this stores the module's defaults
  CHECK(networked_config{}.content == plain.content);
}

TEST_CASE("a node with a network starts and stops a thousand times and leaves nothing behind") {
  networked_config config;
  caf::actor_system system{config};
  for (int i = 0; i < 1'000; ++i) {
    const auto a
        = spawn_node<ledger>(system, {.name = "a", .found = true, .network = over_tcp({})});
    REQUIRE_MESSAGE(a, a.error());
    if (i % 2 == 0)
      CHECK(value(a->submit(ledger::book{1})) == 1);
    REQUIRE(is_over(a->stop()));
  }
}

TEST_CASE("an actor system ends while its nodes stop") {
  for (int i = 0; i < 50; ++i) {
    networked_config config;
    caf::actor_system system{config};
    const auto a
        = spawn_node<ledger>(system, {.name = "a", .found = true, .network = over_tcp({})});
    REQUIRE_MESSAGE(a, a.error());
    if (i % 2 == 0)
      static_cast<void>(a->submit(ledger::book{1}));
  }
}

namespace {

struct bare_loop {
  /// Waits until `done` is set.
  void wait() { REQUIRE(done.get_future().wait_for(patience) == std::future_status::ready); }

  std::promise<void> done;
  std::vector<int> seen;
  std::function<void()> busy;
  networked_config config;
  caf::actor_system system{config};
  understudy::detail::event_loop& loop = *understudy::detail::event_loop::of(system);
};

} // namespace

TEST_CASE_FIXTURE(bare_loop, "timers ring in order and never early, even beside endless jobs") {
  busy = [this] { seen.size() < 4 ? loop.post(busy) : done.set_value(); };
  loop.post([this] {
    const auto now = instant::clock::now();
    for (const int ms : {3'600'000, 20, -5, 30, 10})
      understudy::detail::alarm_clock::of_thread->call_at(now + ms * 1ms, [=, this] {
        seen.push_back(instant::clock::now() >= now + ms * 1ms ? ms : 0);
      });
    busy();
  });
  wait();
  CHECK(seen == std::vector{-5, 10, 20, 30});
}

TEST_CASE_FIXTURE(bare_loop, "each job of another thread runs, whether the loop sleeps or polls") {
  std::shared_ptr<polling_rule> rule;
  for (int i = 0; i < 2'000; ++i) {
    const auto ran = std::make_shared<std::promise<void>>();
    const auto result = ran->get_future();
    loop.post([&, i, ran] {
      rule = i % 200 < 100 ? loop.begin_polling(10us) : nullptr;
      ran->set_value();
    });
    REQUIRE(result.wait_for(patience) == std::future_status::ready);
  }
}

TEST_CASE_FIXTURE(bare_loop, "the users of a loop share its polling, which ends with the last") {
  loop.post([this] {
    const auto first = loop.begin_polling(100us);
    CHECK(loop.begin_polling(50us) == first);
    CHECK(first.use_count() == 1);
    done.set_value();
  });
  wait();
}

} // namespace event_loop_test
