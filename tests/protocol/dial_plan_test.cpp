// SPDX-License-Identifier: BSL-1.0
#include <understudy/protocol/dial_plan.hpp>

#include <doctest/doctest.h>

#include <optional>

namespace dial_plan_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("a member is dialed at its new address while a seed hangs at the old address") {
  const protocol::endpoint seed{"old", 1, {}};
  const protocol::endpoint listed{"old", 1, {2}};
  const auto reported = [](member_id who) {
    return who ? std::optional{protocol::endpoint{"new", 1, who}} : std::nullopt;
  };
  protocol::dial_plan plan{{1}, {}};
  random_source random{1};
  std::optional<instant> wake;
  plan.answered(seed, {2});
  plan.want(seed, {}, {});
  REQUIRE(plan.due({}, wake, reported).size() == 1);
  plan.want(listed, {}, {});
  for (const auto now : {instant{1s}, instant{2s}, instant{3s}}) {
    const auto calls = plan.due(now, wake, reported);
    REQUIRE(calls.size() == 1);
    CHECK(calls.front().at.host == "new");
    plan.failed(listed, now, random);
  }
}

} // namespace dial_plan_test
