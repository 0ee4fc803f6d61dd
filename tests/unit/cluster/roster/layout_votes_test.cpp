// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace layout_votes_test {

using namespace understudy;
using detail::layout_draft;
using detail::recorded_layout;
using detail::with_layout_vote;

namespace {

const recorded_layout good{2, 1, bytes{"good"}};
const recorded_layout bad{2, 2, bytes{"bad"}};
const configuration two{.cluster = {1},
                        .members = {{{1}}, {{2}}},
                        .machine_version = 2,
                        .protocol_version = layouts_since};

} // namespace

TEST_CASE("a layout is recorded only once all members have declared it") {
  auto now = with_layout_vote(two, {1}, bad).value();
  now = with_layout_vote(now, {2}, good).value();
  CHECK(now.layout.version == 0);
  now = with_layout_vote(now, {1}, good).value();
  CHECK(now.layout == good);
  CHECK(now.layout_votes.empty());
}

TEST_CASE("a member that returns to the recorded layout withdraws its vote") {
  auto now = two;
  now.layout = good;
  now = with_layout_vote(now, {1}, bad).value();
  now = with_layout_vote(now, {1}, good).value();
  CHECK(with_layout_vote(now, {2}, bad).value().layout == good);
}

TEST_CASE("a repeated vote leaves the configuration as it is") {
  const auto both = with_layout_vote(with_layout_vote(two, {1}, bad).value(), {2}, good).value();
  CHECK(with_layout_vote(both, {1}, bad) == both);
}

TEST_CASE("members that only declare their commands leave the record as it is") {
  auto now = two;
  now.layout = good;
  for (const auto who : {member_id{1}, member_id{2}})
    now = with_layout_vote(now, who, {2, 0, bad.types}).value();
  CHECK(now.layout == good);
  CHECK(now.layout_votes.size() == 2);
}

TEST_CASE("a layout needs the versions in use") {
  CHECK_FALSE(with_layout_vote(two, {1}, {1, 3, bytes{"late"}}));
  auto older = two;
  older.protocol_version = layouts_since - 1;
  CHECK_FALSE(apply(older, declare_versions{{1}, declare_versions::of_layout, 1, good}, {9}));
}

namespace {

/// Three members of version 3, in a cluster that uses version 2.
struct pending {
  pending() {
    now.members.push_back({{3}});
    for (auto& one : now.members) {
      one.name = std::string(1, static_cast<char>('a' + one.id.value - 1));
      one.machine_version = 3;
    }
    now.layout = good;
    now.protocol_version = protocol_newest;
  }

  [[nodiscard]] expected<configuration> declare(std::uint64_t who,
                                                const recorded_layout& what) const {
    return apply(now, declare_versions{{who}, declare_versions::of_layout, 1, what}, {});
  }
  void draft(std::uint64_t who, const std::vector<std::uint64_t>& drafts) {
    now = declare(who, detail::declaration_of(drafts, 3)).value();
  }
  [[nodiscard]] std::string refusal() const {
    const auto next = apply(now, use_machine_version{3}, {});
    return next ? "" : next.error().detail;
  }

  configuration now = two;
  const std::uint64_t one_build = layout_draft::of(0, 1);
  const std::uint64_t other_build = layout_draft::of(0, 2);
};

} // namespace

TEST_CASE_FIXTURE(pending, "the switch is refused while two drafts conflict, and names the nodes") {
  draft(1, {one_build});
  draft(2, {one_build});
  CHECK(refusal().empty()); // the third member may run release 0.8.0
  draft(3, {other_build});
  CHECK(refusal().starts_with("the types of version 3 on a, b differ from those on c"));
  CHECK(apply(now, use_machine_version{2}, {}) == now);
  SUBCASE("until the member has the same build") {
    draft(3, {one_build});
  }
  SUBCASE("until it has returned to an older release, which withdraws its vote") {
    now = declare(3, good).value();
  }
  SUBCASE("until it leaves") {
    now.members[2].status = standing::leaving;
  }
  SUBCASE("until it is evicted") {
    now.members[2].status = standing::evicted;
  }
  SUBCASE("unless its draft is of a later version") {
    now.members[2].machine_version = 4;
  }
  CHECK(refusal().empty());
}

TEST_CASE_FIXTURE(pending, "the drafts of a kind conflict only between members that both have it") {
  draft(1, {one_build, layout_draft::of(1, 5)});
  draft(2, {one_build, layout_draft::of(2, 6)});
  draft(3, {one_build, layout_draft::of(1, 5), layout_draft::of(2, 6)});
  CHECK(refusal().empty());
  draft(2, {one_build, layout_draft::of(2, 7)});
  CHECK_FALSE(refusal().empty());
}

TEST_CASE_FIXTURE(pending, "drafts keep the vote and the commands of their member") {
  now.layout_votes = {{{1}, bad.digest, {0, 3}}};
  draft(1, {one_build});
  draft(2, {one_build});
  CHECK(detail::layout_vote_of(now, {1}) == bad.digest);
  CHECK_FALSE(detail::layout_vote_of(now, {2}));
  CHECK(now.layout_votes.at(1) == detail::layout_vote{{1}, one_build, {0, 3}});
  CHECK(declare(1, detail::declaration_of({one_build}, 3)) == now);
  CHECK(wire::decode<configuration>(wire::encode(now).view()) == now);
}

TEST_CASE_FIXTURE(pending, "malformed drafts and drafts of the version in use are refused") {
  CHECK_FALSE(declare(1, detail::declaration_of({one_build}, 2)));
  CHECK_FALSE(declare(1, detail::declaration_of({7}, 3)));
  CHECK_FALSE(declare(1, detail::declaration_of({other_build, one_build}, 3)));
  CHECK_FALSE(declare(1, {3, one_build, bytes{"x"}}));
}

namespace {

/// Returns the types of a combined machine with `members`, which have no commands.
wire::detail::build_types with_members(int members) {
  return {[members](wire::detail::layout_writer& to, std::uint32_t) {
    for (int i = 0; i <= members; ++i) {
      to.open(&typeid(pending));
      to.open();
      to.add(i);
      to.close();
      to.close();
    }
  }};
}

} // namespace

TEST_CASE("a member without its row is refused only if the record proves that it is new") {
  auto now = two;
  now.protocol_version = protocol_newest;
  now.layout = with_members(1).record_in(2);
  auto grown = with_members(2);
  const auto refused = detail::check_build(grown, 3, now);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().detail.find("write `adds_member<3, pending>`") != std::string::npos);
  CHECK(detail::check_build(grown, 2, now));
  CHECK(detail::check_build(with_members(1), 3, now));
  SUBCASE("and an operator can override that") {
    grown.overrides = true;
  }
  SUBCASE("and not with protocol 9") {
    now.protocol_version = layouts_since;
  }
  SUBCASE("and not by a record from protocol 9") {
    now.layout = with_members(1).layout_in(2);
  }
  SUBCASE("and not by the record of an earlier version") {
    now.layout = with_members(1).record_in(1);
  }
  SUBCASE("and not if all nodes have the member") {
    now.layout_votes = {{{1}, 0, {1, 1, 1}}, {{2}, 0, {1, 1, 1}}};
  }
  SUBCASE("and not because a newcomer has yet to declare it") {
    now.layout_votes = {{{1}, 0, {1, 1, 1}}};
    now.members[1].machine_version = 3;
  }
  CHECK(detail::check_build(grown, 3, now));
}

} // namespace layout_votes_test
