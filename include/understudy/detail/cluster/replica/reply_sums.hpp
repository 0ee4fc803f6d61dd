// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds a build that replays the log with other replies than the node has given before.
///
/// The sums of applied_digests.hpp cannot serve here. Before `proofs_since` they depend on the
/// order of an unordered container, which differs after a snapshot is loaded.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/state_mark.hpp>
#include <understudy/detail/base/wire/containers.hpp>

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

  state_mark state; ///< the newest one, of this run or of an earlier one
  /// The node's state is doubted or wrong. The next run then gets nothing to compare, because that
  /// would stop a build that replays the log correctly.
  bool is_doubted = false;

  /// `earlier` is the last result of `copy_marks` in the previous run.
  explicit reply_sums(std::vector<digest_sum> earlier = {}) : marks_{std::move(earlier)} {
    continue_at({});
  }

  void begin_entry() {
    unordered_ = wire::detail::unordered_writes;
    kept_ = wire::detail::kept_writes();
  }

  /// Adds a result of the open entry. With an unordered container, the order of its bytes is free.
  void add(const bytes& result) {
    const auto exact = term_of(digest_of(result.view()));
    if (unordered_ == wire::detail::unordered_writes) {
      last_.sum += exact;
      return;
    }
    std::uint64_t digest = 0;
    for (const auto one : result.view())
      digest += random_source{std::to_integer<std::uint64_t>(one)}.next();
    const auto orderless = term_of(digest);
    const auto chosen = kept_ == wire::detail::kept_writes() ? exact : orderless;
    last_.sum += chosen;
    offsets_.exact += exact - chosen;
    offsets_.orderless += orderless - chosen;
  }

  /// Leaves out the reasons for which carried commands were refused.
  void add(const bytes& reply, const std::optional<carried_commands>& carried) {
    add(carried ? carried->verdicts : reply);
    if (carried && carried->is_idle)
      offsets_.sole
          += term_of(digest_of(reply.view())) - term_of(digest_of(carried->verdicts.view()));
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
    const auto gap = last_.sum - own.sum;
    const auto other = std::exchange(offsets_, {});
    if (!std::exchange(has_base_, true) || gap == 0 || gap == other.exact || gap == other.orderless
        || gap == other.sole)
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
    snapshot_ = last_;
    offsets_ = {};
  }

  /// Returns the entry before which a snapshot could make a changed reply final, or 0.
  [[nodiscard]] log_index doubted_until() const {
    return next_ < marks_.size() ? marks_.back().index : log_index{};
  }

  /// Returns the entry after which this node has computed its state by itself, also in earlier
  /// runs.
  [[nodiscard]] log_index copied_at() const { return marks_.front().index; }

  void mark_snapshot() {
    snapshot_ = last_;
    if (add_mark(last_, marks_))
      next_ = marks_.size();
  }

  /// Gives `to` the marks for the next run.
  void copy_marks(std::vector<digest_sum>& to) const {
    if (is_doubted) // the second mark shows that the snapshot is not a copy
      to = {marks_.front()};
    else
      to = marks_;
    add_mark(is_doubted ? snapshot_ : last_, to);
  }

  /// Returns the mark of the state for the next run.
  [[nodiscard]] state_mark copy_state() const { return is_doubted ? state_mark{} : state; }

private:
  /// The previous run may have chosen other digests for the same results, because its build encodes
  /// other containers. Each offset leads from `last_` to the sum of such a run.
  struct sum_offsets {
    std::uint64_t exact = 0;     ///< it has encoded no unordered container
    std::uint64_t orderless = 0; ///< it has counted the discarded bytes too, as release 0.8.0 does
    std::uint64_t sole = 0;      ///< it has had the adopted member as its only state machine
  };

  [[nodiscard]] std::uint64_t term_of(std::uint64_t digest) const {
    return random_source{last_.index.value + digest}.next();
  }

  static bool add_mark(digest_sum mark, std::vector<digest_sum>& to) {
    if (mark.index <= to.back().index)
      return false;
    to.push_back(mark);
    if (to.size() > marks_max)
      to.erase(to.begin() + 1);
    return true;
  }

  std::vector<digest_sum> marks_; ///< ascending, and never empty
  std::size_t next_ = 0;          ///< the position of the first mark after `last_`
  bool has_base_ = true;          ///< `last_` continues the sum of the mark before `next_`
  digest_sum last_;
  digest_sum snapshot_; ///< the sum at the newest snapshot
  sum_offsets offsets_;
  std::uint64_t unordered_ = 0;
  std::uint64_t kept_ = 0;
};

} // namespace understudy::detail
