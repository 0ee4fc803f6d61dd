// SPDX-License-Identifier: BSL-1.0
//
// A table: each way to wait in C++ is a row, and each event that meets a waiter is a column. A new
// way adds a row to `all_ways`, and a new event adds a test that calls `for_each_way`.
// tests/system/service/ways_to_wait has the same columns for HTTP.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>
#include <understudy/coordination/topic_client.hpp>
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/free_port.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace ways_to_wait_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct bell {
  static constexpr std::string_view kind_name = "bell";
  struct ring {};
  struct has_rung {
    using reply = bool;
  };
  using messages = commands<ring>;
  using queries = understudy::queries<has_rung>;
  [[nodiscard]] bool query(has_rung) const { return rung; }

  bool rung = false;
  template <class Archive> void serialize(Archive& archive) { archive(rung); }
};

struct marks : as_member<1, counters<>, 2> {};
struct doors : as_member<2, locks<>, 2> {};
struct jobs : as_member<3, queue<>, 3> {};
struct bells : as_member<4, mailboxes, 5> {};
struct news : as_member<5, topics<>> {};
struct site : combined<site, marks, doors, jobs, bells, news> {};

} // namespace ways_to_wait_test

UNDERSTUDY_MESSAGES_OF(ways_to_wait_test_messages, ways_to_wait_test::site, ways_to_wait_test::bell)

namespace ways_to_wait_test {

/// Takes the code of a wait, which is `none` if the awaited thing has happened.
using ending = std::function<void(errc)>;

template <class T> errc code_of(const expected<T>& result) {
  return result ? errc::none : result.error().code;
}

struct wait_terms {
  caf::actor_system& system;
  caller<site> at;
  interval limit;
  std::stop_token stop;
};

struct way {
  const char* name;
  std::function<void(const wait_terms&, const ending&)> wait;
  /// Lets so many waiters end.
  std::function<void(const wait_terms&, std::uint64_t)> release;
  /// Returns the length of the line. Empty if the cluster does not know the waiters.
  std::function<std::uint64_t(const caller<site>&)> line = {};
  /// A watcher and a waiter in a line keep trying without a leader, and fail at their limit.
  interval cut_off_limit = 1h;
  bool may_still_run = false;          ///< each failure is `outcome_unknown`
  std::uint64_t line_max = UINT64_MAX; ///< further waiters stay in their process
};

void wait_for_mark(const wait_terms& how, const ending& then) {
  how.at.member<marks>().watch({1}).async_next({}, how.limit).then([then](const auto& got) {
    then(got && got->empty() ? errc::not_applied : code_of(got)); // "nothing has changed"
  });
}

void wait_for_door(const wait_terms& how, const ending& then) {
  lock_client{how.system, how.at.member<doors>()}
      .async_acquire({}, {.key = "door", .lease = 10min, .wait = how.limit}, how.stop)
      .then([then](const auto& got) { then(code_of(got)); });
}

void wait_for_job(const wait_terms& how, const ending& then) {
  queue_client{how.system, how.at.member<jobs>()}
      .async_take({}, {.keys = {"mail"}, .wait = how.limit, .lease = 10min}, how.stop)
      .then([then](const auto& got) {
        if (got)
          got->acknowledge();
        then(code_of(got));
      });
}

void wait_for_bell(const wait_terms& how, const ending& then) {
  named_client{how.system, how.at.member<bells>()}
      .async_wait_for_change<bell>({}, "a", bell::has_rung{}, false, how.limit, how.stop)
      .then([then](const auto& got) { then(code_of(got)); });
}

/// The message waits for a host, and its sender for the reply.
void wait_for_reply(const wait_terms& how, const ending& then) {
  named_client{how.system, how.at.member<bells>(), how.limit}
      .async_request<bell>({}, "b", bell::ring{})
      .then([then](const auto& got) { then(code_of(got)); });
}

/// Each linearizable read waits for its index.
void poll_for_mark(const wait_terms& how, const ending& then) {
  how.at.member<marks>().async({}).query(counters<>::get{"mark"}, [how, then](const auto& got) {
    got == 0 && !how.stop.stop_requested() ? poll_for_mark(how, then) : then(code_of(got));
  });
}

void wait_for_event(const wait_terms& how, const ending& then) {
  const auto take = [once = ending{then}](const topic_batch<>& got) mutable {
    const auto code = got.ended.code != errc::none ? got.ended.code : got.interrupted.code;
    if (once && (code != errc::none || !got.events.empty()))
      std::exchange(once, nullptr)(code);
  };
  topic_client{how.at.member<news>()}.subscribe({}, {.topic = "a", .from_oldest = true}, take,
                                                how.stop);
}

void publish_event(const wait_terms& how, std::uint64_t) {
  REQUIRE(got(how.at.member<news>().submit(topics<>::publish{"a"})));
}

void set_mark(const wait_terms& how, std::uint64_t) {
  REQUIRE(got(how.at.member<marks>().submit(counters<>::add{"mark"})));
}

void open_door(const wait_terms& how, std::uint64_t) {
  REQUIRE(got(how.at.member<doors>().submit(locks<>::release{"door", {1}})));
}

void push_jobs(const wait_terms& how, std::uint64_t count) {
  std::vector<std::future<expected<queue<>::push::reply>>> all;
  while (all.size() < count)
    all.push_back(how.at.member<jobs>().submit(queue<>::push{"mail"}, 10min));
  CHECK(std::ranges::all_of(all, [](auto& one) { return got(std::move(one)).has_value(); }));
}

void ring_bell(const wait_terms& how, std::uint64_t count) {
  const auto serve = [](caf::event_based_actor*, const named<bell>& me) {
    return me.behavior([me](bell::ring) { me.state().rung = true; });
  };
  const auto host
      = spawn_host(how.system, how.at.member<bells>(), {kind<bell>(serve)}, {.log = {}});
  REQUIRE(got(named_client{how.system, how.at.member<bells>()}.request<bell>("a", bell::ring{})));
  const named_client names{how.system, how.at.member<bells>()};
  for (std::uint64_t i = 0; i < count; ++i) // each follows the waiters that have left their process
    REQUIRE(got(names.request<bell>("b", bell::ring{})));
  host.value().stop().wait();
}

std::vector<way> all_ways() {
  static constexpr read_options at_leader{.at_leader = true}; // follows the replies to the waiters
  const auto at_door = [](const caller<site>& at) {
    return got(at.member<doors>().query(locks<>::describe{"door"}, at_leader)).value().waiters;
  };
  const auto at_queue = [](const caller<site>& at) {
    return got(at.member<jobs>().query(queue<>::count{"mail"}, at_leader)).value().waiters;
  };
  const auto in_mailboxes = [](const caller<site>& at) {
    return got(at.member<bells>().query(mail::get_usage{}, at_leader)).value().waiting;
  };
  return {{"a watcher", wait_for_mark, set_mark, {}, 5s},
          {"a read", poll_for_mark, set_mark, {}, 10s},
          {"a reply", wait_for_reply, ring_bell, in_mailboxes, 5s, true, 16},
          {"a lock", wait_for_door, open_door, at_door, 5s},
          {"a job", wait_for_job, push_jobs, at_queue, 5s},
          {"a topic", wait_for_event, publish_event},
          {"a named actor", wait_for_bell, ring_bell}};
}

std::future<errc> begin_wait(const way& by, const wait_terms& how) {
  const auto result = std::make_shared<std::promise<errc>>();
  auto future = result->get_future();
  by.wait(how, [result](errc code) { result->set_value(code); });
  return future;
}

/// The waiters call the second of three voters. The first one leads.
struct scene : small_cluster<site> {
  explicit scene(way chosen) : by{std::move(chosen)} {
    REQUIRE(got(first.member<doors>().submit(locks<>::acquire{"door", {1}, 1h})));
  }

