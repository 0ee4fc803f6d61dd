// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the log of a node's remains piece by piece, from files and from memory.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/storage/remains.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the entries after the snapshot in their order. The remains must outlive the reader.
class entry_reader {
public:
  /// Approximate size of the entries that `next` returns.
  static constexpr std::size_t batch_bytes = std::size_t{1} << 20;

  explicit entry_reader(const remains& from)
      : from_{&from}, covered_{from.kept.base ? from.kept.base->at.index : log_index{}},
        stored_{from.stored.empty() ? log_index{} : from.stored.back().last} {}

  /// Returns the next entries; none at the end. Waits for the disk.
  [[nodiscard]] expected<std::vector<entry>> next() {
    if (next_run_ < from_->stored.size()) {
      const auto& run = from_->stored[next_run_++];
      bytes_read_ += run.bytes;
      return run.read().transform([&](std::vector<entry> some) {
        std::erase_if(some,
                      [&](const entry& e) { return e.index <= covered_ || e.index > stored_; });
        return some;
      });
    }
    std::vector<entry> some;
    const auto& held = from_->kept.entries;
    for (const auto end = bytes_read_ + batch_bytes; next_ < held.size() && bytes_read_ < end;)
      if (const auto& e = held[next_++]; e.index > stored_) {
        bytes_read_ += e.weight_bytes();
        some.push_back(e);
      }
    return some;
  }

  /// Calls `use(const entry&)` for the entries from `first` on, until it returns false. It skips
  /// the files of earlier entries.
  template <class Use> [[nodiscard]] expected<void> visit_from(log_index first, Use use) {
    while (next_run_ < from_->stored.size() && from_->stored[next_run_].last < first)
      ++next_run_;
    while (next_ < from_->kept.entries.size() && from_->kept.entries[next_].index < first)
      ++next_;
    for (;;) {
      const auto some = next();
      if (!some || some->empty())
        return some.transform([](const auto&) {});
      for (const auto& e : *some)
        if (e.index >= first && !use(e))
          return {};
    }
  }

  /// Returns the number of all entries.
  [[nodiscard]] std::uint64_t count() const {
    const auto held = std::ranges::count_if(from_->kept.entries,
                                            [&](const entry& e) { return e.index > stored_; });
    return (stored_ - covered_) + static_cast<std::uint64_t>(held);
  }

  /// Returns the approximate size of all entries.
  [[nodiscard]] std::uint64_t bytes_total() const {
    std::uint64_t sum = 0;
    for (const auto& run : from_->stored)
      sum += run.bytes;
    for (const auto& e : from_->kept.entries)
      sum += e.index > stored_ ? e.weight_bytes() : 0;
    return sum;
  }

  /// Returns the part of `bytes_total` that `next` has returned.
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

private:
  const remains* from_;
  log_index covered_; ///< the last entry in the snapshot
  log_index stored_;  ///< the last entry in a run
  std::size_t next_run_ = 0;
  std::size_t next_ = 0; ///< among the entries in memory
  std::uint64_t bytes_read_ = 0;
};

} // namespace understudy
