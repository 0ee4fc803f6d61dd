// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/leaving/reinstating.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace reinstating_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::drill;
using membership_test::ids;

namespace {

/// The members in line, first to last.
std::vector<member_id> line_of(const configuration& now) {
  return seats(now).order();
}

/// Returns the options for restarting node `id` from its log.
monitor_inputs again(drill& b, std::uint64_t id) {
  auto o = drill::options(id, {1, 2});
  o.returning = own_record{b.content().cluster, *find(b.content(), {id})};
  return o;
}

} // namespace

TEST_CASE("a voter that the cluster evicted and that answers again is the last in line") {
  drill b{4, 3};
  b.lagging = {{4}}; // no member can take the seat
  b.show_all();
  b.silent = {{2}};
  b.change(mark_member{{2}, standing::evicted});
  b.run(5s);
  REQUIRE(b.voters() == ids({1, 2, 3}));
  REQUIRE(line_of(b.content()) == ids({1, 3, 4}));
  b.silent.clear();
  b.show_all();
  b.run(2s);
  CHECK(line_of(b.content()) == ids({1, 3, 4, 2}));
  CHECK(b.voters() == ids({1, 2, 3})); // a healthy voter keeps its seat
  CHECK(b.state(2) == membership::member);
  CHECK(b.lines(1, decision::reinstatement) == 1);
  CHECK(b.events(2, node_event::kind::evicted, errc::removed) == 0);
}

TEST_CASE("a voter that does not keep up gets its rank back once it does") {
  drill b{4, 3};
  b.lagging = {{2}, {4}};
  b.show_all();
  b.change(mark_member{{2}, standing::evicted});
  b.run(5s);
  CHECK(find(b.content(), {2})->status == standing::evicted);
  b.lagging = {{4}};
  b.show_all();
  b.run(2s);
  CHECK(find(b.content(), {2})->status == standing::present);
}

TEST_CASE("an operator's mark stays: the member votes until it is replaced") {
  drill b{4, 3};
  b.lagging = {{4}};
  b.show_all();
  b.evict(2, 1);
  b.run(1s);
  REQUIRE(find(b.content(), {2}) != nullptr);
  CHECK(find(b.content(), {2})->status == standing::evicted);
  CHECK(b.voters() == ids({1, 2, 3}));
  b.lagging.clear();
  b.show_all();
  b.run(1s);
  CHECK(b.voters() == ids({1, 3, 4}));
  CHECK(b.events(2, node_event::kind::evicted, errc::removed) == 1);
}

TEST_CASE("when no member is in line the marks are taken back, whoever made them") {
  drill b{3};
  auto all_marked = b.content();
  all_marked.members[0].status = standing::leaving;
  all_marked.members[1].status = standing::leaving;
  all_marked.members[2].status = standing::evicted;
  all_marked.members[2].pinned = true;
  for (std::uint64_t id = 1; id <= 3; ++id)
    b.stop(id);
  b.put(all_marked);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    b.start(again(b, id));
    b.node(id).log = &b.log();
  }
  b.lead(2);
  b.run(5s);
  CHECK(line_of(b.content()).size() >= 1);
  for (std::uint64_t id = 1; id <= 3; ++id)
    CHECK_FALSE(b.end_of(id).has_value());
}

TEST_CASE("a node that starts again after it asked to leave votes until it is replaced") {
  drill b{4, 3};
  b.lagging = {{4}};
  b.show_all();
  b.change(mark_member{{2}, standing::leaving});
  b.stop(2);
  b.start(again(b, 2));
  b.node(2).log = &b.log();
  b.show_all();
  b.run(5s);
  CHECK(b.state(2) == membership::member);
  CHECK_FALSE(b.end_of(2).has_value()); // this incarnation was not asked to leave
  CHECK(b.voters() == ids({1, 2, 3}));
  b.lagging.clear();
  b.show_all();
  b.run(1s);
  CHECK(b.voters() == ids({1, 3, 4}));
  CHECK(b.events(2, node_event::kind::evicted, errc::removed) == 1);
  CHECK(b.state(2) == membership::failed);
}

TEST_CASE("a mark without a vote is never taken back") {
  auto now = membership_test::group(3, {1, 2});
  membership_test::at(now, 3).status = standing::evicted;
  const auto refused = apply(now, reinstate_member{{3}}, log_index{9});
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().code == errc::removed);
  now.voters = ids({1, 2, 3});
  const auto done = apply(now, reinstate_member{{3}}, log_index{9});
  REQUIRE(done.has_value());
  CHECK(find(*done, {3})->status == standing::present);
  CHECK(apply(*done, reinstate_member{{3}}, log_index{10}).value() == *done);
}

} // namespace reinstating_test
