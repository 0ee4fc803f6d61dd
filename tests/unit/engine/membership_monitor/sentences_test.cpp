// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/sentences.hpp>

#include <doctest/doctest.h>

#include <chrono>

namespace sentences_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("a change of the voters names the members that come and go") {
  const configuration now{
      .cluster = {1}, .members = {{{1}, "a"}, {{2}, "b"}, {{3}, "c"}}, .voters = {{1}, {2}}};
  const auto after = [&](std::vector<member_id> voters) {
    return sentence_of({plan_reason::change, std::move(voters)}, now);
  };
  CHECK(after({{1}, {3}}) == "The leader seats c in place of b.");
  CHECK(after({{1}, {2}, {3}}) == "The leader seats c.");
  CHECK(after({member_id{1}}) == "The group continues without b.");
  CHECK(sentence_of({plan_reason::uncommitted}, now).empty());
}

TEST_CASE("an eviction has its reason and its effect, and a step of a leave is left out") {
  CHECK(sentence_of({.what = decision::eviction, .text = "member a is gone"})
        == "Member a is gone. The leader evicts it.");
  CHECK(sentence_of({.what = decision::leave, .text = "drain"}).empty());
}

} // namespace sentences_test
