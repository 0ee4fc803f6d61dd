// SPDX-License-Identifier: BSL-1.0
#include <understudy/parts.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>
#include <support/stores.hpp>

#include <chrono>
#include <concepts>
#include <future>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

UNDERSTUDY_MESSAGES_OF(test_stores, test_support::stores::add, test_support::stores::spoil,
                       test_support::stores::borrow, test_support::stores::label,
                       test_support::stores::count, test_support::stores::transfer,
                       test_support::stores::company::total,
                       understudy::change_batch<test_support::stores::store<2>>)

namespace member_calls_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support::stores;
using test_support::code;
using test_support::patience;
using test_support::value;
using test_support::stores::transfer; // not the leadership transfer of the raft core

namespace {

/// Refuses `add` for the depot.
struct depot_guard {
  expected<void> operator()(const addressed<depot, add>& what, instant) const {
    return fail(errc::rejected, "the depot takes no " + what.request.item);
  }
  expected<void> operator()(const auto&, instant) const { return {}; }
};

struct company_fixture {
  [[nodiscard]] node<company> found(node_parts parts = {}) {
    node_options options{.name = "a", .found = true, .log = [](std::string_view) {}};
    options.parts = std::move(parts);
    auto started = spawn_node<company>(system, options).value();
    REQUIRE(started.wait_until([](const node_status& s) { return s.ready; }, patience));
    return started;
  }

  /// Returns the reply of an actor to a request, or the error.
  template <class Actor, class... Ts> expected<int> request(const Actor& to, Ts... what) {
    expected<int> result;
    const caf::scoped_actor self{system};
    ask(self, to, patience, what...)
        .receive([&](int got) { result = got; },
                 [&](const caf::error& why) { result = std::unexpected{as_failure(why)}; });
    return result;
  }

  config prepared;
  caf::actor_system system{prepared};
};

} // namespace

TEST_CASE_FIXTURE(company_fixture, "the handle of a member has all calls of its state machine") {
  const auto server = found();
  const auto client = spawn_client<company>(system, {server}).value();
  const caller<store<2>> at_shop = server.member<shop>();
  const caller<store<2>> at_depot = client.member<depot>();
  CHECK(value(at_shop.submit(add{"nut", 1})) == 1);
  CHECK(at_depot.submit_with_receipt(add{"nut", 10}).get().value().value == 10);
  const std::vector several{add{"nut", 10}, add{"", 1}};
  const auto results = at_depot.submit_all(several).get();
  CHECK(results.at(0) == 20);
  CHECK(results.at(1).error().detail == "an item needs a name");
  CHECK(value(at_shop.query(count{"nut"})) == 1);
  CHECK(at_depot.query_with_receipt(count{"nut"}).get().value().value == 20);

  std::promise<expected<int>> one;
  at_shop.async({}).submit(add{"nut", 1}, [&](expected<int> got) { one.set_value(got); });
  CHECK(value(one.get_future()) == 2);
  std::promise<expected<int>> first;
  at_shop.async({}).submit_all(several).then([&](const auto& got) { first.set_value(got.at(0)); });
  CHECK(value(first.get_future()) == 12);

  CHECK(value(client.submit(to_member<shop>(add{"nut", 1}))) == 13);
  CHECK(value(client.query(company::total{"nut"})) == 33);
  CHECK(at_shop.submit(label{}).get().error().code == errc::version_not_in_use);
  CHECK(client.member<shop>().submit(label{}).get().error().code == errc::version_not_in_use);
}

TEST_CASE_FIXTURE(company_fixture, "two members of one type have their own typed actors") {
  const auto server = found();
  const auto client = spawn_client<company>(system, {server}).value();
  const machine_actor<store<2>> at_shop = server.member<shop>().actor();
  const machine_actor<store<2>> at_depot = client.member<depot>().actor();
  CHECK(request(at_shop, add{"nut", 1}) == 1);
  CHECK(request(at_depot, add{"nut", 5}) == 5);
  CHECK(request(at_shop, add{"", 1}).error().detail == "an item needs a name");
  CHECK(request(server.actor(), transfer{"nut", 2}) == 3);
  CHECK(request(at_depot, count{"nut"}) == 3);
  CHECK(request(at_shop, count{"nut"}, read_options{.consistency = consistency::local}) == 3);

  server.stop().wait();
  CHECK_FALSE(request(at_shop, count{"nut"}));
}

TEST_CASE_FIXTURE(company_fixture, "the watcher of a member receives only that member's changes") {
  const auto server = found();
  auto at_shop = server.member<shop>().watch({});
  auto at_all = server.watch({});
  auto first = at_shop.next(patience);
  value(server.member<depot>().submit(add{"nut", 5}));
  CHECK(at_all.next(patience).get().value().at(0).of<depot>().size() == 1);
  const auto moved = server.submit_with_receipt(transfer{"nut", 2}).get().value();

  const auto steps = first.get().value();
  REQUIRE(steps.size() == 2);
  CHECK(steps[0].as<add>()->reply == 1);
  CHECK(steps[1].as<add>()->reply == 2);
  CHECK(steps[1].index == moved.receipt.index);
  CHECK(at_all.next(patience).get().value().at(0).as<transfer>()->reply == 2);

  REQUIRE(server.member<depot>().submit(spoil{"nut", 0ms}).get());
  REQUIRE(server.member<shop>().submit(spoil{"fig", 0ms}).get());
  auto rest = at_shop.next(patience).get().value();
  if (rest.size() == 1)
    rest = at_shop.next(patience).get().value();
  CHECK(std::get<expired<store<2>>>(rest.back().what).results == std::vector<std::string>{"fig"});
}

TEST_CASE_FIXTURE(company_fixture, "an actor subscribes to the changes of one member") {
  const auto server = found();
  value(server.member<shop>().submit(add{"bolt", 1}));
  value(server.member<depot>().submit(add{"nut", 5}));
  const caf::scoped_actor self{system};
  const auto sender = server.member<depot>().subscribe_to_changes({}, caf::actor{self});
  self->receive([](const change_batch<store<2>>& batch) {
    REQUIRE(batch.changes.size() == 1);
    CHECK(batch.changes[0].as<add>()->command.item == "nut");
  });
  kill(sender);
}

TEST_CASE_FIXTURE(company_fixture, "a gate tells the members apart by their tags") {
  const auto server = found({in_front_of<forwarder>("gate", call_gate<company, depot_guard>{})});
  CHECK(value(server.member<shop>().submit(add{"nut", 1})) == 1);
  CHECK(server.member<depot>().submit(add{"nut", 1}).get().error().detail
        == "the depot takes no nut");
  CHECK(value(server.member<depot>().query(count{"nut"})) == 0);
  CHECK(value(server.submit(transfer{"nut", 0})) == 1);
  CHECK(code(server.submit(transfer{"nut", 1})) == errc::rejected);
}

} // namespace member_calls_test
