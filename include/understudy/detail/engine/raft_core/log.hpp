// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The raft core's view of the log: every entry since a base, and the configurations among them.

#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/storage/term_runs.hpp>
#include <understudy/detail/engine/raft_core/entry_blocks.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/stored_runs.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// A gapless run of entries after `base()`, kept in memory. The committed entries from `oldest()`
/// to the base are only in files, and the log knows only their terms.
///
/// The log determines the configuration in force. Appending a configuration puts it in force, and
/// truncating it restores the previous configuration (thesis §4.1, M9).
class raft_log {
public:
  /// Returns the position before the first entry in memory. All entries up to it are committed.
  [[nodiscard]] log_position base() const { return base_; }

  /// Returns the index before the first entry in memory or in a file. A snapshot covers it.
  [[nodiscard]] log_index oldest() const { return older_.first(); }

  /// Returns the index of the first entry in memory, or of the next entry if the log is empty.
  [[nodiscard]] log_index first() const { return base_.index.next(); }

  [[nodiscard]] log_position last() const { return last_; }

  [[nodiscard]] bool holds(log_index i) const { return i > base_.index && i <= last().index; }

  /// Returns the entry at `i`, which must be in the log.
  [[nodiscard]] const entry& at(log_index i) const {
    UNDERSTUDY_ASSERT(holds(i), "only entries in the log can be read");
    return entries_[i - first()];
  }

  /// Returns the position at `i`, which must be from `oldest()` to the end of the log.
  [[nodiscard]] log_position position_at(log_index i) const {
    if (i < base_.index && i >= oldest()) [[unlikely]]
      return older_.at(i);
    return i == base_.index ? base_ : at(i).position();
  }

  /// Returns true if `where` is the base, or the position of an entry in the log.
  [[nodiscard]] bool matches(log_position where) const {
    if (where.index == last_.index)
      return where.term == last_.term;
    return holds(where.index) ? at(where.index).term == where.term : where == base_;
  }

  /// Returns the term at `i`, which may be the base; none outside the log.
  [[nodiscard]] std::optional<term_number> term_at(log_index i) const {
    if (i != base_.index && !holds(i))
      return std::nullopt;
    return position_at(i).term;
  }

  /// Returns the log time at the end of the log.
  [[nodiscard]] log_time last_stamp() const {
    return entries_.empty() ? base_stamp_ : entries_.back().stamp;
  }

  /// Returns the total weight of the entries after `i`, which must be at least the base.
  [[nodiscard]] std::size_t bytes_above(log_index i) const {
    std::size_t bytes = 0;
    while (i < last_.index)
      bytes += at(++i).weight_bytes();
    return bytes;
  }

  /// Returns the total weight of all entries ever appended.
  [[nodiscard]] std::size_t appended_bytes() const { return appended_; }

  /// Returns the total weight of the entries in memory.
  [[nodiscard]] std::size_t held_bytes() const { return appended_ - dropped_; }

  void append(const entry& what) { append(entry{what}); }
  void append(entry&& what) {
    UNDERSTUDY_ASSERT(what.index == last().index.next(), "entries are appended without a gap");
    UNDERSTUDY_ASSERT(what.term >= last().term, "terms in a log never decrease");
    if (const auto* members = what.as<configuration_ptr>())
      configurations_.push_back({what.index, *members});
    appended_ += what.weight_bytes();
    last_ = what.position();
    entries_.push_back(std::move(what));
  }

  /// Drops all entries after `keep`.
  UNDERSTUDY_RARE void truncate_above(log_index keep) {
    UNDERSTUDY_ASSERT(keep >= base_.index, "entries in a snapshot are never truncated");
    dropped_ += bytes_above(keep);
    if (keep < last_.index)
      entries_.keep_front(keep - base_.index);
    last_ = entries_.empty() ? base_ : entries_.back().position();
    while (!configurations_.empty() && configurations_.back().index > keep)
      configurations_.pop_back();
  }

  /// Drops all entries up to `through` from memory, and makes it the base.
  UNDERSTUDY_RARE void compact_through(log_index through) {
    UNDERSTUDY_ASSERT(through >= base_.index && through <= last().index,
                      "a log is compacted up to one of its entries");
    if (through == base_.index)
      return;
    const auto count = through - base_.index;
    for (std::size_t i = 0; i < count; ++i) {
      const auto& e = entries_[i];
      dropped_ += e.weight_bytes();
      if (stored_.covers(e.index))
        older_.add(e.position());
      else
        older_.restart(e.position());
    }
    base_members_ = configuration_at(through);
    base_stamp_ = at(through).stamp;
    base_ = at(through).position();
    entries_.drop_front(count);
    std::erase_if(configurations_, [&](const auto& c) { return c.index <= through; });
  }

