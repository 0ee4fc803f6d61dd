// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/call_rules.hpp>

#include <doctest/doctest.h>

namespace call_rules_test {

using namespace understudy;
using detail::call_origin;

TEST_CASE("a command cannot be sent from its line, or return to it while in flight") {
  call c{.from = call_origin::own(), .body = command{}};
  detail::enter(c, call_phase::waiting);
  CHECK_THROWS_AS(detail::enter(c, call_phase::sent), invariant_broken);
  detail::enter(c, call_phase::held);
  detail::enter(c, call_phase::sent);
  CHECK_THROWS_AS(detail::enter(c, call_phase::waiting), invariant_broken);
}

TEST_CASE("I28: the rules name each call whose flags contradict its request or its phase") {
  const command numbered{.session = {4}, .number = {1}};
  CHECK_FALSE(
      detail::broken_rule({.from = call_origin::own(), .body = numbered, .doubtful = true}));
  CHECK(detail::broken_rule({.from = call_origin::own(), .body = command{}}));
  CHECK(detail::broken_rule(
      {.from = call_origin::direct({1}, false), .body = numbered, .offline = true}));
  CHECK(detail::broken_rule({.body = numbered, .phase = call_phase::waiting, .doubtful = true}));
  CHECK(detail::broken_rule({.body = numbered, .phase = call_phase::parked}));
  CHECK(detail::broken_rule({.body = query{}, .phase = call_phase::proposed}));
  CHECK(detail::broken_rule({.body = query{}, .doubtful = true}));
  CHECK(detail::broken_rule({.from = call_origin::own(), .body = query{}}));
  CHECK(detail::broken_rule({.body = query{}, .phase = call_phase::sent}));
}

} // namespace call_rules_test
