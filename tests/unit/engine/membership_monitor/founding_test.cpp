// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/founding.hpp>

#include <doctest/doctest.h>

#include "bench.hpp"

namespace founding_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::bench;
using membership_test::ids;

namespace {

monitor_inputs founder_with_seeds(std::uint64_t id, std::initializer_list<std::uint64_t> seeds) {
  auto o = bench::founder(id);
  o.contacts = ids(seeds);
  return o;
}

} // namespace

TEST_CASE("S8: a founder that knows no other node leads a cluster of one immediately") {
  bench b;
  b.start(bench::founder(1, 7));
  b.run(0ms);
  REQUIRE(b.clusters() == 1);
  CHECK(b.content().cluster);
  CHECK(b.content().rules.max_voters == 7);
  CHECK(b.content().voters == ids({1}));
  REQUIRE(b.content().members.size() == 1);
  CHECK(b.content().members[0].entered == log_index{1});
  CHECK(b.content().members[0].address == "host1");
  CHECK(b.state(1) == membership::member);
  CHECK(b.events(1, node_event::kind::entered) == 1);
  b.run(1min);
  CHECK(b.clusters() == 1);
}

TEST_CASE("a new cluster uses all that its founder knows of the machine") {
  auto o = bench::founder(1);
  o.self.machine_version = 3;
  bench b;
  b.start(o);
  b.run(0ms);
  CHECK(b.content().machine_version == 3);
  b.start(bench::options(2, {1})); // supports only version 1
  b.run(1s);
  CHECK(b.state(2) == membership::failed);
  CHECK(b.obstacle(2).code == errc::version_unsupported);
  CHECK(b.obstacle(2).detail
        == "the cluster uses version 3 of the state machine, but member 2 knows it only up to "
           "version 1: update the node");
  CHECK(b.content().members.size() == 1);
}

TEST_CASE("cluster ids come from the generator: another seed, another cluster") {
  const auto options = bench::founder(1);
  random_source one{1}, other{2};
  CHECK(first_configuration(options, one).cluster != first_configuration(options, other).cluster);
}

TEST_CASE("B3: silence is no answer: a founder waits for each of its seeds") {
  bench b;
  b.start(founder_with_seeds(1, {2, 3}));
  b.start(bench::options(2, {1}));
  b.run(1min);
  CHECK(b.clusters() == 0);
  CHECK(b.state(1) == membership::founding);
  CHECK(b.obstacle(1).code == errc::no_seed_answers);
  CHECK(b.obstacle(1).detail.starts_with("1 of 2 seed addresses do not reply"));
  CHECK(b.events(1, node_event::kind::enter_failed, errc::no_seed_answers) >= 2);
  b.start(bench::options(3, {1}));
  b.run(4s);
  CHECK(b.clusters() == 1);
  CHECK(b.content().members.size() == 3);
}

