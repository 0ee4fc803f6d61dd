// SPDX-License-Identifier: BSL-1.0
//
// Calls with times that do not fit into an `interval`.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <string_view>

namespace long_times_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

constexpr auto forever = std::chrono::hours::max();

struct alarm {
  static constexpr std::string_view kind_name = "alarm";
  struct wind {};
  struct ring {};
  using messages = commands<wind, ring>;

  void handle(wind, const named<alarm>& me) const {
    me.set_timer("never", ring{}, forever);
    me.set_timer("year 9999", ring{}, std::chrono::years{7'972});
    me.send(me.name(), ring{}, forever);
  }
  void handle(ring) { ++rings; }

  int rings = 0;
};

struct doors : as_member<1, locks<>, 2> {};
struct jobs : as_member<2, queue<>, 3> {};
struct site : combined<site, doors, jobs> {};

} // namespace long_times_test

UNDERSTUDY_MESSAGES_OF(long_times_messages, understudy::structures::mailboxes,
                       long_times_test::site, long_times_test::alarm)

namespace long_times_test {

static_assert(interval{any_interval{forever}} == std::chrono::years{100});
static_assert(interval{any_interval{std::chrono::hours::min()}} == -std::chrono::years{100});
static_assert(interval{any_interval{interval::max()}} == std::chrono::years{100});
static_assert(interval{any_interval{std::chrono::days{36'000} + 1ns}}
              == std::chrono::days{36'000} + 1ns);

TEST_CASE("a delay beyond all limits lasts as long as a delay can") {
  understudy::testing::actor_bench<> bench;
  REQUIRE(bench.host({kind<alarm>()}));
  REQUIRE(bench.request<alarm>("a", alarm::wind{}));
  REQUIRE(bench.send<alarm>("a", alarm::ring{}, forever));
  CHECK(letter_to<alarm>("a", alarm::ring{}, forever).delay == interval::max()); // is refused
  REQUIRE(bench.advance(duration_max - 1h));
  CHECK(bench.state<alarm>("a").value().rings == 0);
  REQUIRE(bench.advance(2h));
  CHECK(bench.state<alarm>("a").value().rings == 4);
}

TEST_CASE_FIXTURE(small_cluster<site>, "the calls of a node take a time beyond all limits") {
  const auto mails = first.member<jobs>();
  const auto [pushed, receipt]
      = got(mails.submit_with_receipt(queue<>::push{"mails", "hi"}, forever)).value();
  auto changes = first.watch(receipt.index.next()).next(forever);
  const auto job = got(queue_client{system, mails}.take({.keys = {"mails"}})).value();
  CHECK_FALSE(got(std::move(changes)).value().empty());
  CHECK(got(job.retry(forever)));
  CHECK(got(mails.query(queue<>::count{"mails"}, {}, forever)).value().delayed == 1);
  CHECK(got(first.backup(forever)));
  CHECK(got(add_node({.name = "b"}).leave(forever)).value().how == leave_outcome::left);
}

TEST_CASE_FIXTURE(small_cluster<site>, "a wait that has overflowed gives a warning") {
  const auto warned = std::make_shared<std::atomic<int>>();
  const auto log
      = [warned](std::string_view line) { *warned += line.find("negative `wait`") != line.npos; };
  const auto own = spawn_node<site>(system, {.found = true, .log = log}).value();
  const lock_client gates{system, own.member<doors>()};
  CHECK(got(gates.acquire({.key = "gate", .wait = -1h}))); // the result of converting `forever`
  CHECK(test_support::eventually([&] { return *warned == 1; }));
}

} // namespace long_times_test
