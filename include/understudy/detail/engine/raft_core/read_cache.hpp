// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the raft core with entries and chunks that are only in files.
///
/// The core never waits for the disk. A request for missing data returns nothing, and starts a read
/// in the store reader. The core repeats the request each time it settles, until the data is here.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// Keeps the results of the newest reads, about 1 MiB each, until a second passes without a
/// request.
class read_cache {
public:
  /// Maximum number of reads in progress. The cache keeps as many results again.
  static constexpr std::size_t reads_max = 8;

  /// Returns the entries of `run` from `from` on, within the limits of `raft_log::slice`.
  [[nodiscard]] std::optional<entry_run> entries(const stored_run& run, log_index from,
                                                 std::size_t entries_max, std::size_t bytes_max) {
    const auto* found = find([&](const slot& s) { return s.first == run.first; });
    if (!found)
      start({.first = run.first}, {.run = run});
    if (!found || !found->is_read)
      return std::nullopt;
    const auto& all = *found->entries;
    const auto skipped = from - run.first;
    std::size_t count = 1;
    for (auto bytes = all[skipped].weight_bytes();
         count < std::min(entries_max, all.size() - skipped); ++count) {
      bytes += all[skipped + count].weight_bytes();
      if (bytes > bytes_max)
        break;
    }
    entry_run part;
    part.add({found->entries, &all[skipped]}, count);
    return part;
  }

  /// Returns the chunk of `whole` at `offset`, with at most `bytes_max`.
  [[nodiscard]] std::optional<snapshot_chunk> chunk(const std::shared_ptr<const snapshot>& whole,
                                                    std::uint64_t offset, std::size_t bytes_max) {
    if (!whole->file || offset >= whole->size())
      return chunk_of(*whole, offset, bytes_max);
    const auto* found = find([&](const slot& s) {
      return s.image == whole->key() && offset >= s.offset
             && offset - s.offset < std::max<std::size_t>(s.piece.size(), 1);
    });
    if (!found)
      start({.image = whole->key(), .offset = offset}, {.image = whole, .offset = offset});
    if (!found || !found->is_read)
      return std::nullopt;
    const auto skipped = static_cast<std::size_t>(offset - found->offset);
    return chunk_with(*whole, offset, found->piece.part(skipped, bytes_max));
  }

  void on(stored_read& m) {
    const auto found = std::ranges::find(slots_, m.id, &slot::id);
    if (found == slots_.end())
      return;
    found->is_read = true;
    found->piece = std::move(m.piece);
    found->entries = std::make_shared<const std::vector<entry>>(std::move(m.entries));
  }

  /// Sends the new reads to the store reader, and frees results that are no longer requested.
  void settle(instant now, outbox& out) {
    if (slots_.empty())
      return;
    for (auto& one : std::exchange(unsent_, {}))
      out.tell(std::move(one));
    if (std::exchange(is_used_, false))
      used_at_ = now;
    else if (now - used_at_ >= std::chrono::seconds{1})
      std::erase_if(slots_, [](const slot& s) { return s.is_read; });
  }

private:
  /// A run that begins at `first`, or the piece of `image` at `offset`.
  struct slot {
    log_index first = {};
    snapshot_key image = {};
    std::uint64_t offset = 0;
    ticket id = {};
    bool is_read = false;
    bytes piece = {};
    std::shared_ptr<const std::vector<entry>> entries = nullptr;
  };

  template <class Predicate> const slot* find(Predicate matches) {
    is_used_ = true;
    const auto found = std::ranges::find_if(slots_, matches);
    return found == slots_.end() ? nullptr : &*found;
  }

  /// Reads end in order, so the oldest slot is never in progress or too new to have been used.
  void start(slot empty_slot, read_stored what) {
    if (std::ranges::count(slots_, false, &slot::is_read) >= std::ptrdiff_t{reads_max})
      return;
    if (slots_.size() == 2 * reads_max)
      slots_.pop_front();
    empty_slot.id = what.id = {++reads_};
    slots_.push_back(std::move(empty_slot));
    unsent_.push_back(std::move(what));
  }

  std::deque<slot> slots_; ///< oldest first
  std::vector<read_stored> unsent_;
  std::uint64_t reads_ = 0;
  bool is_used_ = false;
  instant used_at_ = {};
};

} // namespace understudy
