// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/component_actor.hpp>

#include <doctest/doctest.h>

#include <support/listed_message.hpp>
#include <support/nodes.hpp>

#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>

namespace component_actor_test {

using namespace understudy;
using namespace test_support;

template <class... Ts> constexpr bool are_declared(type_list<Ts...>) {
  return (test_support::is_listed_message<Ts> && ...);
}
static_assert(are_declared(notice_types{}) && are_declared(peer_message_types{}),
              "add the new notice to api/component_messages.hpp");

struct actor_fixture : node_fixture {
  /// Returns the source of an actor with `handlers`. The test receives its handle and its link.
  template <class Lists, class... Handlers> auto actor_with(Handlers... handlers) {
    return as_actor<Lists>([=, this](part_link own) {
      auto actor = system.spawn(
          [=]() -> typename component_actor<Lists>::behavior_type { return {handlers...}; });
      start.set_value({forget_type(actor), own});
      return actor;
    });
  }

  [[nodiscard]] part_link link() const { return started.get().second; }

  /// Returns the reason with which the node stops by itself.
  [[nodiscard]] static std::string end_of(const inventory_node& at) {
    REQUIRE(is_over(at.body().over));
    return at.status().trouble.detail;
  }

  std::promise<std::pair<any_actor, part_link>> start;
  std::shared_future<std::pair<any_actor, part_link>> started = start.get_future();
};

struct both_ways : takes_notices<local_call> {
  using outbound_messages = type_list<local_answer, requests>;
};

TEST_CASE_FIXTURE(actor_fixture, "an actor in front holds a call, and receives outbound messages") {
  std::promise<local_call> held;
  member_id sent_to;
  int replies = 0;
  const auto own = actor_with<both_ways>(
      [&](local_call& what) { held.set_value(what); },
      [&](outbound, local_answer& what) { ++replies, link().tell(what); },
      [&](outbound, member_id to, requests& what) { link().send(sent_to = to, what); });
  const auto a = found();
  const auto b = add({.seeds = {a}, .parts = {in_front_of<forwarder>("holder", own)}});
  auto result = b.submit(inventory::restock{"apple", 3});
  link().pass_on(held.get_future().get());
  CHECK(value(std::move(result)) == 3);
  REQUIRE(is_over(b.stop()));
  CHECK(sent_to == a.id());
  CHECK(replies == 1);
}

TEST_CASE_FIXTURE(actor_fixture, "an added actor sends an admin request, and ends with its node") {
  std::promise<order_done> replied;
  const auto own
      = actor_with<takes_notices<order_done>>([&](order_done& what) { replied.set_value(what); });
  const auto a = add({.found = true, .log = {}, .parts = {added("admin", own)}});
  wait(a, [](const node_status& s) { return s.ready; });
  link().tell(local_order{{9}, set_rules{{.max_voters = 7}}});
  const auto done = replied.get_future().get();
  CHECK(done.id == ticket{9});
  CHECK(done.result);
  REQUIRE(is_over(a.stop()));
  CHECK(started.get().first->get()->getf(caf::abstract_actor::is_terminated_flag));
  CHECK(a.status().trouble.code == errc::none);
}

TEST_CASE_FIXTURE(actor_fixture, "an idle actor that ends stops its node") {
  const auto own = actor_with<takes_notices<store_failed>>([](store_failed&) {});
  const auto a = add({.found = true, .log = {}, .parts = {added("alarm", own)}});
  wait(a, [](const node_status& s) { return s.ready; });
  kill(started.get().first);
  CHECK(end_of(a).starts_with("the part \"alarm\" failed: its actor has ended"));
}

TEST_CASE_FIXTURE(actor_fixture, "an actor that throws stops its node") {
  const auto own
      = actor_with<takes_notices<core_view>>([](core_view&) { throw std::runtime_error{"oops"}; });
  const auto a = add({.found = true, .log = {}, .parts = {added("audit", own)}});
  CHECK(end_of(a).starts_with("the part \"audit\" failed: its actor"));
}

TEST_CASE("a part fails without an actor, and in the simulator") {
  const auto own = in_place_of<puller>(
      "p", as_actor<puller>([](part_link) { return component_actor<puller>{}; }));
  CHECK_THROWS_WITH(own.make({.nudge = [] {}}), "its function returned no actor");
  CHECK_THROWS_WITH(own.make({}), "the simulator cannot run an actor: use a pure component");
}

TEST_CASE("the interface of a built-in component has each message that the component takes") {
  using caf::detail::tl_contains;
  CHECK(tl_contains<component_actor<puller>::signatures, handles<void, keep_fresh>>::value);
  CHECK(tl_contains<component_actor<monitor>::signatures, handles<void, stop_announced>>::value);
  CHECK(tl_contains<component_actor<forwarder>::signatures,
                    handles<void, member_id, relayed_requests>>::value);
}

} // namespace component_actor_test
