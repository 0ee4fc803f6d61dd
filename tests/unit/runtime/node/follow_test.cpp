// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/combined.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <utility>

namespace follow_test {

using namespace coordination_support;
using test_support::eventually;

struct tally {
  struct add {
    using reply = int;
    std::string ballast = {};
  };
  struct read {
    using reply = int;
    bool is_valid = true;
  };
  using commands = understudy::commands<add>;
  using queries = understudy::queries<read>;

  int apply(const add&) { return ++count; }
  [[nodiscard]] int query(const read& what) const {
    if (!what.is_valid)
      refuse("this query is invalid");
    return count;
  }

  int count = 0;
};

struct left : as_member<1, tally> {};
struct right : as_member<2, tally> {};
struct scales : combined<scales, left, right> {};

} // namespace follow_test

UNDERSTUDY_MESSAGES_OF(follow_test_messages, follow_test::scales)

namespace follow_test {
namespace {

using batch = change_batch<tally>;

/// A subscriber's copy of the count. It counts each change, so a gap or a repetition shows.
struct copy {
  void take(int state) {
    count = state;
    ++states;
  }
  void take(const batch& got) {
    count += static_cast<int>(got.changes.size());
    ended = got.ended.code;
  }

  std::atomic<int> count = -1;
  std::atomic<int> states = 0;
  std::atomic<errc> ended = errc::none;
};

struct fixture : small_cluster<scales> {
  void add(int count, std::size_t bytes = 0) {
    for (int i = 0; i < count; ++i)
      REQUIRE(got(first.member<left>().submit(tally::add{std::string(bytes, 'x')})));
  }

  void follow_at(const caller<scales>& at, const executor& on, tally::read what = {}) {
    at.member<left>().follow(
        on, what, [to = seen](int state) { to->take(state); },
        [to = seen](const batch& changes) { to->take(changes); }, stop.get_token());
  }

  std::shared_ptr<copy> seen = std::make_shared<copy>();
  std::stop_source stop;
};

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "a typed actor gets the state, and then each later change of its member") {
  using handle = caf::typed_actor<handles<void, tally::read, int>, handles<void, batch>>;
  const auto follower = system.spawn([to = seen]() -> handle::behavior_type {
    return {[to](const tally::read&, int state) { to->take(state); },
            [to](const batch& changes) { to->take(changes); }};
  });
  add(3);
  add_client().member<left>().follow(tally::read{}, follower);
  REQUIRE(got(first.member<right>().submit(tally::add{})));
  add(20);
  CHECK(eventually([&] { return seen->count == 23; }));
  started.back().stop();
  CHECK(eventually([&] { return seen->ended == errc::stopped; }));
  CHECK(seen->count == 23);
  CHECK(seen->states == 1);
}

TEST_CASE_FIXTURE(fixture, "a slow subscriber gets the state again in place of lost changes") {
  const auto forgetful = add_node({.name = "b", .watch_bytes = 10'000});
  const auto held = std::make_shared<std::promise<std::function<void()>>>();
  auto first_task = held->get_future();
  follow_at(forgetful, [held, calls = std::make_shared<int>()](std::function<void()> task) {
    ++*calls == 1 ? held->set_value(std::move(task)) : task();
  });
  const auto resume = got(std::move(first_task));
  add(200, 10'000);
  REQUIRE(got(forgetful.member<left>().query(tally::read{})) == 200);
  REQUIRE(forgetful.wait_until(
      [&](const node_status& is) { return is.applied >= first.status().commit; }, patience));
  resume();
  CHECK(eventually([&] { return seen->count == 200; }));
  CHECK(seen->states == 2);
  add(1);
  CHECK(eventually([&] { return seen->count == 201; }));
}

TEST_CASE_FIXTURE(fixture, "a stop request ends a subscription with a last batch") {
  follow_at(first, {});
  CHECK(eventually([&] { return seen->count == 0; }));
  stop.request_stop();
  CHECK(eventually([&] { return seen->ended == errc::stopped && seen.use_count() == 1; }));
}

TEST_CASE_FIXTURE(fixture, "a refused query ends a subscription with a last batch") {
  follow_at(first, {}, {.is_valid = false});
  CHECK(eventually([&] { return seen->ended == errc::rejected; }));
  CHECK(seen->states == 0);
}

TEST_CASE_FIXTURE(fixture, "an exception ends a subscription with a last batch") {
  first.member<left>().follow(
      {}, tally::read{}, [](int) { throw std::runtime_error{"oops"}; },
      [to = seen](const batch& changes) { to->take(changes); });
  CHECK(eventually([&] { return seen->ended == errc::rejected; }));
}

TEST_CASE_FIXTURE(fixture, "after an error, the last batch has the position of the failed batch") {
  const auto index
      = got(first.member<left>().submit_with_receipt(tally::add{})).value().receipt.index;
  const auto last = std::make_shared<std::promise<batch>>();
  auto result = last->get_future();
  const auto failing = system.spawn([last]() -> caf::behavior {
    return {[last](const batch& changes) {
      if (changes.changes.empty())
        last->set_value(changes);
      return caf::make_error(caf::sec::runtime_error);
    }};
  });
  first.member<left>().subscribe_to_changes(index, failing);
  CHECK(got(std::move(result)).next == index);
}

} // namespace follow_test
