// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/settings_watch.hpp>

#include <doctest/doctest.h>

#include "bench.hpp"

namespace settings_watch_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::bench;

TEST_CASE("other settings than the cluster's are named, and the cluster's are used") {
  bench b;
  b.start(bench::founder(1, 3));
  auto o = bench::options(2, {1});
  o.rules = {.max_voters = 7};
  b.start(o);
  b.run(1s);
  CHECK(b.state(2) == membership::member);
  REQUIRE(b.events(2, node_event::kind::settings_differ, errc::settings_differ) == 1);
  for (const auto& e : b.node(2).events)
    if (e.what == node_event::kind::settings_differ)
      CHECK(e.detail == "max_voters is 3 in the cluster, but 7 on this node");
  CHECK(b.events(1, node_event::kind::settings_differ, errc::settings_differ) == 0);
  b.change(set_rules{{.max_voters = 7}});
  b.run(1s);
  CHECK(b.events(1, node_event::kind::settings_differ, errc::settings_differ) == 1);
  CHECK(b.events(2, node_event::kind::settings_differ, errc::settings_differ) == 1);
}

TEST_CASE("a min_voters that nobody has chosen may differ from the cluster's") {
  bench b;
  b.start(bench::founder(1));
  for (const std::uint64_t id : {2U, 3U}) {
    auto o = bench::options(id, {1});
    o.rules.min_voters = 1;
    o.compares_min_voters = id == 3;
    b.start(o);
  }
  b.run(1s);
  CHECK(b.events(2, node_event::kind::settings_differ, errc::settings_differ) == 0);
  CHECK(b.events(3, node_event::kind::settings_differ, errc::settings_differ) == 1);
}

TEST_CASE("a setting without a flag may differ from the cluster's, unless the program has set it") {
  bench b;
  b.start(bench::founder(1));
  b.run(1s);
  b.change(set_rules{{.sessions_max = 20}});
  auto chosen = bench::options(3, {1});
  chosen.rules.sessions_max = 30;
  b.start(bench::options(2, {1}));
  b.start(chosen);
  b.run(1s);
  CHECK(b.events(2, node_event::kind::settings_differ, errc::settings_differ) == 0);
  CHECK(b.events(3, node_event::kind::settings_differ, errc::settings_differ) == 1);
}

TEST_CASE("a program's own default may differ from the cluster's setting") {
  bench b;
  b.start(bench::founder(1));
  auto o = bench::options(2, {1});
  o.rules.command_bytes_max = o.default_rules.command_bytes_max = 4 << 20;
  b.start(o);
  b.run(1s);
  REQUIRE(b.state(2) == membership::member);
  CHECK(b.events(2, node_event::kind::settings_differ, errc::settings_differ) == 0);
}

} // namespace settings_watch_test