TEST_CASE("an answer counts for a second: seeds that answered and went silent are waited for") {
  bench b;
  b.start(founder_with_seeds(1, {2, 3}));
  b.start(bench::options(2, {1}));
  b.run(2s);
  b.stop(2);
  b.run(1'100ms);
  b.start(bench::options(3, {1}));
  b.run(1min);
  CHECK(b.clusters() == 0);
}

TEST_CASE("a founder founds when every seed has said for two seconds that it knows no cluster") {
  bench b;
  b.start(bench::options(2, {1}));
  b.start(bench::options(3, {1}));
  b.start(founder_with_seeds(1, {1, 2, 3}));
  b.run(1'900ms);
  REQUIRE(b.clusters() == 0);
  b.run(300ms);
  REQUIRE(b.clusters() == 1);
  CHECK(b.state(1) == membership::member);
}

TEST_CASE("B13: a node with found set enters the cluster that a seed knows") {
  bench b;
  b.start(bench::founder(1));
  b.start(bench::options(2, {1}));
  b.run(1s);
  b.start(founder_with_seeds(3, {9, 2})); // 9 is silent, 2 a listener
  b.run(1s);
  CHECK(b.clusters() == 1);
  CHECK(b.state(3) == membership::member);
  CHECK(b.content().members.size() == 3);
}

TEST_CASE("the two seconds begin with the first reply of a seed, not with the first request") {
  bench b;
  b.start(founder_with_seeds(1, {2}));
  b.run(10s);
  b.start(bench::options(2, {1}));
  b.run(1'900ms);
  CHECK(b.clusters() == 0);
  b.run(2s);
  CHECK(b.clusters() == 1);
}

TEST_CASE("a founder waits when a seed reports a cluster that it only enters") {
  bench b;
  b.start(founder_with_seeds(1, {2}));
  b.tell(2, 1, census_reply{.cluster = {5}, .leader = {9}});
  CHECK(b.state(1) == membership::founding); // the cluster may be lost
  b.tell(2, 1, census_reply{.cluster = {5}, .members = 1, .leader = {2}});
  CHECK(b.state(1) == membership::entering);
}

TEST_CASE("a node forgets the cluster that it enters when no seed is a member any more") {
  bench b;
  b.start(bench::options(2, {1, 3}));
  const auto reported = [&b] {
    b.tell(9, 2, census_request{.founding = true});
    return b.sent.back().what.get<census_reply>().cluster;
  };
  b.tell(1, 2, census_reply{.cluster = {5}, .members = 2, .leader = {1}});
  b.tell(3, 2, census_reply{});
  CHECK(reported() == cluster_id{5});
  b.tell(1, 2, census_reply{});
  CHECK(reported() == cluster_id{});
}

TEST_CASE("a cluster without a leader is a cluster all the same") {
  bench b;
  b.start(bench::founder(1));
  b.run(0ms);
  b.lead(0);
  b.start(founder_with_seeds(3, {1}));
  b.run(5s);
  CHECK(b.state(3) == membership::entering);
  b.lead(1);
  b.run(2s);
  CHECK(b.state(3) == membership::member);
  CHECK(b.clusters() == 1);
}

TEST_CASE("a cluster that may yet be forgotten keeps a founder waiting, and is nothing to enter") {
  bench b;
  b.commits = false;
  b.start(bench::founder(1));
  b.run(0ms);
  b.start(founder_with_seeds(3, {1}));
  b.run(5s);
  CHECK(b.state(3) == membership::founding);
  b.stop(1); // before its first entry was stored
  b.commits = true;
  b.start(bench::options(1, {3}));
  b.run(5s);
  REQUIRE(b.clusters() == 2);
  CHECK(b.content(1).members.size() == 2);
}

TEST_CASE("of two founders that see each other, the one with the smaller id founds") {
  for (auto delay : {0ms, 20ms, 200ms, 900ms}) {
    for (bool smaller_first : {true, false}) {
      CAPTURE(delay.count());
      CAPTURE(smaller_first);
      bench b;
      b.start(founder_with_seeds(smaller_first ? 1 : 2, {smaller_first ? 2u : 1u}));
      b.run(delay);
      b.start(founder_with_seeds(smaller_first ? 2 : 1, {smaller_first ? 1u : 2u}));
      b.run(5s);
      REQUIRE(b.clusters() == 1);
      CHECK(b.content().members.front().id == member_id{1});
      CHECK(b.state(1) == membership::member);
      CHECK(b.state(2) == membership::member);
    }
  }
}

TEST_CASE("founders that do not know each other hear of each other from a common seed") {
  bench b;
  b.start(founder_with_seeds(1, {3}));
  b.start(founder_with_seeds(2, {3}));
  b.start(bench::options(3, {4}));
  b.run(10s);
  REQUIRE(b.clusters() == 1);
  for (std::uint64_t id = 1; id <= 3; ++id)
    CHECK(b.state(id) == membership::member); // the founder has notified 3
}

TEST_CASE("B1: founders that only share a seed make one cluster, whoever starts when") {
  for (auto delay = 0ms; delay <= 4s; delay += 70ms) {
    CAPTURE(delay.count());
    bench b;
    b.delay_max = 400ms; // 3 learns of the new cluster late
    b.start(bench::options(3, {9}));
    b.start(founder_with_seeds(2, {3}));
    b.run(delay);
    b.start(founder_with_seeds(1, {3})); // would go first
    b.run(20s);
    REQUIRE(b.clusters() == 1);
    CHECK(b.content().members.size() == 3);
  }
}

TEST_CASE("a founder that was asked by a smaller one waits for its cluster, and is told of it") {
  bench b;
  b.start(founder_with_seeds(1, {2}));
  b.start(founder_with_seeds(2, {9}));
  b.run(5s);
  REQUIRE(b.clusters() == 1);
  CHECK(b.state(1) == membership::member);
  CHECK(b.state(2) == membership::member);
}

TEST_CASE("a founder does not wait for a smaller one that has started again under a larger id") {
  bench b;
  b.start(founder_with_seeds(2, {100}));
  b.start(founder_with_seeds(1, {2}));
  b.ask(2, seed_met{{100}, {1}});
  b.silent = {{1}}; // it lost power, so its peers get no notification
  b.run(1s);
  b.stop(1);
  b.silent.clear();
  b.start(founder_with_seeds(100, {2})); // the process that answers at the seed from now on
  b.ask(2, seed_met{{100}, {100}});
  b.run(5s);
  REQUIRE(b.clusters() == 1);
  CHECK(b.content().members.front().id == member_id{2});
  CHECK(b.state(100) == membership::member);
}

TEST_CASE("B1: nothing crosses between two clusters") {
  bench b;
  b.start(bench::founder(1));
  b.start(bench::founder(2));
  b.run(2s);
  REQUIRE(b.clusters() == 2);
  const auto one = b.content(0).cluster;
  const auto other = b.content(1).cluster;
  CHECK(one != other);
  // A node configured for one cluster is refused by the other, and receives the reason.
  auto lost = bench::options(3, {2});
  lost.cluster = one;
  b.start(lost);
  b.run(1s);
  CHECK(b.obstacle(3).code == errc::cluster_mismatch);
  b.tell(4, 2, enter_request{.cluster = one, .newcomer = bench::options(4).self});
  const auto* answer = b.sent.back().what.as<enter_reply>();
  REQUIRE(answer != nullptr);
  CHECK(answer->code == errc::cluster_mismatch);
  // A node with seeds in both clusters cannot choose.
  b.start(bench::options(5, {1, 2}));
  b.run(1s);
  CHECK(b.obstacle(5).code == errc::cluster_mismatch);
  CHECK(b.content(1).members.size() == 1);
}

TEST_CASE("a founder waits for every address that a seed's name resolves to") {
  bench b;
  b.start(bench::options(2, {1}));
  b.start(founder_with_seeds(1, {100}));
  b.ask(1, seed_places{{100}, ids({2, 3})});
  b.run(300ms);
  CHECK(b.clusters() == 0); // 3 has not answered
  b.start(bench::options(3, {1}));
  b.run(4s);
  CHECK(b.clusters() == 1);
}

TEST_CASE("a name that has only the founder's own address is looked at for some seconds") {
  bench b;
  b.start(founder_with_seeds(1, {100}));
  b.ask(1, seed_places{{100}, ids({7})});
  b.ask(1, seed_met{{7}, {1}});
  b.run(2'900ms);
  CHECK(b.clusters() == 0);
  b.run(200ms);
  CHECK(b.clusters() == 1);
}

TEST_CASE("a seed's reply stops counting when its connection breaks") {
  const auto founds = [](bool breaks) {
    bench b;
    b.start(bench::options(2, {1}));
    b.start(founder_with_seeds(1, {2}));
    b.run(1'900ms);
    if (breaks)
      b.lose_link(1, 2);
    b.run(300ms);
    return b.clusters() == 1;
  };
  CHECK(founds(false));
  CHECK_FALSE(founds(true));
}

TEST_CASE("a founder tells a seed outside its new cluster of it, but only for a while") {
  bench b;
  b.start(bench::options(2, {9}));
  b.loses = [](const letter& l) { return l.what.is<enter_request>(); };
  b.start(founder_with_seeds(1, {2}));
  b.run(3s);
  REQUIRE(b.clusters() == 1);
  b.stop(2);
  const auto early = b.count_sent<census_reply>(1);
  b.run(10min);
  const auto late = b.count_sent<census_reply>(1);
  CHECK(late > early);
  b.run(10min);
  CHECK(b.count_sent<census_reply>(1) == late);
}

} // namespace founding_test
