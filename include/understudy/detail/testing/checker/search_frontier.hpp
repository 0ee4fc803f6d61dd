// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/testing/checker/configuration_pool.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace understudy::testing {

/// The configurations that a search has met, by the return that comes next.
class search_frontier {
public:
  search_frontier(std::size_t events, std::size_t width) : width_{width}, pools_(events) {}

  /// Adds a configuration whose next return is number `event`.
  void add(std::size_t event, std::span<const std::uint64_t> words) {
    auto& pool = pools_[event];
    if (!pool)
      pool = std::make_unique<configuration_pool>(width_);
    memory_ -= pool->memory();
    if (pool->add(words, comparisons_))
      furthest_ = std::max(furthest_, event);
    memory_ += pool->memory();
  }

  /// Takes one of the most advanced configurations.
  bool take_furthest(std::span<std::uint64_t> into) {
    for (; furthest_ > 0; --furthest_)
      if (take(furthest_, into))
        return true;
    return take(0, into);
  }

  /// Takes one of the least advanced configurations. Frees the pools of earlier returns.
  bool take_nearest(std::span<std::uint64_t> into) {
    for (; nearest_ < pools_.size(); ++nearest_) {
      if (take(nearest_, into))
        return true;
      if (pools_[nearest_])
        memory_ -= pools_[nearest_]->memory();
      pools_[nearest_].reset();
    }
    return false;
  }

  [[nodiscard]] std::size_t memory() const { return memory_; }
  /// Returns the number of comparisons between configurations.
  [[nodiscard]] std::uint64_t comparisons() const { return comparisons_; }

private:
  bool take(std::size_t event, std::span<std::uint64_t> into) {
    return pools_[event] && pools_[event]->take(into);
  }

  std::size_t width_;
  std::vector<std::unique_ptr<configuration_pool>> pools_;
  std::size_t furthest_ = 0;
  std::size_t nearest_ = 0;
  std::size_t memory_ = 0;
  std::uint64_t comparisons_ = 0;
};

} // namespace understudy::testing