  /// Replaces the log with a snapshot, and puts the snapshot's configuration in force (M14).
  void restart_from(const snapshot& image) {
    entries_ = {};
    configurations_.clear();
    last_ = base_ = image.at;
    base_stamp_ = image.stamp;
    base_members_ = image.members;
    dropped_ = appended_;
    older_.restart(base_);
  }

  [[nodiscard]] const stored_runs& stored() const { return stored_; }

  /// Records that the store can read these entries back.
  void add_stored(stored_run run) {
    stored_.add(std::move(run));
    forget_unstored();
  }

  /// Drops the oldest stored run, which a snapshot must cover.
  void drop_oldest_stored() {
    stored_.drop_front();
    forget_unstored();
  }

  /// As `stored_runs::take_dropped`.
  [[nodiscard]] std::vector<stored_run> take_dropped() { return stored_.take_dropped(); }

  /// Returns the entries from `from` until a limit is reached. The first may exceed `bytes_max`.
  [[nodiscard]] entry_run slice(log_index from, log_index through,
                                std::size_t entries_max = SIZE_MAX,
                                std::size_t bytes_max = SIZE_MAX) const {
    if (!holds(from) || through < from)
      return {};
    auto count = std::min<std::size_t>(std::min(through, last_.index) - from + 1, entries_max);
    if (count > 1 && bytes_max != SIZE_MAX)
      count = count_within(from - first(), count, bytes_max);
    return entries_.run(from - first(), count);
  }

  /// Returns the newest position up to `from` whose term is at most `limit`, but at least the
  /// oldest. This skips whole terms in which two logs differ (§5.3, fast backtracking; R12).
  [[nodiscard]] log_position agreement_at_most(log_index from, term_number limit) const {
    auto i = std::min(from, last().index);
    while (i > base_.index && at(i).term > limit)
      i = i.previous();
    return i <= base_.index ? older_.newest_at_most(i, limit) : at(i).position();
  }

  /// Returns the newest configuration, committed or not. Its index is 0 if there is none.
  [[nodiscard]] const placed_configuration& newest_configuration() const {
    return configurations_.empty() ? base_members_ : configurations_.back();
  }

  /// Returns the configuration that was in force when `i` was the end of the log.
  [[nodiscard]] const placed_configuration& configuration_at(log_index i) const {
    for (auto c = configurations_.rbegin(); c != configurations_.rend(); ++c)
      if (c->index <= i)
        return *c;
    return base_members_;
  }

  /// Returns the index of the configuration since which the voters are unchanged.
  [[nodiscard]] log_index voters_since() const {
    const auto& newest = newest_configuration();
    auto since = newest.index;
    for (auto c = configurations_.rbegin(); c != configurations_.rend(); ++c) {
      if (c->content->voters != newest.content->voters
          || c->content->outgoing != newest.content->outgoing)
        return since;
      since = c->index;
    }
    const bool base_too = base_members_.content
                          && base_members_.content->voters == newest.content->voters
                          && base_members_.content->outgoing == newest.content->outgoing;
    return base_too ? base_members_.index : since;
  }

private:
  void forget_unstored() {
    if (stored_.covers(base_.index))
      older_.drop_below(stored_.front().first.previous());
    else
      older_.restart(base_);
  }

  /// Returns how many of the `count` entries from `offset` on fit into `bytes_max`, at least 1.
  [[nodiscard]] std::size_t count_within(std::size_t offset, std::size_t count,
                                         std::size_t bytes_max) const {
    for (std::size_t i = 0, bytes = 0; i < count; ++i) {
      bytes += entries_[offset + i].weight_bytes();
      if (i > 0 && bytes > bytes_max)
        return i;
    }
    return count;
  }

  log_position base_;
  log_position last_;
  log_time base_stamp_;
  placed_configuration base_members_;
  entry_blocks entries_;
  std::vector<placed_configuration> configurations_;
  stored_runs stored_;
  storage::term_runs older_; ///< from `oldest()` to the base
  std::size_t appended_ = 0;
  std::size_t dropped_ = 0; ///< the part of `appended_` that has left the memory
};

} // namespace understudy
