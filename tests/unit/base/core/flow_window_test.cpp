// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/tools/flow_window.hpp>

#include <doctest/doctest.h>

#include <vector>

namespace flow_window_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

constexpr interval backlog = 75ms;

/// A receiver that takes `base`, and `cost` for each item.
struct receiver {
  interval base = 1ms;
  interval cost = 1ms;
  std::size_t item_bytes = 100;
  detail::flow_window window = {};
  instant now{1h};

  /// Fills the window for some rounds, and returns the number of items in the last round.
  std::size_t play(int rounds, bool serves = true, std::size_t offered = 10'000) {
    std::vector<detail::flow_window::share> open;
    for (; rounds > 0; --rounds) {
      for (open.clear(); window.has_space() && open.size() < offered;)
        open.push_back(window.add(item_bytes));
      window.begin_round(now);
      now += base + cost * std::ssize(open);
      for (const auto one : open)
        window.remove(one, serves);
      window.measure(backlog, now);
    }
    return open.size();
  }
};

} // namespace

TEST_CASE("a window settles at the work of its backlog, whatever an item costs") {
  for (const interval cost : {20us, 1'000us, 10'000us})
    for (const std::size_t size : {100u, 500'000u}) {
      receiver it{.cost = cost, .item_bytes = size};
      it.play(1, true, 1);
      const auto work = cost * static_cast<int>(it.play(20));
      CHECK(work >= backlog * 2 / 3);
      CHECK(work <= 2 * backlog);
    }
}

TEST_CASE("a long round trip opens the window within two rounds") {
  receiver it{.base = 80ms, .cost = 1us};
  it.play(1, true, 1);
  CHECK(it.play(2) >= 1'024);
}

TEST_CASE("a first item that waits behind the burst of another sender does not become the base") {
  receiver it{.base = 1s, .cost = 1ms};
  it.play(1, true, 1);
  it.base = 1ms;
  it.cost = 20ms;
  CHECK(it.cost * static_cast<int>(it.play(20)) <= 3 * backlog);
}

TEST_CASE("at a long round trip, cheap bytes grow fourfold in each round") {
  receiver it{.base = 80ms, .cost = 1ms, .item_bytes = 500'000};
  CHECK(it.play(4) >= 32);
}

TEST_CASE("at a long round trip, no round of large items exceeds the backlog while they grow") {
  for (const interval cost : {1ms, 5ms, 20ms, 70ms}) {
    receiver it{.base = 80ms, .cost = cost, .item_bytes = 500'000};
    for (int i = 0; i < 6; ++i) // the base contains one item, and the last item may be too large
      CHECK(cost * (static_cast<int>(it.play(1)) - 2) <= backlog);
  }
}

TEST_CASE("a delay that less work does not shorten becomes the base") {
  for (const interval base : {80ms, 200ms}) {
    receiver it{.cost = 100us};
    const auto before = it.play(10);
    it.base = base;
    CHECK(it.play(25) >= before * 2 / 3);
  }
}

TEST_CASE("syncs of uneven length leave the window open") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    random_source chance{seed};
    receiver it{.cost = 1us};
    std::size_t served = 0;
    for (int i = 0; i < 120; ++i) {
      it.base = 10ms + 1ms * static_cast<int>(chance.below(300));
      const auto items = it.play(1, true, 200);
      served += i < 20 ? 0 : items;
    }
    CHECK(served >= 100 * 200 * 9 / 10);
  }
}

TEST_CASE("uneven syncs beside a real bottleneck do not ratchet the rounds up") {
  random_source chance{1};
  receiver it{.cost = 1ms};
  for (int i = 0; i < 5'000; ++i) {
    it.base = 10ms + 1ms * static_cast<int>(chance.below(300));
    REQUIRE(it.cost * static_cast<int>(it.play(1)) <= 20 * backlog);
  }
}

TEST_CASE("a cut that shortens no round is undone") {
  receiver it{.cost = 1us};
  it.play(5, true, 1'000);
  it.base = 400ms;
  CHECK(it.play(2, true, 1'000) < 500);
  CHECK(it.play(3, true, 1'000) == 1'000);
}

TEST_CASE("a new window stays open if its first rounds are long by chance") {
  receiver it{.base = 16ms, .cost = 0us};
  it.play(1, true, 1);
  for (const interval base : {440ms, 260ms, 200ms, 210ms, 120ms, 220ms, 220ms, 190ms}) {
    it.base = base;
    it.play(1);
  }
  CHECK(it.window.limit().items >= detail::flow_window::first_limit.items / 2);
}

TEST_CASE("one pause in the first rounds does not widen the backlog") {
  receiver it;
  it.play(2);
  it.base = 1s;
  it.play(1, true, 1);
  it.base = 1ms;
  CHECK(it.cost * static_cast<int>(it.play(5)) <= 2 * backlog);
}

TEST_CASE("two steps of the cost close an older window at once") {
  receiver it{.cost = 100us};
  it.play(20);
  it.cost = 800us;
  it.play(2);
  it.cost = 4'800us;
  CHECK(it.cost * static_cast<int>(it.play(4)) <= 2 * backlog);
}

TEST_CASE("costlier items are not taken for chance") {
  receiver it{.cost = 10us};
  it.play(20);
  it.cost = 1ms;
  CHECK(it.cost * static_cast<int>(it.play(40)) <= 2 * backlog);
}

TEST_CASE("items that take longer than the backlog do not ratchet the window up") {
  receiver it{.cost = 200ms, .item_bytes = 1'000'000};
  for (int i = 0; i < 100; ++i)
    CHECK(it.play(1) <= 2);
}

TEST_CASE("one pause leaves the first limit, and does not count as the latency") {
  receiver it{.cost = 100us};
  it.play(10);
  it.base = 5s;
  it.play(1, true, 1);
  CHECK(it.window.limit().items == detail::flow_window::first_limit.items);
  CHECK(it.window.latency() < 2 * backlog);
}

TEST_CASE("an idle window forgets its latency") {
  receiver it{.base = 2s};
  it.play(2);
  CHECK(it.window.latency() > 2s);
  it.window.measure(backlog, it.now + 1s);
  CHECK(it.window.latency() == 0s);
}

TEST_CASE("quick refusals do not open the window") {
  receiver it{.cost = 0us};
  CHECK(it.play(5, false) == detail::flow_window::first_limit.items);
}

} // namespace flow_window_test
