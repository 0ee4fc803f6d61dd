// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/version_watch.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

#include <cstdint>

namespace version_watch_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::drill;

namespace {

/// Restarts node `id` at once, with its log, as a build that supports `version`.
void come_back(drill& b, std::uint64_t id, std::uint32_t version,
               std::uint32_t protocol = protocol_newest) {
  auto o = drill::options(id);
  o.returning = own_record{b.content().cluster, *find(b.content(), {id})};
  o.self = o.returning->self;
  o.self.machine_version = version;
  o.self.protocol_version = protocol;
  b.start(o);
  b.node(id).log = &b.log();
  b.show_all();
}

std::uint32_t shown(drill& b, std::uint64_t id) {
  return find(b.content(), {id})->machine_version;
}

} // namespace

TEST_CASE("U3: the roster shows the versions of the build with which a node restarted") {
  drill b{3};
  for (const std::uint64_t id : {2u, 3u, 1u}) {
    come_back(b, id, 2);
    b.run(200ms);
    CHECK(shown(b, id) == 2);
  }
  come_back(b, 3, 1); // a downgrade
  b.run(200ms);
  CHECK(shown(b, 3) == 1);
  b.order_at(1, use_machine_version{2});
  CHECK(b.outcome_at(1) == errc::version_unsupported);

  come_back(b, 3, 2);
  b.run(200ms);
  b.order_at(3, use_machine_version{2});
  b.run(100ms);
  CHECK(b.outcome_at(3) == errc::none);
  CHECK(b.content().machine_version == 2);
}

TEST_CASE("a node declares its version once, and repeats a lost declaration") {
  drill b{3};
  come_back(b, 2, 2);
  b.run(5s);
  CHECK(b.count_sent<order_request>(2) == 1);
  CHECK(b.lines(1, decision::instruction) == 1);

  b.loses = [](const letter& l) { return l.what.is<order_request>(); };
  come_back(b, 3, 2);
  b.run(500ms);
  CHECK(shown(b, 3) == 1);
  b.loses = {};
  b.run(200ms);
  CHECK(shown(b, 3) == 2);
}

TEST_CASE("a node that restarts with too old a build does not ask in vain") {
  drill b{3};
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    come_back(b, id, 2);
    b.run(200ms);
  }
  b.order_at(1, use_machine_version{2});
  b.run(100ms);
  REQUIRE(b.content().machine_version == 2);
  const auto asked = b.count_sent<order_request>(3);
  come_back(b, 3, 1);
  b.run(25s);
  CHECK(shown(b, 3) == 2);
  CHECK(b.count_sent<order_request>(3) == asked);
}

TEST_CASE("a new protocol version begins at an operator's request, after the last update") {
  drill b;
  auto founder = drill::founder(1);
  founder.self.protocol_version = protocol_oldest;
  b.start(founder);
  b.run(0ms);
  b.enter(2, 3);
  const auto request = [&] {
    b.order_at(2, use_protocol_version{});
    b.run(200ms);
    return b.outcome_at(2);
  };
  CHECK(request() == errc::version_unsupported);
  come_back(b, 1, 1);
  b.run(1min);
  CHECK(b.content().protocol_version == protocol_oldest);
  CHECK(request() == errc::none);
  CHECK(b.content().protocol_version == protocol_newest);
}

} // namespace version_watch_test
