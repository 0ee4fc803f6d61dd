// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::testing {

/// The changes to a log since the last check.
struct log_change {
  log_index kept = {};    ///< the log is unchanged, or covered by a snapshot, up to here
  log_index before = {};  ///< the last index at the last check
  bool installed = false; ///< a snapshot replaced the log
  bool truncated = false; ///< entries above `kept` are gone
};

/// The bytes that count towards limits, for all entries and for commands only.
struct log_weight {
  std::uint64_t all = 0;
  std::uint64_t commands = 0;

  friend log_weight operator-(const log_weight& a, const log_weight& b) {
    return {a.all - b.all, a.commands - b.commands};
  }
};

/// The checker's copy of a node's log, as of the last check.
///
/// The cost of `look` is proportional to the changes. It compares backwards from the end until an
/// entry is unchanged. `verify` compares the whole log, and `verify_some` a few entries at a time.
class log_mirror {
public:
  [[nodiscard]] log_position base() const { return base_; }

  [[nodiscard]] log_position last() const {
    return empty() ? base_ : log_position{last_index(), slots_.back().term};
  }

  /// Returns the chain up to `i`, or nothing if `i` is before the base or after the last entry.
  [[nodiscard]] std::optional<std::uint64_t> chain(log_index i) const {
    if (i == base_.index)
      return base_chain_;
    if (i < base_.index || i > last_index())
      return std::nullopt;
    return slot_at(i).chain;
  }

  [[nodiscard]] std::optional<term_number> term(log_index i) const {
    if (i == base_.index)
      return base_.term;
    if (i < base_.index || i > last_index())
      return std::nullopt;
    return slot_at(i).term;
  }

  /// Returns the weight of the entries in (`after`, `through`]. Neither may be below the base.
  [[nodiscard]] log_weight weight_between(log_index after, log_index through) const {
    return weight_through(through) - weight_through(after);
  }

  /// Returns the configurations after the base, oldest first.
  [[nodiscard]] const std::vector<placed_configuration>& configurations() const {
    return configurations_;
  }

  /// Updates the copy from the current log, and returns the changes.
  log_change look(member_id who, const log_view& now, history& past) {
    log_change change{.before = last_index()};
    move_base(who, now, past, change);
    auto same = std::min(last_index(), now.last().index);
    while (same > base_.index && !is_same(who, now.at(same), past))
      same = same.previous();
    change.kept = same;
    change.truncated = same < last_index();
    if (change.truncated)
      slots_.resize(covered_ + (same - base_.index));
    while (!configurations_.empty() && configurations_.back().index > same)
      configurations_.pop_back();
    for (auto i = same.next(); i <= now.last().index; ++i)
      append(who, now.at(i), i, past);
    return change;
  }

  /// Compares every entry with what it was when it was added.
  void verify(member_id who, const log_view& now, history& past) const {
    for (auto i = base_.index.next(); i <= last_index(); ++i)
      verify_one(who, now, i, past);
  }

  /// Checks that `count` entries are unchanged. The next call continues after them.
  void verify_some(member_id who, const log_view& now, std::size_t count, history& past) {
    for (; count > 0 && !empty(); --count) {
      if (verified_ <= base_.index || verified_ > last_index())
        verified_ = base_.index.next();
      verify_one(who, now, verified_, past);
      ++verified_;
    }
  }

private:
  struct slot {
    term_number term;
    std::uint64_t chain;
    const payload* what;
    log_time stamp;
    log_weight weight; ///< running total up to this entry, from an arbitrary origin
  };

  [[nodiscard]] log_weight weight_through(log_index i) const {
    return i == base_.index ? base_weight_ : slot_at(i).weight;
  }

  [[nodiscard]] bool empty() const { return slots_.size() == covered_; }
  [[nodiscard]] log_index last_index() const { return base_.index + (slots_.size() - covered_); }
  [[nodiscard]] const slot& slot_at(log_index i) const {
    return slots_[covered_ + (i - base_.index.next())];
  }

  /// Marks the first `count` entries as covered by a snapshot. Erases covered slots once they are
  /// at least half of all. A vector beats a deque, because it is read a hundred times per entry.
  void cover(std::size_t count) {
    covered_ += count;
    if (2 * covered_ < slots_.size())
      return;
    slots_.erase(slots_.begin(), slots_.begin() + static_cast<std::ptrdiff_t>(covered_));
    covered_ = 0;
  }

  void verify_one(member_id who, const log_view& now, log_index at, history& past) const {
    if (!is_same(who, now.at(at), past))
      throw invariant_violated{
          "I5", who, formatted("entry {} has changed in the middle of the log", at.value)};
  }

  [[nodiscard]] bool is_same(member_id who, const entry& e, history& past) const {
    const auto& known = slot_at(e.index);
    if (known.term != e.term)
      return false;
    return (known.what == e.what.get() && known.stamp == e.stamp)
           || past.write(who, e, *chain(e.index.previous())) == known.chain;
  }

  void move_base(member_id who, const log_view& now, const history& past, log_change& change) {
    const auto to = now.base();
    if (to == base_)
      return;
    if (to.index <= base_.index)
      throw invariant_violated{"I13", who,
                               formatted("the start of the log went back from {} to {}",
                                         base_.index.value, to.index.value)};
    if (const auto known = term(to.index); known && *known == to.term) {
      base_chain_ = *chain(to.index);
      base_weight_ = weight_through(to.index);
      cover(to.index - base_.index);
    } else {
      if (to.index > past.committed_through())
        throw invariant_violated{"I5", who,
                                 "a snapshot up to entry " + history::text(to.index, to.term)
                                     + " covers uncommitted entries"};
      base_chain_ = past.committed_chain(to.index);
      slots_.clear();
      covered_ = 0;
      change.installed = true;
    }
    base_ = to;
    std::erase_if(configurations_, [&](const auto& c) { return c.index <= to.index; });
  }

  void append(member_id who, const entry& e, log_index i, history& past) {
    if (e.index != i)
      throw invariant_violated{"I5", who,
                               formatted("entry {} is at index {}", e.index.value, i.value)};
    if (e.term < last().term || (!empty() && e.stamp < slots_.back().stamp))
      throw invariant_violated{"I13", who,
                               "entry " + history::text(e.index, e.term)
                                   + " has an older term or time than the previous one"};
    const auto link = past.write(who, e, *chain(last_index()));
    auto weight = weight_through(last_index());
    weight.all += e.weight_bytes();
    weight.commands += e.as<command>() ? e.weight_bytes() : 0;
    slots_.push_back({e.term, link, e.what.get(), e.stamp, weight});
    if (const auto* members = e.as<configuration_ptr>())
      configurations_.push_back({e.index, *members});
  }

  log_position base_;
  std::uint64_t base_chain_ = 0;
  log_weight base_weight_;
  std::vector<slot> slots_;
  std::size_t covered_ = 0; ///< number of slots that the base covers
  std::vector<placed_configuration> configurations_;
  log_index verified_; ///< the index at which `verify_some` continues
};

} // namespace understudy::testing
