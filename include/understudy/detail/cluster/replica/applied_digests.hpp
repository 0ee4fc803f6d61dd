// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps digests of the entries that a replica has applied, and compares them with a peer's.
///
/// The replica adds up the digests of its entries. So any two indexes at which both replicas know
/// their sums enclose a range that they can compare. The computation is part of the protocol.
///
/// From `stored_digests_since` on, all sums begin at the same entry, and snapshots carry them. So
/// a single sum shows a difference, also in a replica that has only copied it. They
/// restart at the switch to `proofs_since`, because earlier replies depend on the process.

#include <understudy/core/divergence.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/entry.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace understudy {

/// The sums of one replica, in about 100 KiB.
class applied_digests {
public:
  /// Number of newest entries that each keep their sum.
  static constexpr std::size_t recent_max = 4'096;
  /// Older sums stay for each multiple of this index, `sparse_max` of them.
  static constexpr std::uint64_t sparse_step = 1'024;
  static constexpr std::size_t sparse_max = 4'096;
  /// Maximum number of recent sums in a sample.
  static constexpr std::size_t sample_max = 16;

  /// Begins after the entry `start`. `shared` is the sum that each replica should have there; none
  /// if each begins at its own snapshot.
  explicit applied_digests(log_index start = {}, std::optional<std::uint64_t> shared = {})
      : start_{start}, last_{start}, compared_{shared ? log_index{} : start}, shared_{shared},
        sum_{shared.value_or(0)}, sampled_{{start, sum_}} {}

  /// Returns the sum for a snapshot; none unless all sums begin at the same entry.
  [[nodiscard]] std::optional<std::uint64_t> shared_sum() const {
    return shared_ ? sum_at(last_) : std::nullopt;
  }

  /// Adds the digest of a result of the next entry.
  void add(std::uint64_t digest) { sum_ += mixed(mixed(last_.value) + digest); }

  /// Completes the next entry, `e`.
  void complete(const entry& e) {
    add(mixed(e.term.value) + static_cast<std::uint64_t>(e.stamp.since_founding.count()));
    last_ = e.index;
    if (recent_.size() < recent_max)
      recent_.push_back(sum_);
    else
      recent_[position_of(last_)] = sum_;
    if (last_.value % sparse_step != 0)
      return;
    sparse_.push_back({last_, sum_});
    if (sparse_.size() > sparse_max)
      sparse_.pop_front();
  }

  /// Returns the newest sums for a peer, and those of the previous samples in case they were lost.
  /// Unless it `repeats`, it returns none once a peer's sums have covered the last entry. If it
  /// does, it adds older sums at doubling distances, to find where a difference begins.
  [[nodiscard]] std::vector<digest_sum> sample(bool repeats = false) {
    if (compared_ == last_ && !repeats)
      return {};
    sampled_.emplace(last_, *sum_at(last_));
    if (!sparse_.empty())
      sampled_.emplace(sparse_.back().index, sparse_.back().sum);
    while (sampled_.size() > sample_max)
      sampled_.erase(sampled_.begin());
    auto chosen = sampled_;
    for (std::size_t back = 1; repeats && back < 2 * sparse_.size(); back *= 2) {
      const auto& one = sparse_[sparse_.size() - std::min(back, sparse_.size())];
      chosen.emplace(one.index, one.sum);
    }
    std::vector<digest_sum> all;
    for (const auto& [index, sum] : chosen)
      all.push_back({index, sum});
    return all;
  }

  /// Returns this replica's first sum, and its sums at the indexes of a peer's sample.
  [[nodiscard]] std::vector<digest_sum> matching(const std::vector<digest_sum>& theirs) const {
    std::vector<digest_sum> all{{start_, shared_.value_or(0)}};
    for (const auto& one : theirs)
      if (const auto own = sum_at(one.index); own && one.index > all.back().index)
        all.push_back({one.index, *own});
    return all;
  }

  /// Returns the first range in which the sums of `peer` differ. Skips the indexes that this
  /// replica has not reached or has forgotten. Only a reply ends this replica's own samples.
  [[nodiscard]] std::optional<divergence>
  compare(member_id peer, const std::vector<digest_sum>& theirs, bool is_reply = true) {
    std::optional<divergence> found;
    std::optional<digest_sum> offset; // between both sums, at the last common index
    if (shared_)
      offset = digest_sum{};
    for (const auto& one : theirs) {
      const auto own = sum_at(one.index);
      if (!own)
        continue;
      if (is_reply)
        compared_ = std::max(compared_, one.index);
      if (!found && offset && offset->sum != one.sum - *own)
        found = divergence{peer, offset->index.next(), one.index};
      offset = {one.index, one.sum - *own};
    }
    return found;
  }

  /// Returns both sums for each index of `theirs` at which this replica knows its own.
  [[nodiscard]] std::vector<detail::sum_pair> pairs(const std::vector<digest_sum>& theirs) const {
    std::vector<detail::sum_pair> all;
    for (const auto& one : theirs)
      if (const auto own = sum_at(one.index))
        all.push_back({one.index, *own, one.sum});
    return all;
  }

private:
  [[nodiscard]] static std::uint64_t mixed(std::uint64_t value) {
    return random_source{value}.next();
  }

  [[nodiscard]] std::size_t position_of(log_index index) const {
    return static_cast<std::size_t>((index - start_ - 1) % recent_max);
  }

  [[nodiscard]] std::optional<std::uint64_t> sum_at(log_index index) const {
    if (index == start_)
      return shared_.value_or(0);
    if (index < start_ || index > last_)
      return std::nullopt;
    if (last_ - index < recent_max)
      return recent_[position_of(index)];
    const auto found = std::ranges::lower_bound(sparse_, index, {}, &digest_sum::index);
    if (found == sparse_.end() || found->index != index)
      return std::nullopt;
    return found->sum;
  }

  log_index start_;
  log_index last_;
  log_index compared_; ///< the newest index at which a peer's sum was known
  std::optional<std::uint64_t> shared_;
  std::uint64_t sum_;
  std::vector<std::uint64_t> recent_; ///< a ring buffer
  std::deque<digest_sum> sparse_;
  std::map<log_index, std::uint64_t> sampled_;
};

} // namespace understudy
