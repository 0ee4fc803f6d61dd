// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/actors/blocking_pool.hpp>
#include <understudy/detail/named/actors/kind_counts.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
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
#include <condition_variable>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace blocking_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct call_out {
  using reply = int;
};
struct peek {
  using reply = int;
};
struct notify {};

struct hook {
  static constexpr std::string_view kind_name = "hook";
  using messages = commands<call_out, peek, notify>;
  int calls = 0;
  template <class Archive> void serialize(Archive& archive) { archive(calls); }
};

struct totals : as_member<1, counters<>, 2> {};
struct boxes : as_member<2, mailboxes, 3> {};

struct hub : combined<hub, totals, boxes> {
  struct book {
    using reply = bool;
    int count = 0;
    template <class Archive> void serialize(Archive& archive) { archive(count); }
  };
  using commands = understudy::commands<book>;

  static std::optional<std::string> check(const book& what) {
    return what.count < 0 ? std::optional<std::string>{"a negative count"} : std::nullopt;
  }

  static bool apply(const book& what, transaction& all) {
    all.apply<totals>(counters<>::add{"sum", what.count});
    if (what.count > 9)
      refuse("too many");
    return true;
  }
};

} // namespace blocking_test

UNDERSTUDY_MESSAGES_OF(blocking_test_messages, blocking_test::hub, blocking_test::hook)

namespace blocking_test {

using self_ptr = caf::event_based_actor*;
using handler = std::function<caf::result<int>(const named<hook>&)>;

/// Returns the kind whose blocking handler counts a call, and then runs `rest`.
hosted_kind hooks(
    const handler& rest, const kind_options& options = {},
    const std::function<void(self_ptr)>& on_start = [](self_ptr) {}) {
  const auto serve = [=](self_ptr self, const named<hook>& me) {
    on_start(self);
    const auto on_call = blocking([=](call_out) {
      ++me.state().calls;
      return rest(me);
    });
    return me.behavior(
        on_call, [me](peek) { return me.state().calls; },
        blocking([me](notify) { ++me.state().calls; }));
  };
  return kind<hook>(serve, options);
}

/// A service that hangs until the test opens it.
class receiver {
public:
  /// Returns false if `stop` has ended the wait.
  bool call(const std::stop_token& stop = {}) {
    std::unique_lock lock{mutex_};
    ++entered;
    return changed_.wait(lock, stop, [this] { return is_open_; });
  }

  void open() {
    const std::lock_guard lock{mutex_};
    is_open_ = true;
    changed_.notify_all();
  }

  std::atomic<int> entered = 0;

private:
  std::mutex mutex_;
  std::condition_variable_any changed_;
  bool is_open_ = false;
};

struct outside {
  receiver far;
  std::atomic<int> events = 0;
};

struct hosting : outside, small_cluster<hub> {
  ~hosting() { far.open(); }

  named_host host(const hosted_kind& what, host_options options = {}) {
    options.lease = 10min;
    options.log = {};
    return spawn_host(system, first.member<boxes>(), {what}, options).value();
  }

