// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/engine/raft_core/chunk_window.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>

namespace chunk_window_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

const auto start = instant{} + 1h;

/// Sends chunks of 10 bytes of an image of 1,000 while there is space. Returns their number.
int fill(chunk_window& window, instant now = start) {
  int sent = 0;
  for (; window.has_room(1'000, 40); ++sent)
    window.sent(10, now);
  return sent;
}

} // namespace

TEST_CASE("the chunks in flight double with each round trip, up to the window") {
  chunk_window window;
  for (const int expected : {1, 1, 2, 4, 4}) {
    CHECK(fill(window) == expected);
    window.confirmed(window.next(), start);
  }
}

TEST_CASE("a duplicated or late reply releases no chunk") {
  chunk_window window;
  fill(window);
  window.confirmed(10, start);
  fill(window);
  window.confirmed(10, start);
  window.confirmed(0, start);
  CHECK(fill(window) == 0);
}

TEST_CASE("a chunk is sent again only to a peer that answers otherwise (N9)") {
  chunk_window window;
  fill(window);
  window.look_for_loss(start, 300ms, 50ms, start + 10s); // silent: dead, or the link is slow
  window.look_for_loss(start + 60ms, 300ms, 50ms, start + 299ms);
  CHECK(fill(window) == 0);
  window.look_for_loss(start + 60ms, 300ms, 50ms, start + 300ms);
  CHECK(window.next() == 0);
  CHECK(fill(window) == 1);
}

TEST_CASE("a peer that has lost its chunks receives the image from the start") {
  chunk_window window;
  fill(window);
  window.confirmed(10, start);
  fill(window);
  window.confirmed(0, start);
  window.look_for_loss(start + 60ms, 300ms, 50ms, start + 300ms);
  CHECK(window.next() == 0);
}

TEST_CASE("the leader offers a refused snapshot less and less often") {
  chunk_window window;
  auto now = start;
  for (const interval wait : {300ms, 600ms, 1'200ms, 2'400ms, 2'400ms}) {
    REQUIRE(fill(window, now) == 1);
    window.confirmed(0, now);
    now += wait;
    window.look_for_loss(now, 300ms, 50ms, now - 1ms);
    CHECK_FALSE(window.has_room(1'000, 40));
    window.look_for_loss(now, 300ms, 50ms, now);
  }
}

} // namespace chunk_window_test
