// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace silent_host_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct lamp {
  static constexpr std::string_view kind_name = "lamp";
  struct count {
    using reply = int;
  };
  struct check {
    using reply = bool;
  };
  struct blink {};
  using messages = commands<count, check, blink>;

  int handle(count) { return ++counted; }
  static bool handle(check, const named<lamp>& me) { return me.is_held(); }
  void handle(blink, const named<lamp>& me) {
    if (++blinks == 1)
      me.set_periodic_timer("blink", blink{}, 10ms);
    else if (blinks == 4)
      me.cancel_timer("blink");
  }

  int counted = 0;
  int blinks = 0;
};

struct lamps : as_member<1, mailboxes, 5> {};
struct house : combined<house, lamps> {};

} // namespace silent_host_test

UNDERSTUDY_MESSAGES_OF(silent_host_test_messages, silent_host_test::house, silent_host_test::lamp)

namespace silent_host_test {

using test_support::eventually;

struct lighting : small_cluster<house> {
  /// Returns once the host follows the rules for silences. No test waits for its lease.
  named_host host(const node<house>& on) {
    ++hosts;
    auto added = spawn_host(system, on.member<lamps>(), {kind<lamp>()}, {.lease = 10min, .log = {}})
                     .value();
    REQUIRE(got(boxes.submit(mailboxes::pause_names{"none"})));
    REQUIRE(eventually([&] {
      return usage().hosts == hosts
             && got(boxes.query(mailboxes::list_pauses{})).value().unaware.empty();
    }));
    return added;
  }

  mail::usage usage() {
    return got(boxes.query(mailboxes::get_usage{})).value_or(mail::usage{.hosts = UINT64_MAX});
  }

  std::uint64_t hosts = 0;
  caller<mailboxes> boxes = first.member<lamps>();
  named_client names{system, boxes};
};

TEST_CASE_FIXTURE(lighting, "the names of a silent node move long before the end of its lease") {
  auto others = add_voters();
  SUBCASE("it follows a leader without a host") {}
  SUBCASE("it leads") {
    REQUIRE(got(first.transfer_leadership(others[0].id())));
  }
  SUBCASE("it listens") {
    node_options options{.name = "d"};
    options.listener = true;
    others[0] = add_node(options);
  }
  const auto silent = host(others[0]);
  std::string name;
  const auto staying = host(others[1]);
  for (int i = 0; silent.actors() == 0; ++i)
    REQUIRE(got(names.request<lamp>(name = std::to_string(i), lamp::count{})));
  testing::freeze(others[0]);
  REQUIRE(eventually([&] { return usage().hosts == 1; }));
  CHECK(got(names.request<lamp>(name, lamp::count{})) == 2);

  auto checked = names.request<lamp>(name, lamp::check{});
  REQUIRE(eventually([&] {
    return got(boxes.query(mailboxes::describe_name{"lamp", name})).value().retries > 0;
  }));
  testing::crash(others[0]); // which proves nothing, unlike a restart of that node
  const auto next_start = got(boxes.submit(mail::join{{1}, 10min})).value();
  REQUIRE(got(boxes.submit(mail::introduce{next_start, {others[0].id(), 1}})));
  REQUIRE(got(boxes.submit(mail::leave{{1}})));
  CHECK(got(std::move(checked)) == true);
}

TEST_CASE_FIXTURE(lighting, "a leader without a host ends the host of a node that has crashed") {
  node_options options{.name = "b"};
  options.listener = true;
  const auto listener = add_node(options);
  const auto lost = host(listener);
  testing::crash(listener);
  CHECK(eventually([&] { return usage().hosts == 0; }));
}

TEST_CASE_FIXTURE(lighting, "a periodic timer ticks until its handler cancels it") {
  const auto part = host(first);
  REQUIRE(got(names.send<lamp>("a", lamp::blink{})));
  REQUIRE(eventually([&] { return got(names.state<lamp>("a")).value().blinks == 4; }));
  CHECK(usage().waiting + usage().delayed == 0);
}

} // namespace silent_host_test
