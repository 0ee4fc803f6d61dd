// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/state_judge.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>

namespace state_judge_test {

using namespace understudy;
using namespace std::chrono_literals;
using enum state_verdict;

namespace {

/// Member 2 of three voters. Member 1 leads, and both agreed up to entry 10.
struct fixture {
  /// Takes the sum of a peer at entry 20, where this member's sum is 0.
  void hear(detail::sum_poll& in, member_id peer, std::uint64_t sum,
            const detail::witness& who = {}, log_index agreed = {10}) const {
    if (sum != 0)
      in.add({{peer, agreed.next(), {20}}, agreed, who.copied_at, now});
    in.hear(peer, who, {{{20}, 0, sum}}, now);
  }

  state_verdict decide() {
    judge.decide({2}, roster, {1}, now);
    return judge.record().verdict;
  }

  configuration roster{.cluster = {1},
                       .members = {{.id = {1}}, {.id = {2}}, {.id = {3}}},
                       .voters = {{1}, {2}, {3}},
                       .protocol_version = 13};
  detail::state_judge judge;
  instant now{100s};
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a voter that has copied its state after the difference has no say") {
  hear(judge.replies, {1}, 7);
  hear(judge.replies, {3}, 7, {.copied_at = {11}}, {});
  CHECK(decide() == doubted);
  hear(judge.replies, {3}, 7, {.copied_at = {10}}, {});
  CHECK(decide() == wrong);
}

TEST_CASE_FIXTURE(fixture, "a new copy yields only to voters that are in no dispute") {
  judge.copied_at = {15};
  const auto hear_both = [&](state_verdict theirs) {
    for (const auto peer : {member_id{1}, member_id{3}})
      hear(judge.states, peer, 7, {.verdict = theirs, .copied_at = {5}}, {});
    return decide();
  };
  CHECK(hear_both(right) == differs);
  now += 3s;
  CHECK(hear_both(differs) == differs);
  CHECK(hear_both(right) == wrong);
}

TEST_CASE_FIXTURE(fixture, "the states decide only from protocol version 13 on") {
  roster.protocol_version = 12;
  hear(judge.states, {1}, 7);
  hear(judge.states, {3}, 7);
  CHECK(decide() == differs);
  roster.protocol_version = 13;
  CHECK(decide() == wrong);
}

TEST_CASE_FIXTURE(fixture, "a wrong member resumes only beside a leader that is in no dispute") {
  judge = detail::state_judge{{.verdict = wrong, .agreed = {10}, .last = {20}}};
  hear(judge.replies, {3}, 0);
  hear(judge.replies, {1}, 0, {.verdict = disputed});
  CHECK(decide() == wrong);
  hear(judge.replies, {1}, 0);
  CHECK(decide() == right);
}

} // namespace state_judge_test
