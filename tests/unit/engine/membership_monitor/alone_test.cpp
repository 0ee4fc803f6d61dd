// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/alone.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace alone_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::drill;
using membership_test::ids;

namespace {

/// Restarts node 1 with `seeds` as the only voter of its cluster.
void resume_alone(drill& b, std::initializer_list<std::uint64_t> seeds) {
  auto o = drill::options(1, seeds);
  o.returning = own_record{b.content().cluster, b.content().members.front()};
  b.stop(1);
  b.start(o);
  b.node(1).log = &b.log();
  b.node(1).may_lead_alone = false; // the initial state of its core
  b.leaderless();
}

} // namespace

TEST_CASE("a node that resumes as the only voter leads at once if it knows no other node") {
  drill b{1};
  resume_alone(b, {});
  b.run(0ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("at a new address it waits for a reply from its former one") {
  drill b{1};
  auto o = drill::options(1, {});
  o.returning = own_record{b.content().cluster, b.content().members.front()};
  o.self.address = "elsewhere";
  b.stop(1);
  b.start(o);
  b.node(1).log = &b.log();
  b.node(1).may_lead_alone = false;
  b.leaderless();
  b.run(1s);
  CHECK_FALSE(b.node(1).may_lead_alone);
  b.ask(1, peer_reached{{1}, "elsewhere"});
  b.run(0ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("it asks the nodes that it knows, and takes silence for consent after two seconds") {
  drill b{1};
  resume_alone(b, {8, 9});
  b.run(1'900ms);
  CHECK_FALSE(b.node(1).may_lead_alone);
  b.run(200ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("it leads as soon as all of them have answered") {
  drill b{1};
  b.start(drill::options(9, {8}));
  resume_alone(b, {9});
  b.run(100ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("it does not lead while another leader of its cluster answers") {
  drill b{1};
  resume_alone(b, {9});
  for (int i = 0; i < 10; ++i) {
    b.tell(9, 1, census_reply{.cluster = b.content().cluster, .members = 3, .leader = {9}});
    b.run(1s);
    CHECK_FALSE(b.node(1).may_lead_alone);
  }
  b.run(2s);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("it may take over from a listener that leads, once it has caught up with it") {
  drill b{1};
  auto o = drill::options(1, {9});
  o.returning = own_record{b.content().cluster, b.content().members.front()};
  lone_voter voter{std::make_shared<const monitor_inputs>(o)};
  core_view view{.leader = {9}, .leader_commit = {20}};
  view.newest = {{5}, std::make_shared<const configuration>(b.content())};
  const auto may_lead_with = [&](log_index commit) {
    const instant now{1h};
    outbox out;
    view.commit = commit;
    voter.heard({9}, {.cluster = b.content().cluster, .leader = {9}, .committed = {5}}, view, now,
                out);
    voter.pump(view, {o.self.id, o.contacts}, now, out);
    return !out.notices.empty() && out.notices.front().get<lead_alone>().allowed;
  };
  CHECK_FALSE(may_lead_with({19}));
  CHECK(may_lead_with({20}));
}

TEST_CASE("a member's report of another leader may be out of date") {
  drill b{1};
  resume_alone(b, {9});
  b.tell(9, 1, census_reply{.cluster = b.content().cluster, .members = 3, .leader = {7}});
  b.run(100ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("an old copy of the data does not lead while a member with a newer roster answers") {
  drill b{1};
  resume_alone(b, {9});
  for (int i = 0; i < 10; ++i) {
    b.tell(9, 1,
           census_reply{
               .cluster = b.content().cluster, .members = 3, .leader = {7}, .committed = {50}});
    b.run(1s);
    CHECK_FALSE(b.node(1).may_lead_alone);
  }
}

TEST_CASE("a name of several addresses is asked at all of them") {
  drill b{1};
  resume_alone(b, {100});
  b.ask(1, seed_places{{100}, ids({1, 8, 9})});
  b.tell(8, 1, census_reply{});
  b.run(100ms);
  CHECK_FALSE(b.node(1).may_lead_alone);
  b.tell(9, 1, census_reply{});
  b.run(100ms);
  CHECK(b.node(1).may_lead_alone);
}

TEST_CASE("the only member of a cluster takes no writes once it meets another one") {
  drill b{1};
  b.tell(9, 1, census_reply{.cluster = {5}, .members = 3, .leader = {9}});
  CHECK_FALSE(b.node(1).may_lead_alone);
  CHECK(b.obstacle(1).code == errc::cluster_exists);
  CHECK(b.events(1, node_event::kind::enter_failed, errc::cluster_exists) == 1);
  b.run(1min);
  CHECK_FALSE(b.node(1).may_lead_alone);

  drill with_others{3};
  with_others.tell(9, 1, census_reply{.cluster = {5}, .members = 3, .leader = {9}});
  CHECK(with_others.node(1).may_lead_alone);
}

} // namespace alone_test
