// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <vector>

namespace understudy::storage {

/// Stores the term of every index of a log. Takes space only for the changes of the term.
class term_runs {
public:
  /// Starts an empty log after `at`.
  void restart(log_position at) {
    runs_.assign(1, at);
    last_ = at;
  }

  /// Appends an entry.
  void add(log_position next) {
    UNDERSTUDY_ASSERT(next.index == last_.index.next(), "entries are appended without a gap");
    UNDERSTUDY_ASSERT(next.term >= last_.term, "terms in a log never decrease");
    if (next.term != last_.term)
      runs_.push_back(next);
    last_ = next;
  }

  /// Removes every index above `keep`.
  void truncate(log_index keep) {
    UNDERSTUDY_ASSERT(covers(keep), "a truncation keeps the start of the log");
    while (runs_.size() > 1 && runs_.back().index > keep)
      runs_.pop_back();
    last_ = {keep, runs_.back().term};
  }

  /// Removes every index below `first`.
  void drop_below(log_index first) {
    if (!covers(first))
      return;
    runs_.erase(runs_.begin(), run_of(first));
    runs_.front().index = first;
  }

  /// Returns true if the log contains or starts after `at`.
  [[nodiscard]] bool holds(log_position at) const {
    return covers(at.index) && run_of(at.index)->term == at.term;
  }

  /// Returns the position at `i`, which must be from `first()` to the last index.
  [[nodiscard]] log_position at(log_index i) const { return {i, run_of(i)->term}; }

  /// Returns the newest position up to `from` whose term is at most `limit`, but at least the
  /// first.
  [[nodiscard]] log_position newest_at_most(log_index from, term_number limit) const {
    const auto newer = std::ranges::upper_bound(runs_, limit, {}, &log_position::term);
    if (newer == runs_.begin())
      return runs_.front();
    return at(
        std::clamp(from, first(), newer == runs_.end() ? last_.index : newer->index.previous()));
  }

  [[nodiscard]] log_index first() const { return runs_.front().index; }
  [[nodiscard]] log_position last() const { return last_; }

private:
  [[nodiscard]] bool covers(log_index i) const {
    return i <= last_.index && i >= runs_.front().index;
  }

  /// Returns the run of `i`, which must be covered.
  [[nodiscard]] std::vector<log_position>::const_iterator run_of(log_index i) const {
    return std::ranges::upper_bound(runs_, i, {}, &log_position::index) - 1;
  }

  /// First position of each run of one term. A new log starts with the position before its first
  /// entry.
  std::vector<log_position> runs_{log_position{}};
  log_position last_;
};

} // namespace understudy::storage
