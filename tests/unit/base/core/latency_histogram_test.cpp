// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/tools/latency_histogram.hpp>

#include <doctest/doctest.h>

namespace latency_histogram_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("a bucket includes its bound, and a longer duration goes to the next bucket") {
  for (std::size_t i = 0; i < latency_histogram::bounds.size(); ++i) {
    const auto bound = std::chrono::round<interval>(latency_histogram::bounds[i] * 1s);
    latency_histogram h;
    h.add(bound);
    h.add(bound + 1ns, 2);
    CHECK(h.buckets[i] == 1);
    CHECK(h.buckets[i + 1] == 2);
    CHECK(h.count() == 3);
  }
}

TEST_CASE("the sum of durations neither overflows nor decreases") {
  latency_histogram h;
  h.add(1h, 1'000'000'000);
  h.add(-1s);
  CHECK(h.sum_seconds == 3.6e12);
  CHECK(h.buckets.front() == 1);
}

} // namespace latency_histogram_test