  /// Returns once the waiters have begun.
  std::vector<std::future<errc>> wait(std::uint64_t count, interval limit = 1h,
                                      const std::stop_token& stop = {}) {
    const auto before = by.line ? by.line(own()) : 0;
    std::vector<std::future<errc>> all;
    while (all.size() < count)
      all.push_back(begin_wait(by, {system, own(), limit, stop}));
    REQUIRE(got(names.query<bell>("a", bell::has_rung{}))); // follows the reads of the waiters
    REQUIRE(test_support::eventually([&] {
      return !by.line || by.line(own()) == before + std::min(count, by.line_max)
             || all[0].wait_for(0s) == std::future_status::ready;
    }));
    return all;
  }

  void release(std::uint64_t count) { by.release({system, others[1], {}, {}}, count); }
  [[nodiscard]] const node<site>& own() const { return others[0]; }

  const way by;
  std::vector<node<site>> others = add_voters();
  named_client names{system, own().member<bells>()};
};

void for_each_way(const std::function<void(scene&)>& test) {
  for (const auto& one : all_ways()) {
    const std::string row = one.name;
    CAPTURE(row);
    scene in{one};
    test(in);
  }
}

TEST_CASE("each way to wait fails at a node that has lost the other voters") {
  for_each_way([](scene& in) {
    auto open = in.wait(1, in.by.cut_off_limit);
    in.first.stop();
    in.others[1].stop();
    const auto code = got(std::move(open[0]));
    if (in.by.may_still_run)
      CHECK(code == errc::outcome_unknown);
    else
      CHECK((code == errc::no_leader || (code == errc::timed_out && in.by.cut_off_limit < 1h)));
  });
}

TEST_CASE("each way to wait outlasts a change of the leader") {
  for_each_way([](scene& in) {
    auto open = in.wait(1);
    REQUIRE(got(in.first.leave()));
    in.release(1);
    CHECK(got(std::move(open[0])) == errc::none);
  });
}

TEST_CASE("each way to wait ends with its node") {
  for_each_way([](scene& in) {
    auto open = in.wait(1);
    REQUIRE(got(in.own().leave()));
    CHECK(got(std::move(open[0])) == (in.by.may_still_run ? errc::outcome_unknown : errc::stopped));
  });
}

TEST_CASE("in each way to wait, a caller that has gone takes nothing from the next one") {
  for_each_way([](scene& in) {
    std::stop_source gone;
    static_cast<void>(in.wait(1, 1h, gone.get_token()));
    auto next = in.wait(1);
    gone.request_stop();
    CHECK(test_support::eventually(
        [&] { return !in.by.line || in.by.may_still_run || in.by.line(in.own()) == 1; }));
    in.release(1);
    CHECK(got(std::move(next[0])) == errc::none);
  });
}

TEST_CASE("each way to wait begins at a newcomer that is still loading") {
  for_each_way([](scene& in) {
    const auto late = spawn_node<site>(in.system, {.name = "d", .seeds = {in.first}}).value();
    in.started.push_back(late);
    auto open = begin_wait(in.by, {in.system, late, 1h, {}});
    REQUIRE(test_support::eventually([&] { return !in.by.line || in.by.line(in.own()) == 1; }));
    in.release(1);
    CHECK(got(std::move(open)) == errc::none);
  });
}

/// A client, and the only node at its address.
struct one_address {
  ~one_address() {
    client.stop();
    only.stop();
  }

