// SPDX-License-Identifier: BSL-1.0
#include "forwarder_fixture.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace waiting_line_test {

using namespace forwarder_support;
using detail::call_lane;

namespace {

/// A leader with one command in flight at a time. The body of a command is its name.
struct jammed_leader : forwarder_fixture {
  explicit jammed_leader(std::size_t calls_max = 1'000, std::uint32_t session_window = 1'024)
      : forwarder_fixture{.options = {{.calls = {.calls_max = calls_max}}, {.queue_bytes_max = 1}},
                          .rules = {.session_window = session_window}} {
    leads();
    submit("-");
  }

  void submit(std::string_view name, call_lane lane = {}, detail::http_caller from = {},
              std::uint64_t session = 0) {
    notice(local_call{{++calls},
                      portable(session, session > 0 ? 1 : 0, name),
                      now + 10s,
                      false,
                      lane,
                      std::move(from)});
  }

  void forward(member_id from, std::string_view name, std::uint64_t session) {
    request_from(from, from_node({{{++calls}, portable(session, 1, name), 10s}}));
  }

  /// Applies commands, and returns their names.
  std::string serve(int count) {
    std::string names;
    for (; count > 0; --count) {
      const auto batch = proposal();
      names += std::get<command>(*batch.what.at(0)).body.text();
      notice(proposed{batch.batch, {++index}, 1});
      applied(index);
    }
    return names;
  }

  std::size_t refusals() {
    return static_cast<std::size_t>(
        std::ranges::count(told<local_answer>(), errc::overloaded,
                           [](const auto& one) { return code_of(one.result); }));
  }

  /// Submits calls of route 1 whose callers hang up after `waited`.
  void abandon(int count, interval waited) {
    const auto left_after = std::make_shared<std::atomic<interval>>();
    for (; count > 0; --count)
      submit("gone", {}, {1, left_after});
    pass(waited);
    *left_after = waited;
    pass(100ms);
  }

  /// Serves a call of route 1 each 100 ms, so that this becomes the pace of that route.
  void find_pace() {
    for (int i = 0; i < 5; ++i)
      submit("-", {}, {1});
    for (int i = 0; i < 5; ++i) {
      pass(100ms);
      serve(1);
    }
  }

  std::uint64_t calls = 0;
  std::uint64_t index = 10;
};

} // namespace

TEST_CASE("senders take turns, and their sessions share that turn") {
  jammed_leader d;
  for (std::uint64_t session = 40; session < 50; ++session)
    d.submit("s", {}, {1}, session);
  d.forward(a, "a", 60);
  d.forward(a, "a", 61);
  CHECK(d.serve(6) == "-sasas");
}

TEST_CASE("a new session waits behind the present ones, whatever its id is") {
  jammed_leader d;
  d.forward(a, "2", 42);
  d.forward(a, "1", 41);
  CHECK(d.serve(1) == "-");
  d.forward(a, "3", 43);
  CHECK(d.serve(3) == "213");
}

TEST_CASE("work that keeps or ends work gets half of the turns, however many senders wait") {
  jammed_leader d;
  for (std::uint64_t peer = 1; peer <= 5; ++peer)
    d.forward({peer}, "p", 40 + peer);
  for (int i = 0; i < 3; ++i)
    d.submit("L", call_lane::leases);
  CHECK(d.serve(8) == "-pLpLpLp");
}

TEST_CASE("routes take turns, and HTTP calls do not count against the limit of C++ calls") {
  jammed_leader d{1'000, 2};
  for (int i = 0; i < 5; ++i)
    d.submit("1", {}, {1});
  d.submit("2", {}, {2});
  d.submit("c");
  CHECK(d.refusals() == 0);
  d.submit("c");
  CHECK(d.refusals() == 1);
  CHECK(d.serve(5) == "-12c1");
}

TEST_CASE("a release waits behind the earlier commands, even beyond their limit") {
  jammed_leader d{1'000, 2};
  d.submit("w");
  d.submit("R", call_lane::claims);
  CHECK(d.refusals() == 0);
  CHECK(d.serve(3) == "-wR");
}

TEST_CASE("a route that fills the node leaves space to other routes and to C++ calls") {
  jammed_leader d{100};
  for (int i = 0; i < 100; ++i)
    d.submit("1", {}, {1});
  CHECK(d.refusals() == 26);
  d.submit("2", {}, {2});
  d.submit("c");
  CHECK(d.refusals() == 0);
}

TEST_CASE("the calls of callers who hang up are dropped, and the others keep their order") {
  jammed_leader d;
  d.abandon(20, 2s);
  CHECK(d.refusals() == 20);
  for (const auto* name : {"1", "2", "3", "4"})
    d.submit(name, {}, {1});
  CHECK(d.serve(5) == "-1234");
}

TEST_CASE("while many callers of a route hang up, its calls with a longer wait are refused") {
  jammed_leader d;
  d.find_pace();
  auto waited = interval{2s};
  auto pause = interval{0};
  detail::http_caller from{1};
  auto lane = call_lane::plain;
  std::size_t refused = 0;
  SUBCASE("those that would need over seven eighths of that time") {
    refused = 16;
  }
  SUBCASE("but no work that ends work") {
    lane = call_lane::leases;
  }
  SUBCASE("but none of another route") {
    from.route = 2;
  }
  SUBCASE("but none after early hang-ups") {
    waited = 900ms;
  }
  SUBCASE("but none 5 s later") {
    pause = 5s;
  }
  d.abandon(10, waited);
  REQUIRE(d.refusals() == 10);
  d.pass(pause);
  for (int i = 0; i < 30; ++i)
    d.submit("n", lane, from);
  CHECK(d.refusals() == refused);
}

TEST_CASE("callers who hang up during their queries limit the wait of the next ones") {
  forwarder_fixture d;
  d.leads();
  const auto left_after = std::make_shared<std::atomic<interval>>();
  const auto ask = [&](std::uint64_t id) {
    d.notice(local_call{
        .id = {id}, .body = query{.consistency = consistency::local}, .http = {1, left_after}});
    return d.told<ask_replica>().at(0);
  };
  std::vector<ticket> open;
  for (std::uint64_t id = 1; id <= 8; ++id)
    open.push_back(ask(id).id);
  CHECK(ask(9).http.wait_max == interval::max());
  d.pass(2s);
  *left_after = 2s;
  for (const auto id : open)
    d.notice(replica_answer{id, bytes{}});
  CHECK(ask(10).http.wait_max == 1'750ms);
}

TEST_CASE("a peer is told to stay only while commands advance") {
  forwarder_fixture d{{{}, {.queue_bytes_max = 1}}};
  d.follows(a);
  d.call(1, command{});
  d.call(2, command{});
  const auto first = d.forwarded(a);
  d.request_from(outsider, from_client({{{1}, portable(40, 1), 200ms}}));
  auto wanted = errc::timed_out;
  SUBCASE("nothing advances") {}
  SUBCASE("a command advances") {
    d.answer_from(a, first.id, reply{});
    wanted = errc::busy;
  }
  SUBCASE("the leader is lost") {
    d.answer_from(a, first.id, reply{});
    d.follows({}, 4);
    wanted = errc::no_leader;
  }
  d.pass(150ms);
  CHECK(code_of(d.sent<answers>(outsider).at(0).batch.at(0).result) == wanted);
}

} // namespace waiting_line_test
