// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/commit_timer.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/group.hpp"

namespace commit_timer_test {

using namespace understudy;
using namespace support;

TEST_CASE("each entry counts once, with the time until its whole batch is committed") {
  commit_timer timer;
  latency_histogram h;
  timer.appended({3}, 3, instant{1s});
  timer.appended({5}, 2, instant{2s});
  timer.committed({4}, instant{3s}, h);
  CHECK(h.count() == 3);
  timer.committed({5}, instant{7s}, h);
  timer.committed({5}, instant{9s}, h);
  CHECK(h.count() == 5);
  CHECK(h.sum_seconds == 3 * 2 + 2 * 5);
}

TEST_CASE("the leader measures how long a proposal waits for the quorum") {
  group g{made_of({1, 2}, {1, 2})};
  g.elect(1);
  g.hold<append_reply>(2, 1);
  g.propose(1, "x");
  g.pass_time(20ms);
  const auto& measured = g[1].state().counts.commit_latency;
  CHECK(measured.count() == 0);
  g.release();
  CHECK(measured.count() == 1);
  CHECK(measured.sum_seconds == doctest::Approx(0.02));
  CHECK(g[2].state().counts.commit_latency.count() == 0);
}

} // namespace commit_timer_test
