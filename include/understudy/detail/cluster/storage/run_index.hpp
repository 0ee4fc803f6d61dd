// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Remembers where the entries are in the segments, so that a node need not keep them in memory.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/detail/cluster/storage/segment.hpp>
#include <understudy/storage/entry_record.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// Returns the lowest index that a valid record of a segment adds or drops.
[[nodiscard]] inline log_index lowest_index_in(const record& r) {
  const log_index named{get<std::uint64_t>(r.payload.view().data())};
  return r.kind == record_kind::truncation ? named.next() : named;
}

/// Divides the records of the log into stretches, and turns the committed stretches into runs.
///
/// A truncation leaves outdated entries in the files. The valid entry of an index is its last
/// record. So a stretch provides the entries from its lowest index up to that of the next stretch.
class run_index {
public:
  /// Joins adjacent records up to `run_bytes`. With 0, the index stays empty and holds no files.
  explicit run_index(std::uint64_t run_bytes = 0) : run_bytes_{run_bytes} {}

  /// Adds the written records of `segment` from `start` to `end`. `lowest` is the lowest index
  /// that they add or drop.
  void add(const open_segment& segment, chain_end start, std::uint64_t end, log_index lowest) {
    if (run_bytes_ == 0)
      return;
    while (!open_.empty() && open_.back().first >= lowest)
      open_.pop_back();
    if (auto* last = open_.empty() ? nullptr : &open_.back();
        last && last->in == segment.content && last->end == start.offset
        && end - last->start.offset <= run_bytes_)
      last->end = end;
    else
      open_.push_back({segment.content, segment.header.name(), segment.salt, start, end, lowest});
  }

  /// Forgets the records of the last `segment` from `offset` on. Add them again before `take`.
  void cut(const open_segment& segment, std::uint64_t offset) {
    const auto is_here = [&] { return !open_.empty() && open_.back().in == segment.content; };
    while (is_here() && open_.back().start.offset >= offset)
      open_.pop_back();
    if (is_here())
      open_.back().end = std::min(open_.back().end, offset);
  }

  /// Reads from `copy` in place of the segment `original`.
  void replace(const std::shared_ptr<file>& original, const std::shared_ptr<file>& copy) {
    for (auto& one : open_)
      one.in = one.in == original ? copy : one.in;
  }

  /// Forgets the records of the oldest segment, which a snapshot covers, and so closes its file.
  void forget(const segment_name& oldest) {
    while (!open_.empty() && open_.front().name.sequence <= oldest.sequence)
      open_.pop_front();
  }

  /// Forgets all records, because a snapshot has replaced the log.
  void clear() { open_.clear(); }

  /// Records that the entries of this log up to `index` are committed.
  void commit(log_index index) { committed_ = std::max(committed_, index); }

  /// Moves out the runs whose entries are all committed, oldest first.
  [[nodiscard]] std::vector<stored_run> take() {
    std::vector<stored_run> runs;
    for (; open_.size() > 1 && open_[1].first.previous() <= committed_; open_.pop_front()) {
      const auto& one = open_.front();
      const auto last = open_[1].first.previous();
      runs.push_back({one.first, last, one.end - one.start.offset,
                      [one, last] { return one.read_through(last); }});
    }
    return runs;
  }

private:
  struct stretch {
    std::shared_ptr<file> in;
    segment_name name;
    std::uint64_t salt;
    chain_end start;
    std::uint64_t end;
    log_index first;

    [[nodiscard]] expected<std::vector<entry>> read_through(log_index last) const {
      std::vector<entry> all;
      for (record_reader reader{*in, salt, start, end}; reader.end().offset < end;) {
        const auto next = reader.next();
        if (!next)
          return std::unexpected<failure>{next.error()};
        if (!*next)
          return damaged(reader.end().offset);
        all.resize(std::min<std::size_t>(all.size(), lowest_index_in(**next) - first));
        if ((*next)->kind != record_kind::entry)
          continue;
        auto read = entry_from((*next)->payload);
        if (!read)
          return damaged((*next)->offset);
        if (read->index == first + all.size()) // otherwise a later record drops the entry
          all.push_back(std::move(*read));
      }
      if (all.size() <= last - first)
        return damaged(end);
      all.resize(last - first + 1);
      return all;
    }

    [[nodiscard]] std::unexpected<failure> damaged(std::uint64_t offset) const {
      return fail(errc::storage_damaged, formatted("{} at byte {}: the log has changed on the disk",
                                                   to_string(name), offset));
    }
  };

  std::uint64_t run_bytes_;
  std::deque<stretch> open_; ///< by their lowest index
  log_index committed_;
};

} // namespace understudy::storage
