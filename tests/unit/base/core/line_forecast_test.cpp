// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/line_forecast.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <memory>

namespace line_forecast_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct fixture {
  /// Serves `count` waiting calls together, after `pause`.
  void serve(interval pause, int count = 1) {
    for (now += pause; count > 0; --count)
      line.note_turn(start, now);
  }

  /// Ends `count` calls whose callers have left after `waited`, or have stayed if that is 0.
  void end(int count, interval waited = {}, bool was_served = true) {
    for (; count > 0; --count)
      line.note_end({1, std::make_shared<std::atomic<interval>>(waited)}, now - waited, was_served);
  }

  [[nodiscard]] bool is_limited() const { return line.wait_max(now) < interval::max(); }

  const instant start{1h};
  instant now = start;
  detail::line_forecast line;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "the pace of a line ignores one stall, and follows a lasting change") {
  serve(3s);
  CHECK(line.time_for(100) == 0s);
  serve(10ms);
  CHECK(line.time_for(100) == 1s);
  for (int i = 0; i < 60; ++i)
    serve(50ms);
  CHECK(line.time_for(100) == 5s);
}

TEST_CASE_FIXTURE(fixture, "calls that leave in batches have about their mean pace") {
  for (int i = 0; i < 35; ++i)
    serve(100ms, 20);
  CHECK(line.time_for(200) > 875ms);
  CHECK(line.time_for(200) <= 1s);
}

TEST_CASE_FIXTURE(fixture, "the time without waiting calls does not slow the pace") {
  for (int i = 0; i < 5; ++i) {
    now += 1min;
    line.note_turn(now - 10ms, now);
  }
  CHECK(line.time_for(1) == 10ms);
}

TEST_CASE_FIXTURE(fixture, "many hang-ups limit the wait, and refusals do not renew that limit") {
  end(7, 2s);
  CHECK_FALSE(is_limited());
  end(100, 0s, false);
  end(1, 2s);
  CHECK(line.wait_max(now) == 1'750ms);
  now += 4'999ms;
  end(100, 0s, false);
  CHECK(is_limited());
  now += 1ms;
  CHECK_FALSE(is_limited());
}

TEST_CASE_FIXTURE(fixture, "an empty line takes a call, however long that call will take") {
  end(8, 2s);
  CHECK_FALSE(line.turns_away(0, 1h, now));
  CHECK(line.turns_away(1, 1h, now));
}

TEST_CASE_FIXTURE(fixture, "early hang-ups teach nothing, and neither do those of a few callers") {
  end(1'000, 950ms);
  for (int i = 0; i < 1'000; ++i) {
    end(1, 2s);
    end(4);
  }
  CHECK_FALSE(is_limited());
}

} // namespace line_forecast_test
