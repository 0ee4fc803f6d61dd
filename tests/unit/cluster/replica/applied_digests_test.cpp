// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/replica/applied_digests.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>

namespace applied_digests_test {

using namespace understudy;

namespace {

constexpr member_id peer{2};

/// A replica that begins after `last`. Its entry `wrong` has another result.
struct member_log {
  std::uint64_t last = 0;
  std::uint64_t wrong = 0;
  applied_digests digests{{last}};

  void apply_through(std::uint64_t index) {
    while (last < index) {
      digests.add(++last == wrong ? 1 : 0);
      digests.complete({.index = {last}, .term = {1}});
    }
  }
};

} // namespace

TEST_CASE("replicas that began at different snapshots compare the entries that both have applied") {
  member_log leader;
  member_log member{.last = 5, .wrong = 12};
  leader.apply_through(20);
  member.apply_through(10);
  CHECK_FALSE(leader.digests.compare(peer, member.digests.sample()));
  member.apply_through(15);
  const auto sample = member.digests.sample();
  CHECK(leader.digests.compare(peer, sample) == divergence{peer, {11}, {15}});
  CHECK(member.digests.compare(peer, leader.digests.matching(sample))
        == divergence{peer, {11}, {15}});
}

TEST_CASE("the member finds a difference right after the snapshot at which the leader began") {
  member_log leader{.last = 5, .wrong = 6};
  member_log member;
  leader.apply_through(8);
  member.apply_through(8);
  const auto reply = leader.digests.matching(member.digests.sample());
  CHECK(member.digests.compare(peer, reply) == divergence{peer, {6}, {8}});
}

TEST_CASE("a member that lags by a million entries is compared, also if samples are lost") {
  for (const std::uint64_t wrong : {0u, 25'000u}) {
    member_log leader;
    member_log member{.last = 7, .wrong = wrong};
    leader.apply_through(1'000'000);
    for (std::uint64_t round = 1; round <= 5; ++round) {
      member.apply_through(round * 10'000);
      static_cast<void>(member.digests.sample());
    }
    CHECK(leader.digests.compare(peer, member.digests.sample())
          == (wrong ? std::optional{divergence{peer, {19'457}, {29'696}}} : std::nullopt));
  }
}

TEST_CASE("samples have a limit") {
  member_log member;
  for (std::uint64_t round = 1; round <= 50; ++round) {
    member.apply_through(round * 1'500);
    CHECK(member.digests.sample().size() <= applied_digests::sample_max);
  }
}

TEST_CASE("an idle member repeats its sample until the leader has compared the last entry") {
  member_log leader;
  member_log member{.wrong = 9};
  const auto exchange = [&] {
    return member.digests.compare(peer, leader.digests.matching(member.digests.sample()));
  };
  leader.apply_through(8);
  member.apply_through(10);
  for (int i = 0; i < 10; ++i)
    CHECK_FALSE(exchange());
  leader.apply_through(10);
  CHECK(exchange() == divergence{peer, {1}, {10}});
  CHECK(member.digests.sample().empty());
}

TEST_CASE("a follower still sends its own sample after it has compared that of a listener") {
  member_log follower;
  member_log listener;
  follower.apply_through(3);
  listener.apply_through(3);
  CHECK_FALSE(follower.digests.compare(peer, listener.digests.sample(), false));
  CHECK_FALSE(follower.digests.sample().empty());
}

TEST_CASE("a replica forgets its oldest sums") {
  constexpr auto step = applied_digests::sparse_step;
  member_log leader;
  leader.apply_through((applied_digests::sparse_max + 1) * step);
  const auto known = leader.digests.matching({{{step}, 0}, {{2 * step}, 0}});
  REQUIRE(known.size() == 2); // the first is the sum at the start
  CHECK(known[1].index == log_index{2 * step});
}

} // namespace applied_digests_test
