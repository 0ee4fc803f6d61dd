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
  cluster()
      : scripted_cluster{3, {.rules = {.max_voters = 3, .sessions_max = limit}, .durable = 1}} {}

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

} // namespace session_scenarios_test
