// SPDX-License-Identifier: BSL-1.0
#include "forwarder_fixture.hpp"

#include <string>

namespace flow_control_test {

using namespace forwarder_support;

namespace {

/// Returns a command that fills the first window alone.
command large() {
  return {.body = bytes{std::string(detail::flow_window::first_limit.bytes, 'l')}};
}

struct leader : forwarder_fixture {
  explicit leader(forwarder_inputs chosen = {}) : forwarder_fixture{std::move(chosen)} { leads(); }

  /// Appends the open proposal from `index` on, and returns its commands.
  std::vector<command> append(std::uint64_t index) {
    const auto batch = proposal();
    notice(proposed{batch.batch, {index}, batch.what.size()});
    std::vector<command> all;
    all.reserve(batch.what.size());
    for (const auto& one : batch.what)
      all.push_back(std::get<command>(*one));
    return all;
  }

  void forward(member_id from, std::uint64_t id, const command& what) {
    request_from(from, from_node({{{id}, what, 300ms}}));
  }

  answer answer_for(member_id peer) { return sent<answers>(peer).at(0).batch.at(0); }
};

} // namespace

TEST_CASE("a copy of a command in the log gets the outcome of that entry") {
  leader d;
  d.forward(a, 1, portable(40, 1));
  d.append(10);
  d.forward(b, 1, portable(40, 1));
  CHECK(d.silent());
  SUBCASE("when it is applied") {
    d.applied(10);
    CHECK(d.answer_for(a).result->index == log_index{10});
    CHECK(d.answer_for(b).result->body == bytes{"done"});
    CHECK(d.it.counters().copies == 1);
  }
  SUBCASE("when the leadership ends") {
    d.follows(a, 4);
    CHECK(code_of(d.answer_for(b).result) == errc::outcome_unknown);
  }
}

TEST_CASE("a command with another session, number or body is not a copy") {
  leader d;
  d.forward(a, 1, portable(40, 2));
  d.append(10);
  std::uint64_t next = 10;
  for (const auto& other : {portable(41, 2), portable(40, 1), portable(40, 2, "y")}) {
    d.forward(a, ++next, other);
    CHECK(d.append(next) == std::vector{other});
  }
}

TEST_CASE("C4: a full or draining leader gives a copy no certain refusal") {
  leader d{{{.calls = {.calls_max = 1}}}};
  d.forward(a, 1, portable(40, 1));
  d.append(10);
  d.forward(b, 1, portable(40, 1));
  CHECK(code_of(d.answer_for(b).result) == errc::outcome_unknown);
  d.notice(drain_calls{});
  d.forward(b, 2, portable(40, 1));
  CHECK(code_of(d.answer_for(b).result) == errc::outcome_unknown);
}

TEST_CASE("a command that is applied between two attempts gets no second entry") {
  leader d;
  d.forward(a, 1, portable(40, 1));
  d.append(10);
  d.pass(300ms);
  CHECK(code_of(d.answer_for(a).result) == errc::outcome_unknown);
  d.applied(10);
  d.forward(a, 2, portable(40, 1));
  CHECK(d.answer_for(a).result->index == log_index{10});
  CHECK(d.silent());
}

TEST_CASE("the entry of an expired command keeps its space until it is applied") {
  leader d;
  d.call(1, large(), 10ms);
  d.append(10);
  d.call(2, large());
  d.pass(20ms);
  CHECK(code_of(d.answer_to(1)) == errc::outcome_unknown);
  CHECK(d.silent());
  d.applied(10);
  CHECK(d.append(11).size() == 1);
}

TEST_CASE("another sender and a lease pass a burst that has filled bytes_max") {
  leader d{{{.calls = {.bytes_max = 8 * weight_of(large())}}}};
  for (std::uint64_t id = 1; id <= 9; ++id)
    d.call(id, large());
  CHECK(code_of(d.answer_to(9)) == errc::overloaded);
  d.append(10);
  d.forward(a, 1, portable(40, 1));
  d.notice(local_call{.id = {10}, .body = command{}, .lane = detail::call_lane::leases});
  CHECK(d.it.counters().waiting == 9);
  d.applied(10);
  const auto next = d.append(11);
  CHECK(next.at(0).body.size() + next.at(1).body.size() == 1);
}

TEST_CASE("C4: a command that could not finish in time is refused before it is sent") {
  forwarder_fixture d{{{}, {.queue_bytes_max = 1}}}; // one command at a time
  d.follows(a);
  for (std::uint64_t id = 1; id <= 3; ++id)
    d.call(id, command{}, 550ms);
  for (int i = 0; i < 2; ++i) {
    d.pass(200ms);
    d.answer_from(a, d.forwarded(a).id, reply{});
  }
  CHECK(code_of(d.told<local_answer>().at(2).result) == errc::overloaded);
  CHECK(d.silent());
}

TEST_CASE("a peer continues after its attempt has ended in the leader's line") {
  leader d{{{}, {.queue_bytes_max = 1}}}; // one command at a time
  d.call(1, large());
  d.append(10);
  d.call(2, large());
  d.applied(10);
  d.append(11);
  d.forward(a, 1, portable(40, 1));
  d.pass(250ms);
  const auto refusal = d.answer_for(a);
  REQUIRE(code_of(refusal.result) == errc::busy);

  forwarder_fixture sender;
  sender.follows(a);
  sender.call(1, command{}, 700ms);
  for (int attempt = 0; attempt < 2; ++attempt) {
    sender.pass(250ms);
    sender.answer_from(a, sender.forwarded(a).id, refusal.result, refusal.retry_after);
    sender.pass(10ms);
  }
  CHECK(code_of(sender.answer_to(1)) == errc::overloaded);
  CHECK(sender.silent());
}

TEST_CASE("the time of an attempt follows the replies") {
  forwarder_fixture d;
  d.follows(a);
  d.call(1, command{});
  d.pass(250ms);
  d.answer_from(a, d.forwarded(a).id, reply{});
  d.call(2, command{});
  const auto second = d.forwarded(a);
  CHECK(second.time_left == 1s);
  d.answer_from(a, second.id, reply{});
  d.pass(3s);
  d.call(3, command{});
  CHECK(d.forwarded(a).time_left == 300ms);
}

TEST_CASE("a sender keeps its commands within the queue of its connection") {
  forwarder_fixture d{{{}, {.queue_bytes_max = 4'000}}};
  d.follows(a);
  for (std::uint64_t id = 1; id <= 10; ++id)
    d.call(id, command{.body = bytes{std::string(1'000, 'x')}});
  CHECK(d.sent<requests>(a).size() == 3);
}

TEST_CASE("the brake acts only for a successor that lags and advances, and only for its limit") {
  detail::successor_brake brake{100ms, 5s};
  instant now{1h};
  core_view view{.leads = true, .commit = {50}, .peers = {{.id = a}}};
  std::uint64_t step = 1;
  const auto is_on = [&] {
    view.peers[0].match = view.peers[0].match + step;
    static_cast<void>(brake.is_on(view, now += 100ms));
    return brake.is_on(view, now += 100ms);
  };
  view.newest = placed(5, {{.id = self}, {.id = a}}, {}, {self});
  CHECK_FALSE(is_on());
  view.newest = placed(6, {{.id = self, .stopping = true}, {.id = a}}, {}, {self});
  CHECK(is_on());
  SUBCASE("a successor whose state machine has stopped") {
    view.peers[0].unfit = true;
  }
  SUBCASE("a successor that has caught up") {
    view.peers[0].match = view.commit;
  }
  SUBCASE("a successor without progress") {
    step = 0;
    now += 2s;
  }
  SUBCASE("the limit") {
    now += 5s;
  }
  CHECK_FALSE(is_on());
}

} // namespace flow_control_test
