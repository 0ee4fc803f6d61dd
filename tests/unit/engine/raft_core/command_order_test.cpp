// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/command_order.hpp>

#include <doctest/doctest.h>

#include <cstdint>

namespace command_order_test {

using namespace understudy;

namespace {

struct fixture {
  bool admits(std::uint64_t number, std::uint64_t answered_below, session_id session = {7}) {
    return order.admits({session, {number}, {answered_below}, {}}, {number}, rules);
  }

  settings rules;
  detail::command_order order;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a leader begins with the oldest open command of each session") {
  CHECK_FALSE(admits(6, 5));
  CHECK(admits(5, 5));
  CHECK_FALSE(admits(7, 5));
  CHECK_FALSE(admits(6, 5, {8}));
  CHECK(admits(6, 5));
  CHECK(admits(5, 5)); // a retry
  CHECK(admits(7, 5));
}

TEST_CASE_FIXTURE(fixture, "a command beyond the window does not let its successor pass") {
  rules.session_window = 2;
  CHECK(admits(1, 1));
  CHECK(admits(2, 1));
  CHECK_FALSE(admits(3, 1));
  CHECK_FALSE(admits(4, 3));
}

TEST_CASE_FIXTURE(fixture, "after many other sessions, a sender repeats its oldest open command") {
  rules.sessions_max = 2;
  CHECK(admits(1, 1));
  for (std::uint64_t other = 10; other < 20; ++other)
    CHECK(admits(1, 1, {other}));
  CHECK_FALSE(admits(2, 1));
  CHECK(admits(1, 1));
  CHECK(admits(2, 1));
}

} // namespace command_order_test
