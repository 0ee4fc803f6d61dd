// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Rebuilds the log from its records.
///
/// The records on the disk describe changes: entries were added or dropped. If a crash removes
/// records at the end, the rest is still a state that the log once had.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/storage/entry_record.hpp>

#include <array>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// The payload of a truncation, which contains the new end of the log.
using truncation_image = std::array<std::byte, 16>;

[[nodiscard]] inline truncation_image truncation_to(log_position keep) {
  truncation_image image{};
  put(image.data(), keep.index.value);
  put(image.data() + 8, keep.term.value);
  return image;
}

/// Rebuilds a log in memory.
///
/// Checks entries that a snapshot covers, but does not keep them. The caller adds file and offset
/// to the error text.
class log_replay {
public:
  /// `base` is the position of the newest snapshot. It is zero if there is no snapshot.
  explicit log_replay(log_position base) : base_{base} {}

  /// Begins a log at `at`, where the oldest segment starts or a snapshot replaced the log.
  void begin(log_position at) {
    entries_.clear();
    last_ = at;
    holds_base_ = at == base_;
  }

  [[nodiscard]] expected<void> apply(const record& r) {
    if (r.kind == record_kind::entry)
      return append(r.payload);
    if (r.kind == record_kind::truncation)
      return truncate(r.payload);
    return fail(errc::storage_damaged, formatted("a record of kind {} does not belong in a log",
                                                 static_cast<unsigned>(r.kind)));
  }

  [[nodiscard]] log_position last() const { return last_; }

  /// Returns true if the log contains the last entry of the snapshot. Otherwise the log does not
  /// continue the snapshot.
  [[nodiscard]] bool holds_base() const { return holds_base_; }

  /// Moves out the entries after the snapshot.
  [[nodiscard]] std::vector<entry> take_entries() { return std::move(entries_); }

private:
  expected<void> append(const bytes& payload) {
    auto read = entry_from(payload);
    if (!read)
      return fail(errc::storage_damaged, read.error().detail);
    if (read->index != last_.index.next() || read->term < last_.term)
      return fail(errc::storage_damaged,
                  formatted("entry {} of term {} cannot follow entry {} of term {}",
                            read->index.value, read->term.value, last_.index.value,
                            last_.term.value));
    last_ = read->position();
    if (last_.index == base_.index)
      holds_base_ = last_ == base_;
    if (last_.index > base_.index)
      entries_.push_back(std::move(*read));
    return {};
  }

  expected<void> truncate(const bytes& payload) {
    if (payload.size() != truncation_image{}.size())
      return fail(errc::storage_damaged, formatted("a truncation has {} bytes instead of {}",
                                                   payload.size(), truncation_image{}.size()));
    const log_position keep{{get<std::uint64_t>(payload.view().data())},
                            {get<std::uint64_t>(payload.view().data() + 8)}};
    if (keep.index >= last_.index || keep.term > last_.term)
      return fail(errc::storage_damaged,
                  formatted("a truncation to entry {} of term {} cannot follow entry {} of term {}",
                            keep.index.value, keep.term.value, last_.index.value,
                            last_.term.value));
    while (!entries_.empty() && entries_.back().index > keep.index)
      entries_.pop_back();
    const bool differs = entries_.empty()
                             ? keep.index == base_.index && holds_base_ && keep != base_
                             : entries_.back().position() != keep;
    if (differs)
      return fail(
          errc::storage_damaged,
          formatted("a truncation to entry {} names term {}, but the entry has another term",
                    keep.index.value, keep.term.value));
    last_ = keep;
    if (keep.index <= base_.index)
      holds_base_ = keep == base_;
    return {};
  }

  log_position base_;
  log_position last_;
  bool holds_base_ = false;
  std::vector<entry> entries_;
};

} // namespace understudy::storage
