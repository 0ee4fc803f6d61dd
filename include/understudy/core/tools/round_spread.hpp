// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Measures by how much chance can lengthen a round of a `flow_window`.

#include <understudy/core/time.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

namespace understudy::detail {

/// More load never makes a round shorter. So if one of two rounds is longer without more load,
/// chance has caused the difference. The window's own changes thus add nothing to the spread.
///
/// That needs two such pairs, and a new window may be closed by then. So its first rounds count
/// sooner. Later ones do not, because their items may have become costlier since an earlier round.
class round_spread {
public:
  /// `base` is the time of a round without load.
  void add(std::size_t items, std::size_t bytes, interval took, interval base) {
    round added{items, bytes, took};
    const auto early = count_ < recent_.size() ? 2 * beyond_load(added, base) : interval{0};
    interval largest{0};
    interval second{0}; // one pause shows no uneven disk
    for (auto& one : recent_) {
      // A later round can also be longer because its items cost more, so that counts less.
      if (one.items <= items + items / 8 && one.bytes <= bytes + bytes / 8)
        one.by_chance = std::max(one.by_chance, 2 * (one.took - took));
      else if (items <= one.items * 3 / 4 && bytes <= one.bytes * 3 / 4)
        added.by_chance = std::max(added.by_chance, took - one.took);
      second = std::max(second, std::min(one.by_chance, largest));
      largest = std::max(largest, one.by_chance);
    }
    recent_[count_++ % recent_.size()] = added;
    value_
        = std::max({value_ - value_ / fading, second, std::min(added.by_chance, largest), early});
  }

  /// Takes a delay that has remained with much less load.
  void raise_to(interval by_chance) { value_ = std::max(value_, by_chance); }

  /// Returns the time of the shortest recent round, or 0 if there were only a few rounds.
  [[nodiscard]] interval shortest() const {
    return std::ranges::min(recent_, {}, &round::took).took;
  }

  [[nodiscard]] interval value() const { return value_; }

private:
  /// The spread loses this part in each round that does not confirm it.
  static constexpr int fading = 16;

  struct round {
    std::size_t items = 0;
    std::size_t bytes = 0;
    interval took{0};
    interval by_chance{0};
  };

  [[nodiscard]] static double share_of(std::size_t part, std::size_t whole) {
    return static_cast<double>(part) / static_cast<double>(std::max<std::size_t>(whole, 1));
  }

  /// Returns the time of `one` that its load cannot explain, even if load has caused all delay of a
  /// larger round. A much longer round may be a single pause.
  [[nodiscard]] interval beyond_load(const round& one, interval base) const {
    interval most{0};
    for (const auto& larger : recent_)
      if (one.items <= larger.items * 2 / 3 && one.bytes <= larger.bytes * 2 / 3
          && one.took <= 2 * larger.took) {
        const auto share
            = std::max(share_of(one.items, larger.items), share_of(one.bytes, larger.bytes));
        const auto load = std::chrono::duration_cast<interval>(share * (larger.took - base));
        most = std::max(most, one.took - base - load);
      }
    return most;
  }

  std::array<round, 12> recent_ = {};
  std::size_t count_ = 0;
  interval value_{0};
};

} // namespace understudy::detail
