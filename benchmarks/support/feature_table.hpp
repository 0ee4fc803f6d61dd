// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Collects the costs of features at two sizes, and prints them as one table.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <print>
#include <string>
#include <vector>

namespace benchmarks {

using item_cost = std::chrono::duration<double, std::micro>;

[[nodiscard]] inline item_cost time_of(const std::function<void()>& work) {
  const auto began = std::chrono::steady_clock::now();
  work();
  return std::chrono::steady_clock::now() - began;
}

inline constexpr std::size_t feature_callers = 32;

/// Calls `one(item)` for each item below `count`, in `feature_callers` threads.
inline void share_items(std::size_t count, const std::function<void(std::size_t)>& one) {
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> all(feature_callers);
  for (auto& caller : all)
    caller = std::async(std::launch::async, [&] {
      for (auto item = next++; item < count; item = next++)
        one(item);
    });
  for (auto& caller : all)
    caller.get();
}

struct feature_row {
  std::string feature;
  std::string interface;
  item_cost usual; ///< of one item
  item_cost large; ///< of one item among ten times as many

  /// Single runs vary by half, so only a doubling counts.
  [[nodiscard]] bool outgrows_input() const { return large > 2 * usual; }
};

/// `plain` is the cost of a plain command.
inline void print_table(std::vector<feature_row> rows, item_cost plain) {
  std::ranges::sort(rows, std::greater{}, &feature_row::large);
  std::println("{:<28}{:<9}{:>9}{:>9}{:>12}", "feature", "through", "usual", "large", "items/s");
  for (const auto& one : rows)
    std::println("{:<28}{:<9}{:>9.2f}{:>9.2f}{:>12.0f}{}", one.feature, one.interface,
                 one.usual / plain, one.large / plain, std::chrono::seconds{1} / one.large,
                 one.outgrows_input() ? "  grows faster than its input" : "");
}

} // namespace benchmarks