  const handler hangs = [&to = far](const named<hook>& me) {
    to.call();
    return me.state().calls;
  };
  named_client names{system, first.member<boxes>()};
};

const metric& metric_of(const std::vector<metric>& all, std::string_view name) {
  return *std::ranges::find(all, name, [](const metric& one) { return without_labels(one.name); });
}

TEST_CASE_FIXTURE(hosting, "blocking handlers fill their pool, and other handlers pass them") {
  const auto part = host(hooks(hangs, {.threads_max = 40}));
  std::vector<std::future<expected<int>>> open;
  open.reserve(50);
  for (int i = 0; i < 50; ++i)
    open.push_back(names.request<hook>(std::to_string(i), call_out{}));
  REQUIRE(eventually([&] { return far.entered == 40; }));
  CHECK(got(names.request<hook>("other", peek{})) == 0);
  CHECK(far.entered == 40);
  far.open();
  for (auto& one : open)
    CHECK(got(std::move(one)) == 1);
  CHECK(got(names.request<hook>("0", notify{})));
  CHECK(got(names.state<hook>("0")).value().calls == 2);
  CHECK(eventually([&] {
    const auto all = part.metrics();
    const auto& handled = metric_of(all, "understudy_named_attempts_total").samples.at(0);
    const auto& times = metric_of(all, "understudy_named_handler_seconds").samples.at(0);
    return std::get<double>(handled.value) == 52
           && std::get<latency_histogram>(times.value).count() == 52;
  }));
}

TEST_CASE_FIXTURE(hosting, "the metrics and the status show the share of a host") {
  const auto shows = [](const named_host& of, double slots) {
    const auto all = of.metrics();
    return std::get<double>(metric_of(all, "understudy_named_slots").samples.at(0).value) == slots;
  };
  const auto one = host(hooks(hangs, {}));
  const auto other = host(hooks(hangs, {}));
  CHECK(eventually(
      [&] { return shows(one, 128) && shows(other, 128) && first.status().named_slots == 256; }));
  other.stop().wait();
  CHECK(eventually([&] { return shows(one, 256) && shows(other, 0); }));
  one.stop().wait();
  CHECK(eventually([&] { return first.status().named_slots == 0; }));
}

TEST_CASE_FIXTURE(hosting, "no other code of an actor runs beside its blocking handler") {
  const auto found = std::make_shared<std::promise<executor>>();
  const auto part = host(hooks(hangs, {}, [found, this](self_ptr self) {
    if (far.entered == 0)
      found->set_value(run_in(self));
  }));
  auto open = names.request<hook>("a", call_out{});
  const auto in_actor = got(found->get_future());
  REQUIRE(eventually([&] { return far.entered == 1; }));
  in_actor([this] { ++events; });
  CHECK(got(names.request<hook>("b", peek{})) == 0);
  CHECK(events == 0);
  far.open();
  CHECK(got(std::move(open)) == 1);
  CHECK(eventually([&] { return events == 1; }));
}

TEST_CASE_FIXTURE(hosting, "an overdue blocking handler is told to stop, and keeps its thread") {
  const auto outstays = [this](const named<hook>& me) {
    if (me.tries() == 1 && !far.call(me.stop_token())) {
      me.state().calls = 100;
      events += me.is_held() ? 0 : 1;
      far.call();
    }
    return me.state().calls;
  };
  const auto part
      = host(hooks(outstays, {.pauses = {}, .threads_max = 1}), {.handle_limit = 500ms});
  auto open = names.request<hook>("a", call_out{});
  REQUIRE(eventually([&] { return far.entered == 2; }));
  CHECK(events == 1);
  CHECK(got(names.request<hook>("b", peek{})) == 0);
  CHECK(got(names.state<hook>("a")).value().calls == 0);
  far.open();
  CHECK(got(std::move(open)) == 1);
}

TEST_CASE_FIXTURE(hosting,
                  "a host whose calls hang gives up its names, until no other host is left") {
  const auto stuck = host(hooks(hangs, {.attempts = 9, .pauses = {}, .threads_max = 1}),
                          {.handle_limit = 200ms});
  std::vector<std::future<expected<int>>> open;
  open.reserve(20);
  for (int i = 0; i < 20; ++i)
    open.push_back(names.request<hook>(std::to_string(i), call_out{}));
  REQUIRE(eventually([&] { return far.entered == 1; }));
  const auto sound = host(hooks([](const named<hook>& me) { return me.state().calls; }));
  for (auto& one : open)
    CHECK(got(std::move(one)) == 1);
  sound.stop().wait();
  CHECK(got(names.request<hook>("other", peek{})) == 0);
  CHECK(far.entered == 1);
}

TEST_CASE_FIXTURE(hosting, "a service can wait for a blocking handler that outlasts its host") {
  const auto& guests = *first.body().guests;
  const auto part = host(hooks(hangs), {.stop_limit = 1ms});
  REQUIRE(got(names.send<hook>("a", call_out{})));
  REQUIRE(eventually([&] { return far.entered == 1; }));
  part.stop().wait();
  CHECK_FALSE(guests.await_departure(50ms));
  far.open();
  CHECK(guests.await_departure(patience));
}

TEST_CASE("the histograms of a kind have buckets for long waits and long handlers") {
  structures::detail::kind_counts counts;
  counts.add({}, {.waited = 50min, .handled = 25s});
  CHECK(counts.read().waits.buckets.back() == 0);
  CHECK(counts.read().handling.buckets.back() == 0);
}

TEST_CASE_FIXTURE(hosting, "a host follows the stop_limit and the debug log of its service") {
  auto& guests = *first.body().guests;
  const auto line = std::make_shared<std::promise<std::map<std::string, std::string>>>();
  guests.set_service({1ms, [line](std::string_view, auto fields) {
                        std::map<std::string, std::string> all;
                        for (const auto& [name, value] : fields)
                          all.emplace(name, value);
                        line->set_value(all);
                      }});
  const auto stops = hooks(
      [this](const named<hook>& me) { return events += far.call(me.stop_token()) ? 0 : 1; });
  const auto part = host(stops, {.handle_limit = 10min});
  REQUIRE(got(names.send<hook>("a", call_out{})));
  REQUIRE(eventually([&] { return far.entered == 1; }));
  part.stop().wait();
  CHECK(eventually([&] { return events == 1; }));
  auto fields = got(line->get_future());
  CHECK(fields["name"] == "hook/a");
  CHECK(fields["type"] == "blocking_test::call_out");
  CHECK(fields["outcome"] == "discarded");

  guests.set_service({1ms});
  const auto own_limit = host(stops, {.stop_limit = 5s});
  CHECK(guests.stoppers().at(0).needs == 1ms + 1s);
  CHECK(guests.stoppers().at(1).needs == 5s + 1s);
}

TEST_CASE_FIXTURE(hosting, "a pool ends an idle thread") {
  const auto used = std::make_shared<std::atomic<std::size_t>>();
  const auto pool = std::make_shared<structures::detail::blocking_pool>(
      system, structures::detail::blocking_pool::terms{1, 10ms}, used);
  const auto held = std::make_shared<int>();
  auto place = pool->reserve();
  CHECK_FALSE(pool->reserve());
  place->run([place, held] { thread_local const auto of_thread = held; });
  place = nullptr;
  CHECK(eventually([&] { return *used == 0 && held.use_count() == 1; }));
}

TEST_CASE("a blocking handler on the bench replies, refuses, defers and fails as any other") {
  testing::actor_bench bench{{.runs_twice = true}};
  const auto ending = [&](const handler& how) {
    REQUIRE(bench.host({hooks(how)}));
    const auto result = bench.request<hook>("a", call_out{});
    return result ? std::to_string(*result) : result.error().detail;
  };
  CHECK(ending([](const auto&) -> int { refuse("closed"); }) == "closed");
  CHECK(ending([](const auto&) -> int {
          throw std::runtime_error{"broken"};
        }).ends_with("its last attempt has failed: broken (std::runtime_error)"));
  CHECK(ending([](const auto& me) -> caf::result<int> {
          if (me.tries() < 3)
            return me.retry_later(1s);
          return me.state().calls;
        })
        == "1");
}

TEST_CASE("a submitted command commits with the state, or fails the attempt") {
  testing::actor_bench<hub> bench{{.runs_twice = true}};
  const auto ending = [&](const std::function<void(const named<hook>&)>& submit) {
    REQUIRE(bench.host({hooks([submit](const auto& me) { return submit(me), 0; })}));
    const auto result = bench.request<hook>("a", call_out{});
    return result ? "" : result.error().detail;
  };
  const counters<>::add one{"sum", 1};
  CHECK(ending([](const named<hook>& me) { me.submit<hub>(hub::book{5}); }) == "");
  CHECK(ending([&](const named<hook>& me) { me.submit<totals>(one); }) == "");
  CHECK(ending([&](const named<hook>& me) { me.submit(to_member<totals>(one)); }) == "");
  CHECK(ending([](const named<hook>& me) {
          me.submit<hub>(hub::book{10});
        }).ends_with("its command was refused: too many"));
  CHECK(ending([](const named<hook>& me) {
          me.submit<hub>(hub::book{-1});
        }).ends_with("its command was refused: a negative count"));
  CHECK(ending([&](const named<hook>& me) {
          for (int i = 0; i <= 100; ++i)
            me.submit<totals>(one);
        }).ends_with("a handler submits at most 100 commands"));
  CHECK(ending([&](const named<hook>& me) { me.submit<totals>(one), refuse("no"); }) == "no");
  CHECK(bench.query(to_member<totals>(counters<>::get{"sum"})) == 7);
  CHECK(bench.state<hook>("a").value().calls == 3);
}

TEST_CASE_FIXTURE(hosting, "a command for a member that does not exist leaves the host serving") {
  struct stranger : as_member<9, counters<>, 2> {};
  const auto part = host(hooks(
      [](const named<hook>& me) {
        const counters<>::add one{"sum", 1};
        me.name() == "bad" ? me.submit<stranger>(one) : me.submit<totals>(one);
        return static_cast<int>(me.token().value);
      },
      {.attempts = 1}));
  auto bad = names.request<hook>("bad", call_out{});
  const auto token = got(names.request<hook>("a", call_out{})).value();
  CHECK(got(std::move(bad)).error().detail.ends_with("no member with the number 9"));
  CHECK(got(names.request<hook>("a", call_out{})) == token);
  CHECK(got(first.member<totals>().query(counters<>::get{"sum"})) == 2);
}

} // namespace blocking_test
