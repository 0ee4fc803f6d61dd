// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/parts.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/parts/call_gate.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>
#include <support/parts.hpp>

#include <cstddef>
#include <future>
#include <memory>
#include <stdexcept>
#include <utility>

namespace parts_test {

using namespace understudy;
using namespace test_support;

const inventory::restock apple{"apple", 1};

TEST_CASE_FIXTURE(node_fixture, "a node with an invalid part does not start") {
  const auto started
      = spawn_node<inventory>(system, {.found = true, .parts = {added("", basic_part{})}});
  REQUIRE(!started);
  CHECK(started.error().code == errc::invalid_option);
  CHECK(started.error().detail == "parts: every part needs a name");
}

TEST_CASE_FIXTURE(node_fixture, "the calls of handles and of actors pass the part in front") {
  const on_notice<local_call> tenfold{[](local_call& what, part_outbox& out) {
    auto& body = std::get<command>(what.body).body;
    auto changed = std::get<inventory::restock>(decode_command<inventory>(body).value());
    changed.by *= 10;
    body = encode_command<inventory>(changed);
    out.pass_on(what);
  }};
  const auto a = add({.found = true, .parts = {in_front_of<forwarder>("tenfold", tenfold)}});
  CHECK(value(a.submit(apple)) == 10);
  const caf::scoped_actor self{system};
  int stock = 0;
  ask(self, a.actor(), patience, apple).receive([&](int now) { stock = now; }, [](caf::error&) {});
  CHECK(stock == 20);
}

TEST_CASE_FIXTURE(node_fixture, "a node enters, serves and leaves with three replaced components") {
  const auto own_puller = [](const part_context& c) { return puller{c.self.id, c.puller}; };
  const auto own_monitor
      = [](const part_context& c) { return monitor{c.monitor, random_source{c.seed}}; };
  const auto own_forwarder = [](const part_context& c) {
    return forwarder{c.self.id, c.forwarder, random_source{c.seed}};
  };
  const auto a = found();
  const auto b
      = add({.seeds = {a},
             .parts = {in_place_of<puller>("p", own_puller), in_place_of<monitor>("m", own_monitor),
                       in_place_of<forwarder>("f", own_forwarder)}});
  wait(b, [](const node_status& s) { return s.ready; });
  CHECK(value(b.submit(apple)) == 1);
  CHECK(b.leave().get().value().how == leave_outcome::left);
}

TEST_CASE_FIXTURE(node_fixture, "a part that throws stops its node, which reports the name") {
  const on_notice<local_call> broken{[](auto&, auto&) { throw std::runtime_error{"oops"}; }};
  const auto a = add({.found = true, .log = {}, .parts = {in_front_of<forwarder>("gate", broken)}});
  CHECK(code(a.submit(apple)) == errc::outcome_unknown);
  REQUIRE(is_over(a.stop()));
  CHECK(a.status().trouble.code == errc::node_broken);
  CHECK(a.status().trouble.detail == "the part \"gate\" failed: oops");
}

TEST_CASE_FIXTURE(node_fixture, "a node refuses the undecodable command of an added part") {
  const auto result = std::make_shared<std::promise<expected<reply>>>();
  auto replied = result->get_future();
  const garbage_sender sender{[=](auto& what, auto&) { result->set_value(what.result); }};
  const auto a = add({.found = true, .parts = {added("garbage", sender)}});
  const auto got = replied.get();
  REQUIRE(!got);
  CHECK(got.error().code == errc::undecodable);
  CHECK(value(a.submit(apple)) == 1);
}

TEST_CASE_FIXTURE(node_fixture, "a node refuses a command that its part has made undecodable") {
  const on_notice<local_call> garble{[](local_call& what, part_outbox& out) {
    what.body = command{};
    out.pass_on(what);
  }};
  const auto a = add({.found = true, .parts = {in_front_of<forwarder>("garble", garble)}});
  CHECK(code(a.submit(apple)) == errc::undecodable);
  CHECK(a.status().trouble.code == errc::none);
}

TEST_CASE_FIXTURE(node_fixture, "a node counts the calls that its gate refuses") {
  const auto full = [](const auto&, instant) -> expected<void> { return fail(errc::overloaded); };
  const call_gate<inventory, decltype(full)> gate{full};
  const auto a = add({.found = true, .parts = {in_front_of<forwarder>("gate", gate)}});
  CHECK(code(a.submit(apple)) == errc::overloaded);
  CHECK(a.status().measures.calls.refused.of(errc::overloaded) == 1);
}

/// Sends itself 1,000 numbered views in one step. Reports the number of the next view after them.
struct view_flood : basic_part {
  using notices = type_list<core_view>;