  node<site> found(std::size_t entries) {
    auto made = spawn_node<site>(
                    system, {.name = "a", .found = true, .network = over_tcp({.listen = address})})
                    .value();
    REQUIRE(got(made.member<doors>().submit(locks<>::acquire{"door", {1}, 1h})));
    got(made.member<marks>().submit_all(std::vector(entries, counters<>::add{"other"})));
    return made;
  }

  networked_config prepared;
  caf::actor_system system{prepared};
  std::string address = "127.0.0.1:" + std::to_string(test_support::free_port());
  node<site> only = found(500);
  cluster_client<site> client = connect_client<site>(system, {.seeds = {address}}).value();
};

// The rows run together, because each takes a second to notice the cluster.
TEST_CASE_FIXTURE(one_address, "each way to wait works in a new cluster at the same address") {
  const named_client names{system, client.member<bells>()}; // keeps its position in the old log
  const auto seen = std::make_shared<std::atomic<errc>>(errc::busy);
  topic_client{client.member<news>()}.subscribe({}, {"old"}, [seen](const topic_batch<>& batch) {
    if (batch.interrupted.code == errc::none)
      *seen = batch.ended.code;
  });
  auto old_wait = begin_wait({"", wait_for_bell, {}}, {system, client, 1h, {}});
  ring_bell({system, client, {}, {}}, 1);
  REQUIRE(got(std::move(old_wait)) == errc::none);
  REQUIRE(test_support::eventually([&] { return *seen == errc::none; }));

  only.stop();
  only.ended().wait();
  only = found(1);
  REQUIRE(test_support::eventually(
      [&] { return got(client.member<marks>().submit(counters<>::add{"other"})).has_value(); }));
  CHECK(test_support::eventually([&] { return *seen == errc::history_lost; }));
  const auto ways = all_ways();
  std::vector<std::future<errc>> open;
  for (const auto& one : ways) {
    open.push_back(begin_wait(one, {system, client, 1h, {}}));
    REQUIRE(test_support::eventually([&] { return !one.line || one.line(only) == 1; }));
  }
  for (std::size_t i = 0; i < ways.size(); ++i) {
    ways[i].release({system, only, {}, {}}, 1);
    CHECK_MESSAGE(got(std::move(open[i])) == errc::none, std::string{ways[i].name});
  }
}

TEST_CASE("each way to wait serves 1,000 waiters") {
  for_each_way([](scene& in) {
    auto all = in.wait(1'000);
    in.release(1'000);
    CHECK(std::ranges::count_if(all, [](auto& one) { return got(std::move(one)) == errc::none; })
          == 1'000);
  });
}

} // namespace ways_to_wait_test
