// SPDX-License-Identifier: BSL-1.0

// Tests whole nodes in a cluster whose callers have leaked all sessions.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace session_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t limit = 8;

struct cluster : test_support::scripted_cluster {
  /// Has three durable nodes, which use the version `protocol` and know the newest.
  explicit cluster(std::uint32_t protocol = protocol_newest)
      : scripted_cluster{0, {.rules = {.max_voters = 3, .sessions_max = limit}, .durable = 1}} {
    run.protocol = [=](const member&) { return protocol; };
    a = run.found("a");
    rest();
    b = run.enter("b");
    rest();
    c = run.enter("c");
    rest();
    run.protocol = {};
  }

  errc call(member_id at, request_body what) {
    const auto asked = run.call(at, std::move(what));
    wait([&] { return run.answer(asked).has_value(); }, 20s);
    const auto result = *run.answer(asked);
    return result ? errc::none : result.error().code;
  }

  errc write(member_id at) {
    return call(at, command{.body = encode_command<tally>(tally::bump{1})});
  }

  void leak_sessions() {
    for (std::size_t open = 3; open < limit; ++open)
      REQUIRE(call(b, open_session{}) == errc::none);
    REQUIRE(call(b, open_session{}) == errc::too_many_sessions);
  }

  void restart_in_turn() {
    for (const auto node : {a, b, c}) {
      REQUIRE(run.restart(node) == node);
      run.run_for(5s);
    }
  }

  [[nodiscard]] std::size_t sessions() { return run.part<replica>(a).sessions().open_count(); }
};

} // namespace

TEST_CASE("nodes that restart get their sessions, although callers get none") {
  cluster x;
  x.leak_sessions();
  x.restart_in_turn();
  CHECK(x.sessions() == limit);
  x.run.give_order(x.a, amend_rules{{{"sessions_max", 1}}});
  x.rest();
  x.restart_in_turn();
  for (const auto node : {x.a, x.b, x.c}) {
    CHECK(x.write(node) == errc::none);
    CHECK(x.call(node, open_session{}) == errc::too_many_sessions);
  }
}

TEST_CASE("a cluster that is updated at its limit of sessions writes again after the last step") {
  cluster x{understudy::detail::member_sessions_since - 1};
  x.leak_sessions();
  x.restart_in_turn();
  CHECK(x.write(x.b) == errc::too_many_sessions);
  x.run.give_order(x.a, use_protocol_version{});
  x.run.run_for(3s);
  for (const auto node : {x.a, x.b, x.c})
    CHECK(x.write(node) == errc::none);
}

} // namespace session_scenarios_test
