// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>

#include <doctest/doctest.h>

#include "drill.hpp"

namespace silences_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::durable_drill;

TEST_CASE("new terms do not postpone the eviction of a silent member") {
  durable_drill b{4};
  b.stop(4);
  for (int term = 0; term < 3; ++term) {
    b.run(3s);
    CHECK(b.listed(4));
    b.lead(1);
  }
  b.run(3s);
  CHECK_FALSE(b.listed(4));
}

TEST_CASE("a new leader gives each member the time for one contact") {
  durable_drill b{4};
  b.silent = {{4}};
  b.run(8'900ms);
  b.lead(1);
  b.run(250ms);
  b.silent = {};
  b.run(1min);
  CHECK(b.listed(4));
}

TEST_CASE("a leader reports silence only while there is some") {
  durable_drill b{4};
  b.run(1min);
  CHECK(b.count_sent<silence_report>(1) == 0);
  b.stop(4);
  b.run(3s);
  CHECK(b.count_sent<silence_report>(1) > 0);
}

} // namespace silences_test