  void on(core_view& view, instant, outbox&) {
    if (flooded && next)
      std::exchange(next, {})->set_value(view.copies);
    newest = view;
  }

  void settle(instant, outbox& out) {
    if (newest.term_committed && !std::exchange(flooded, true))
      for (newest.copies = 1'001; newest.copies <= 2'000; ++newest.copies)
        out.tell(newest);
  }

  std::shared_ptr<std::promise<std::size_t>> next = std::make_shared<std::promise<std::size_t>>();
  core_view newest;
  bool flooded = false;
};

TEST_CASE_FIXTURE(node_fixture, "only the newest view waits for a busy added part") {
  view_flood flood;
  auto next = flood.next->get_future();
  auto busy = added("busy", flood);
  busy.backlog_max = 256;
  const auto a = add({.found = true, .parts = {busy}});
  REQUIRE(next.wait_for(patience) == std::future_status::ready);
  const auto number = next.get();
  CHECK((number == 2'000 || number <= 1)); // the raft core may have sent a newer view
  CHECK(value(a.submit(apple)) == 1);
}

/// Blocks a part until `release` is set or destroyed.
struct blocker {
  template <class N> on_notice<N> stuck_at() {
    return on_notice<N>{[until = release.get_future().share()](auto&, auto&) { until.wait(); }};
  }

  std::promise<void> release;
};

struct stuck_fixture : node_fixture, blocker {};

TEST_CASE_FIXTURE(stuck_fixture,
                  "a node commits while a part is stuck, until its backlog is full") {
  auto audit = added("audit", stuck_at<apply_entries>());
  audit.backlog_max = 256;
  const auto a = add({.found = true, .log = {}, .parts = {audit}});
  int done = 0;
  while (done < 100'000 && a.submit(apple).get())
    ++done;
  CHECK(done > 200);
  CHECK(a.status().trouble.detail
        == "the part \"audit\" failed: it is too slow, and its backlog_max of 256 messages is "
           "reached");
  release.set_value();
  CHECK(is_over(a.stop()));
}

TEST_CASE("a node on an event loop commits while its puller's part is stuck") {
  networked_config prepared;
  caf::actor_system system{prepared};
  blocker block;
  const auto a = spawn_node<inventory>(
                     system, {.found = true,
                              .network = over_tcp({.listen = "127.0.0.1:0"}),
                              .parts = {in_front_of<puller>("stuck", block.stuck_at<core_view>())}})
                     .value();
  CHECK(value(a.submit(apple)) == 1);
  CHECK(a.ping().get());
}

TEST_CASE_FIXTURE(stuck_fixture, "a half full mailbox drops peer messages and refuses requests") {
  auto gate = in_front_of<forwarder>("gate", stuck_at<local_call>());
  gate.backlog_max = 2'048;
  const auto a = add({.found = true, .parts = {gate}});
  const auto blocking = a.submit(apple);
  for (int i = 0; i < 5'000; ++i)
    post_from_outside(forget_type(a.actor()), from_peer{{1}, requests{}});
  const caf::scoped_actor self{system};
  failure why;
  ask(self, a.actor(), patience, apple)
      .receive([](int) {}, [&](caf::error& e) { why = as_failure(e); });
  CHECK(why.code == errc::overloaded);
  CHECK(a.status().measures.calls.refused.of(errc::overloaded) == 1);
  CHECK(why.detail == "too many messages wait for the part \"gate\"");
  release.set_value();
  CHECK(a.leave().get());
  CHECK(a.status().trouble.code == errc::none);
}

} // namespace parts_test
