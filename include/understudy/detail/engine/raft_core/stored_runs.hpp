// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

namespace understudy {

/// The committed entries that a node can read from its files, without a gap.
class stored_runs {
public:
  [[nodiscard]] bool empty() const { return runs_.empty(); }
  /// Returns the oldest run. There must be one.
  [[nodiscard]] const stored_run& front() const { return runs_.front(); }
  /// Returns the last index, or 0 if there are no runs.
  [[nodiscard]] log_index last() const { return empty() ? log_index{} : runs_.back().last; }

  [[nodiscard]] bool covers(log_index i) const {
    return !empty() && i >= front().first && i <= last();
  }

  /// Returns the run that has the entry at `i`.
  [[nodiscard]] const stored_run& find(log_index i) const {
    UNDERSTUDY_ASSERT(covers(i), "only stored entries can be read");
    return *std::ranges::lower_bound(runs_, i, {}, &stored_run::last);
  }

  /// Returns the runs that have an entry in (`after`, `through`].
  [[nodiscard]] std::vector<stored_run> between(log_index after, log_index through) const {
    if (through <= after)
      return {};
    return {std::ranges::upper_bound(runs_, after, {}, &stored_run::last),
            std::ranges::upper_bound(runs_, through, {}, &stored_run::first)};
  }

  /// Returns the size of the runs that end at `through` or before.
  [[nodiscard]] std::uint64_t bytes_through(log_index through) const {
    std::uint64_t sum = 0;
    for (auto run = runs_.begin(); run != runs_.end() && run->last <= through; ++run)
      sum += run->bytes;
    return sum;
  }

  /// Appends a run. After a gap, all earlier runs are dropped.
  void add(stored_run run) {
    while (!empty() && run.first != last().next())
      drop_front();
    runs_.push_back(std::move(run));
  }

  void drop_front() {
    dropped_.push_back(std::move(runs_.front()));
    runs_.pop_front();
  }

  /// Moves out the dropped runs. To destroy them may close a removed file, which takes long.
  [[nodiscard]] std::vector<stored_run> take_dropped() { return std::exchange(dropped_, {}); }

private:
  std::deque<stored_run> runs_;
  std::vector<stored_run> dropped_;
};

} // namespace understudy
