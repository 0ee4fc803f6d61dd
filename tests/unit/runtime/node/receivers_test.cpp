// SPDX-License-Identifier: BSL-1.0
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>

UNDERSTUDY_MESSAGES_OF(receivers_test, understudy::change_batch<test_support::inventory>)

namespace receivers_test {

using namespace understudy;
using namespace test_support;

namespace {

using batch = change_batch<inventory>;

const inventory::restock one_apple{"apple", 1};

template <class Message> Message next_message(caf::scoped_actor& self) {
  Message got;
  self->receive([&](const Message& one) { got = one; },
                caf::after(patience) >> [] { FAIL("no message arrives"); });
  return got;
}

/// Returns a typed actor that passes its messages on to `to`.
template <class Message> auto typed_relay(caf::actor_system& system, const caf::actor& to) {
  using handle = caf::typed_actor<handles<void, Message>>;
  return system.spawn([to]() -> typename handle::behavior_type {
    return {[to](const Message& one) { post_from_outside(forget_type(to), one); }};
  });
}

} // namespace

TEST_CASE_FIXTURE(node_fixture, "a typed actor receives the current state, and then the events") {
  grow_to(1, 1);
  caf::scoped_actor self{system};
  nodes[0].subscribe_with_state(typed_relay<node_event>(system, self));
  auto event = next_message<node_event>(self);
  CHECK(event.what == node_event::kind::current_state);
  CHECK(event.node_name == "a");
  join("b");
  while (event.members.size() < 2)
    event = next_message<node_event>(self);

  caf::scoped_actor late{system};
  post(origin{forget_type(late)}, forget_type(nodes[0].actor()), subscribe{.with_state = true});
  event = next_message<node_event>(late);
  CHECK(event.what == node_event::kind::current_state);
  CHECK(event.leader_name == "a");
  CHECK(event.members.size() == 2);
}

TEST_CASE_FIXTURE(node_fixture, "an actor receives the next changes only after it has replied") {
  grow_to(1, 1);
  const auto first = nodes[0].submit_with_receipt(one_apple).get().value().receipt.index;
  caf::scoped_actor self{system};
  nodes[0].subscribe_to_changes(first, self);
  self->receive([&](const batch& got) {
    CHECK(got.changes.at(0).index == first);
    for (int i = 0; i < 3; ++i)
      value(nodes[0].submit(one_apple));
  });
  const auto second = next_message<batch>(self);
  REQUIRE(second.changes.size() == 3);
  CHECK(second.changes[2].as<inventory::restock>()->reply == 4);
  CHECK(second.next > second.changes[2].index);

  nodes.clear(); // the subscription is not a handle
  const auto last = next_message<batch>(self);
  CHECK(last.ended.code == errc::stopped);
  CHECK(last.next >= second.next);
}

TEST_CASE_FIXTURE(node_fixture, "a subscription to changes ends with its receiver") {
  grow_to(1, 1);
  const auto client = spawn_client<inventory>(system, {nodes[0]}).value();
  caf::scoped_actor self{system};
  const auto relay = typed_relay<batch>(system, self);
  const auto subscription = client.subscribe_to_changes({}, relay);
  value(client.submit(one_apple));
  CHECK(next_message<batch>(self).changes.size() == 1);
  kill(relay);
  self->wait_for(subscription);
}

TEST_CASE_FIXTURE(node_fixture, "a callback runs in the actor that handles its task") {
  grow_to(1, 1);
  caf::scoped_actor self{system};
  int apples = 0;
  nodes[0].async(run_in(self)).submit(one_apple, [&](const expected<int>& got) { apples = *got; });
  const auto task = next_message<actor_task>(self);
  CHECK(apples == 0);
  task.run();
  CHECK(apples == 1);
}

} // namespace receivers_test
