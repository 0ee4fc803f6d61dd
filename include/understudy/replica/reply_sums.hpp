// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds a build that replays the log with other replies than the node has given before.
///
/// The sums of applied_digests.hpp cannot serve here. They belong to the protocol, and depend on
/// the order of an unordered container, which differs after a snapshot is loaded.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/random.hpp>
#include <understudy/wire/containers.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::detail {

/// A *mark* is the sum at an index: at each snapshot, and at the end of each run of the node. A
/// replay begins at the mark of its snapshot, and compares the later marks.
class reply_sums {
public:
  static constexpr std::size_t marks_max = 64;

  /// `earlier` is the last result of `copy_marks` in the previous run.
  explicit reply_sums(std::vector<digest_sum> earlier = {}) : marks_{std::move(earlier)} {
    continue_at({});
  }

  void begin_entry() { unordered_ = wire::detail::unordered_writes; }

  /// Adds a result of the open entry. With an unordered container, the order of its bytes is free.
  void add(const bytes& result) {
    std::uint64_t digest = 0;
    if (unordered_ == wire::detail::unordered_writes)
      digest = digest_of(result.view());
    else
      for (const auto one : result.view())
        digest += random_source{std::to_integer<std::uint64_t>(one)}.next();
    last_.sum += random_source{last_.index.value + digest}.next();
  }

  /// Leaves out the reasons for which carried commands were refused.
  void add(const bytes& reply, const std::optional<carried_commands>& carried) {
    add(carried ? carried->verdicts : reply);
    if (carried)
      for (const auto& one : carried->applied)
        add(one.reply);
  }

  /// Returns the entries since the previous mark, if `index` has a mark with another sum.
  [[nodiscard]] std::optional<divergence> end_entry(log_index index) {
    last_.index = index;
    if (next_ == marks_.size() || marks_[next_].index != index)
      return std::nullopt;
    const auto own = std::exchange(last_, marks_[next_++]);
    if (!std::exchange(has_base_, true) || own == last_)
      return std::nullopt;
    return divergence{{}, marks_[next_ - 2].index.next(), index};
  }

  /// Takes the index of a loaded snapshot.
  void continue_at(log_index index) {
    if (marks_.empty() || marks_.back().index < index)
      marks_ = {{index, 0}};
    next_ = static_cast<std::size_t>(std::ranges::upper_bound(marks_, index, {}, &digest_sum::index)
                                     - marks_.begin());
    has_base_ = next_ > 0 && marks_[next_ - 1].index == index;
    last_ = has_base_ ? marks_[next_ - 1] : digest_sum{index, 0};
  }

  void mark_snapshot() {
    if (add_last(marks_))
      next_ = marks_.size();
  }

  /// Gives `to` the marks for the next run.
  void copy_marks(std::vector<digest_sum>& to) const {
    to = marks_;
    add_last(to);
  }

private:
  bool add_last(std::vector<digest_sum>& to) const {
    if (last_.index <= to.back().index)
      return false;
    to.push_back(last_);
    if (to.size() > marks_max)
      to.erase(to.begin());
    return true;
  }

  std::vector<digest_sum> marks_; ///< ascending, and never empty
  std::size_t next_ = 0;          ///< the position of the first mark after `last_`
  bool has_base_ = true;          ///< `last_` continues the sum of the mark before `next_`
  digest_sum last_;
  std::uint64_t unordered_ = 0;
};

} // namespace understudy::detail
