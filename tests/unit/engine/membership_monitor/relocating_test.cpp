// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/entering/relocating.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

#include <string>

namespace relocating_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::drill;

namespace {

std::string address_of(drill& b, std::uint64_t who) {
  return find(b.content(), {who})->address;
}

} // namespace

TEST_CASE("the leader updates the address of a member that it has reached") {
  drill b{3};
  b.ask(2, peer_reached{{3}, "tcp:10.0.0.9:7000/3"}); // not the leader
  b.run(1s);
  CHECK(address_of(b, 3) != "tcp:10.0.0.9:7000/3");
  b.ask(1, peer_reached{{3}, "tcp:10.0.0.8:7000/3"});
  b.run(1s);
  CHECK(address_of(b, 3) == "tcp:10.0.0.8:7000/3");
  CHECK(b.line(1, decision::move) == "member 3 has moved to tcp:10.0.0.8:7000/3");
  CHECK(b.lines(1, decision::move) == 1);
}

TEST_CASE("two members swap their addresses") {
  drill b{3};
  b.ask(1, peer_reached{{2}, "a"});
  b.ask(1, peer_reached{{3}, "b"});
  b.run(1s);
  b.ask(1, peer_reached{{2}, "b"});
  b.ask(1, peer_reached{{3}, "a"});
  b.run(1s);
  CHECK(address_of(b, 2) == "b");
  CHECK(address_of(b, 3) == "a");
  CHECK(b.voters() == membership_test::ids({1, 2, 3}));
}

TEST_CASE("a node that the roster does not have is nobody's business") {
  drill b{3};
  b.ask(1, peer_reached{{9}, "a"});
  b.run(1s);
  CHECK(b.lines(1, decision::move) == 0);
}

TEST_CASE("a restarted leader corrects its own address whenever the roster has another one") {
  drill b{3};
  auto again = drill::options(1);
  again.returning = own_record{b.content().cluster, *find(b.content(), {1})};
  b.node(1).it = std::make_unique<monitor>(again, random_source{1});
  b.stop(3); // shows the log to the new monitor
  b.ask(1, peer_reached{{2}, "a"});
  b.run(1s);
  REQUIRE(address_of(b, 2) == "a");
  b.ask(1, peer_reached{{1}, "of an earlier start"});
  b.run(1s);
  CHECK(address_of(b, 1) == again.self.address);
}

} // namespace relocating_test
