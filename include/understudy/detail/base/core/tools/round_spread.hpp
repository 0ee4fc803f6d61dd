// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Measures by how much chance can lengthen a round of a `flow_window`.

#include <understudy/detail/base/core/tools/flow_factors.hpp>

#include <algorithm>
#include <array>
#include <cstddef>

namespace understudy::detail {

struct flow_load {
  std::size_t items = 0;
  std::size_t bytes = 0;

  [[nodiscard]] bool is_within(flow_load other, double times) const {
    return items <= scaled(other.items, times) && bytes <= scaled(other.bytes, times);
  }
};

/// More load never makes a round shorter. So if one of two rounds is longer without more load,
/// chance has caused the difference. The window's own changes thus add nothing to the spread.
///
/// That needs two such pairs, and a new window may be closed by then. So its first rounds count
/// sooner. Later ones do not, because their items may have become costlier since an earlier round.
class round_spread {
public:
  /// `base` is the time of a round without load.
  void add(flow_load size, interval took, interval base) {
    using namespace factors;
    round added{size, took};
    const auto early
        = count_ < recent_.size() ? spread_margin * beyond_load(added, base) : interval{0};
    interval largest{0};
    interval second{0}; // one pause shows no uneven disk
    for (auto& one : recent_) {
      // A later round can also be longer because its items cost more, so that counts less.
      if (one.size.is_within(size, 1 + noise))
        one.by_chance = std::max(one.by_chance, spread_margin * (one.took - took));
      else if (size.is_within(one.size, deeper_cut))
        added.by_chance = std::max(added.by_chance, took - one.took);
      second = std::max(second, std::min(one.by_chance, largest));
      largest = std::max(largest, one.by_chance);
    }
    recent_[count_++ % recent_.size()] = added;
    value_ = std::max(
        {value_ - value_ / spread_fading, second, std::min(added.by_chance, largest), early});
  }

  /// Takes a delay that has remained with much less load.
  void raise_to(interval by_chance) { value_ = std::max(value_, by_chance); }

  /// Returns the time of the shortest recent round, or 0 if there were only a few rounds.
  [[nodiscard]] interval shortest() const {
    return std::ranges::min(recent_, {}, &round::took).took;
  }

  [[nodiscard]] interval value() const { return value_; }

private:
  struct round {
    flow_load size = {};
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
      if (one.size.is_within(larger.size, factors::clear_cut)
          && one.took <= factors::pause_rounds * larger.took) {
        const auto share = std::max(share_of(one.size.items, larger.size.items),
                                    share_of(one.size.bytes, larger.size.bytes));
        most = std::max(most, one.took - base - scaled(larger.took - base, share));
      }
    return most;
  }

  std::array<round, factors::spread_rounds> recent_ = {};
  std::size_t count_ = 0;
  interval value_{0};
};

} // namespace understudy::detail
