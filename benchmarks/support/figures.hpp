// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Measurements of single rounds, and statistics over several rounds.

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace benchmarks {

using seconds = std::chrono::duration<double>;
using milliseconds = std::chrono::duration<double, std::milli>;
using microseconds = std::chrono::duration<double, std::micro>;

/// The measurements of one round.
struct round_figures {
  seconds took{0};                                  ///< from the first request to the last reply
  seconds cpu{0};                                   ///< processor time of the whole process
  std::vector<std::chrono::nanoseconds> waits = {}; ///< latency of each successful request
  std::size_t failed = 0;
  std::string why = {}; ///< the first failure

  [[nodiscard]] double per_second() const {
    return static_cast<double>(waits.size()) / took.count();
  }
};

/// Returns the value that a share of `values` does not exceed; 0 if there are none.
template <class T> [[nodiscard]] T quantile(std::vector<T> values, double share) {
  if (values.empty())
    return T{};
  const auto last = static_cast<double>(values.size() - 1);
  const auto at = values.begin() + std::lround(share * last);
  std::ranges::nth_element(values, at);
  return *at;
}

template <class T> [[nodiscard]] T median(std::vector<T> values) {
  return quantile(std::move(values), 0.5);
}

/// Several rounds of one measurement.
class series {
public:
  void add(round_figures round) {
    rates_.push_back(round.per_second());
    cpu_.push_back(microseconds{round.cpu}.count() / static_cast<double>(round.waits.size()));
    waits_.insert(waits_.end(), round.waits.begin(), round.waits.end());
  }

  /// Returns the median rate of the rounds.
  [[nodiscard]] double per_second() const { return median(rates_); }
  /// Returns the processor time per request, as the median of the rounds.
  [[nodiscard]] microseconds cpu() const { return microseconds{median(cpu_)}; }
  /// Returns a quantile of the latencies of all rounds.
  [[nodiscard]] microseconds wait(double share) const { return quantile(waits_, share); }

private:
  std::vector<double> rates_;
  std::vector<double> cpu_;
  std::vector<std::chrono::nanoseconds> waits_;
};

} // namespace benchmarks
