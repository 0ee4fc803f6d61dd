// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <numeric>

namespace understudy {

/// Counts durations in fixed buckets from 25 µs to an hour. Not thread-safe.
struct latency_histogram {
  /// The longest duration of each bucket, in seconds.
  static constexpr std::array bounds{25e-6, 50e-6, 100e-6, 250e-6, 500e-6, 0.001, 0.0025, 0.005,
                                     0.01,  0.025, 0.05,   0.1,    0.25,   0.5,   1.0,    2.5,
                                     5.0,   10.0,  30.0,   60.0,   300.0,  900.0, 3600.0};

  /// Each duration is in one bucket. The last bucket has the durations above all bounds.
  std::array<std::uint64_t, bounds.size() + 1> buckets = {};
  double sum_seconds = 0;

  /// Counts `times` events, each of which took `duration`.
  void add(interval duration, std::uint64_t times = 1) {
    const auto seconds = std::chrono::duration<double>{std::max(duration, interval{0})}.count();
    std::size_t bucket = 0;
    while (bucket < bounds.size() && bounds[bucket] < seconds)
      ++bucket;
    buckets[bucket] += times;
    sum_seconds += seconds * static_cast<double>(times);
  }

  [[nodiscard]] std::uint64_t count() const {
    return std::accumulate(buckets.begin(), buckets.end(), std::uint64_t{0});
  }
};

} // namespace understudy
