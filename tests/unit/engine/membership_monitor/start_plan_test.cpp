// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/start_plan.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>

namespace start_plan_test {

using namespace understudy;
using support::entry_of;

namespace {

/// Returns a log of term 3 with the members 1 to 4. Its ballot is older than its last entry.
recovered_state log_with(std::initializer_list<std::uint64_t> voters, std::uint32_t version = 1) {
  auto roster = support::made_of({1, 2, 3, 4}, voters);
  roster.machine_version = version;
  for (auto& m : roster.members)
    m.name = m.address = "n" + std::to_string(m.id.value);
  return {.vote = {{2}, {1}},
          .entries = {entry_of(1, 1, roster), entry_of(2, 3)},
          .commit = log_position{{2}, {3}}};
}

start_wish wish_of(std::uint64_t id) {
  return {.self = {.id = {id}, .name = "host"}, .found = true, .expect = 1, .restores = true};
}

} // namespace

TEST_CASE("a node with an empty directory follows its options") {
  const auto plan = plan_start(wish_of(9), {}, std::nullopt).value();
  CHECK(plan.found);
  CHECK(plan.expect == 1);
  CHECK(plan.restores);
  CHECK_FALSE(plan.returning);
  CHECK_FALSE(plan.cluster);
}

TEST_CASE("a node whose directory names a cluster never restores a backup") {
  const auto log = log_with({1, 2, 3});
  CHECK_FALSE(plan_start(wish_of(1), log, std::nullopt).value().restores);
  CHECK_FALSE(plan_start(wish_of(9), {}, retired_log{{1}, log}).value().restores);
}

TEST_CASE("a member resumes under its name in the roster, and ignores a retired log") {
  const auto plan = plan_start(wish_of(1), log_with({1, 2, 3}), retired_log{{2}, log_with({3})});
  REQUIRE(plan.value().returning);
  CHECK(plan->self.name == "n1");
  CHECK_FALSE(plan->found);
  CHECK_FALSE(plan->head_start);
  CHECK(plan->contacts.size() == 3);
  CHECK(plan->voters.size() == 2);
}

TEST_CASE(
    "a new id begins with the retired log and its term, but without its vote and its commit") {
  const auto plan = plan_start(wish_of(9), {}, retired_log{{1}, log_with({1, 2, 3})}).value();
  CHECK(plan.head_start.value().entries.size() == 2);
  CHECK_FALSE(plan.head_start.value().commit);
  CHECK(plan.head_start.value().vote == ballot{{3}, {}});
  CHECK(plan.cluster == cluster_id{77});
  CHECK_FALSE(plan.returning);
}

TEST_CASE(
    "B7: a log that may have forked names the cluster and its members, but gives no entries") {
  retired_log log{{1}, log_with({1, 2, 3}), true};
  SUBCASE("members have refused it") {}
  SUBCASE("its node was the only voter") {
    log = {{1}, log_with({1})};
  }
  const auto plan = plan_start(wish_of(9), {}, log).value();
  CHECK_FALSE(plan.head_start);
  CHECK(plan.cluster == cluster_id{77});
  CHECK(plan.contacts.size() == 4);
  CHECK_FALSE(plan.found);
  CHECK(plan.expect == 0);
}

TEST_CASE("a build that is too old for its cluster does not start") {
  const auto log = log_with({1, 2, 3}, 2);
  CHECK(plan_start(wish_of(1), log, std::nullopt).error().code == errc::version_unsupported);
  CHECK(plan_start(wish_of(9), {}, retired_log{{1}, log}).error().code
        == errc::version_unsupported);
}

TEST_CASE("only a node that shows its starts may move") {
  const own_record known{.self = {.id = {1}, .address = "here"}};
  CHECK(check_move(known, "here", false));
  CHECK(check_move(known, "there", true));
  CHECK(check_move(known, "there", false).error().code == errc::invalid_option);
}

TEST_CASE("the only voter cannot give up its id for another name") {
  CHECK(check_rename(plan_start(wish_of(1), log_with({1, 2, 3}), std::nullopt).value(), "x"));
  CHECK_FALSE(check_rename(plan_start(wish_of(1), log_with({1}), std::nullopt).value(), "x"));
}

} // namespace start_plan_test
