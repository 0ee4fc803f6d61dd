// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Appends records to the last segment of the write-ahead log. Never overwrites a record.

#include <understudy/core/digest.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/log_space.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/log_replay.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/run_index.hpp>
#include <understudy/detail/cluster/storage/segment.hpp>
#include <understudy/detail/cluster/storage/segment_replay.hpp>
#include <understudy/detail/cluster/storage/snapshot_records.hpp>
#include <understudy/detail/cluster/storage/snapshot_space.hpp>
#include <understudy/detail/cluster/storage/synced_mark.hpp>
#include <understudy/detail/cluster/storage/term_runs.hpp>
#include <understudy/storage/entry_record.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// Options for the segments of a log.
struct log_layout {
  /// Size of a segment; at least 4 KiB. A larger record gets a segment of its own size.
  std::uint64_t segment_bytes = std::uint64_t{64} << 20;
  std::uint64_t seed = 0; ///< seed of the segments' random marks; must differ at each start
  /// Images and older entries stay in their files, and each segment stays open. Otherwise the store
  /// returns all data in memory.
  bool streams = false;

  /// Returns the number of bytes in a piece of an image, and in a run of entries.
  [[nodiscard]] std::size_t piece_bytes() const {
    const auto wanted = streams ? segment_bytes / 64 : snapshot_piece_bytes;
    return static_cast<std::size_t>(std::clamp<std::uint64_t>(wanted, 64, snapshot_piece_bytes));
  }

  /// Returns an empty index, which stays empty unless the store streams.
  [[nodiscard]] run_index runs() const { return run_index{streams ? piece_bytes() : 0}; }
};

/// The log of one directory.
///
/// After `storage_full` nothing has changed, and the call may be repeated once there is space. Do
/// not use the log after any other error (D4).
class segmented_log {
public:
  segmented_log(directory& in, const file_owner& owner, const log_layout& layout, synced_mark mark)
      : in_{&in}, owner_{owner}, layout_{layout}, mark_{std::move(mark)},
        random_{layout.seed ^ owner.start}, runs_{layout.runs()} {}

  /// Resumes at the end of `found`. `terms` must describe the same log.
  [[nodiscard]] expected<void> resume(replayed_segments&& found, term_runs terms) {
    const auto size = found.current.content->size();
    if (!size)
      return std::unexpected<failure>{size.error()};
    for (const auto& header : found.used) {
      if (!segments_.empty())
        segments_.back().bytes = header.previous.offset;
      segments_.push_back({header.name(), header.begins, *size});
    }
    current_ = std::move(found.current);
    current_bytes_ = *size;
    reserve_bytes_ = std::min(*size, layout_.segment_bytes / 8);
    terms_ = std::move(terms);
    synced_ = found.synced;
    batch_.move_to(current_.salt, synced_.in_file);
    // Records after the synced part may be only in the page cache. An earlier sync may have failed,
    // which the system reports only once (D4). So they are written again, to a new segment.
    runs_ = std::move(found.runs);
    runs_.cut(current_, synced_.in_file.offset);
    for (const auto& r : found.unsynced) {
      touch(lowest_index_in(r));
      batch_.add(r.kind, synced_.in_file.offset, r.payload.view());
    }
    return found.clean && batch_.empty() ? expected<void>{} : follow_on(0);
  }

  /// Appends `e`, which must directly follow the last entry.
  [[nodiscard]] expected<void> append(const entry& e) {
    const entry_record image{e};
    return add(
        record_kind::entry, e.index, image.size_bytes(), [&](std::byte* to) { image.write(to); },
        [&] { terms_.add(e.position()); });
  }

  /// Drops every entry above `keep`, except entries that a snapshot covers.
  [[nodiscard]] expected<void> truncate(log_index keep) {
    keep = std::max(keep, terms_.first());
    if (keep >= terms_.last().index)
      return {};
    auto kept = terms_;
    kept.truncate(keep);
    const auto image = truncation_to(kept.last());
    return add(
        record_kind::truncation, keep.next(), image.size(),
        [&](std::byte* to) { std::ranges::copy(image, to); }, [&] { terms_ = std::move(kept); });
  }

  /// Discards the whole log, which a snapshot at `at` replaces. This is durable on return.
  [[nodiscard]] expected<void> restart(log_position at) {
    if (auto done = begin(at, {}, 0); !done)
      return done;
    terms_.restart(at);
    runs_.clear();
    while (segments_.size() > 1)
      if (auto done = drop_oldest(); !done)
        return done;
    return {};
  }

  /// Removes the segments that contain only entries up to `covered`, the index of a snapshot.
  [[nodiscard]] expected<void> drop_through(log_index covered) {
    terms_.drop_below(covered);
    runs_.commit(covered);
    while (segments_.size() > 1 && segments_[1].begins.index <= covered)
      if (auto done = drop_oldest(); !done)
        return done;
    return {};
  }

  /// Begins a new segment after the synced log, so that a snapshot removes all earlier segments.
  [[nodiscard]] expected<void> purge() {
    if (!current_.content)
      return {};
    purged_through_ = current_.header.sequence;
    return follow_on(0).and_then([&] { return drop_through(terms_.first()); });
  }

  /// Returns the index after which the oldest segment begins.
  [[nodiscard]] log_index files_after() const {
    return segments_.empty() ? terms_.first() : segments_.front().begins.index;
  }

  /// Leaves the reserve if there is space for another segment by now.
  [[nodiscard]] expected<void> leave_reserve() {
    if (!is_short_)
      return {};
    const auto done = begin_segment(1);
    if (!done)
      return done.error().code == errc::storage_full ? expected<void>{} : done;
    return drop_through(terms_.first()); // the newest snapshot may cover the previous segment
  }

  [[nodiscard]] log_space space() const {
    return !is_short_                      ? log_space::ample
           : unused() > reserve_bytes_ / 4 ? log_space::reserve
                                           : log_space::scarce;
  }

  /// Returns the size of all segments.
  [[nodiscard]] std::uint64_t file_bytes() const {
    return std::ranges::fold_left(
        segments_, std::uint64_t{0},
        [](std::uint64_t all, const auto& one) { return all + one.bytes; });
  }

  /// Makes everything so far durable.
  [[nodiscard]] expected<void> sync() {
    if (auto done = flush(); !done)
      return done;
    if (!current_.content || synced_.in_file == batch_.end())
      return {};
    if (auto done = current_.content->sync(); !done)
      return fail(errc::storage_failed, std::move(done.error().detail)); // always final (D4)
    synced_ = {batch_.end(), terms_.last()};
    return record_mark();
  }

  /// Records that an entry of the synced log is committed, without a sync.
  [[nodiscard]] expected<void> note_commit(log_position at) {
    return mark_.record_commit(at, owner_);
  }

  /// Moves out the runs of committed entries that no earlier call has returned.
  [[nodiscard]] std::vector<stored_run> take_runs() {
    if (holds(mark_.commit()))
      runs_.commit(mark_.commit().index);
    return runs_.take();
  }

  /// Returns the name of a segment that another program has removed or replaced; empty if none.
  [[nodiscard]] std::string lost_segment() const {
    for (const auto& one : segments_)
      if (auto name = to_string(one.name); in_->has_lost(name))
        return name;
    return current_.content && current_.content->is_removed() ? to_string(segments_.back().name)
                                                              : "";
  }

  /// Makes later segments leave the space that the next snapshot needs.
  void leave(std::shared_ptr<snapshot_space> space) { space_ = std::move(space); }

  /// Sets the cluster for the headers of new segments.
  void enter(cluster_id cluster) { owner_.cluster = cluster; }

  [[nodiscard]] log_position last() const { return terms_.last(); }
  [[nodiscard]] bool holds(log_position at) const { return terms_.holds(at); }

  /// Syncs the log and the synced mark, for a clean stop.
  [[nodiscard]] expected<void> close() {
    if (auto done = sync(); !done)
      return done;
    return mark_.sync();
  }

private:
  struct listed_segment {
    segment_name name;
    log_position begins;
    std::uint64_t bytes = 0;
  };

  struct segment_size {
    std::uint64_t bytes = 0;
    std::uint64_t reserve = 0; ///< a part of `bytes`
    bool is_short = false;     ///< the log may not grow, and only renews its reserve
  };

  /// Size above which a batch is written before the next sync. This limits the buffer, and keeps
  /// the disk busy while the next batch is assembled.
  static constexpr std::size_t piece_bytes_max = std::size_t{512} << 10;

  template <class Write, class Done>
  expected<void> add(record_kind kind, log_index lowest, std::size_t length, Write write,
                     Done done) {
    const auto size = record_bytes(length);
    if (!segment_holds(size + (is_short_ ? 0 : reserve_bytes_)) || !piece_holds(size)) [[unlikely]]
      if (auto room = make_room(size); !room)
        return room;
    done();
    touch(lowest);
    batch_.add(kind, synced_.in_file.offset, length, write);
    return {};
  }

  /// Records that the next record of the batch adds or drops the entry at `index`.
  void touch(log_index index) { lowest_ = batch_.empty() ? index : std::min(lowest_, index); }

  [[nodiscard]] bool segment_holds(std::uint64_t more) const {
    return current_.content && batch_.end().offset + more <= current_bytes_;
  }
  [[nodiscard]] bool piece_holds(std::uint64_t more) const {
    return batch_.empty() || batch_.view().size() + more <= piece_bytes_max;
  }

  expected<void> make_room(std::uint64_t size) {
    if (!segment_holds(size + (is_short_ || !keeps_space() ? 0 : reserve_bytes_)))
      if (auto done = begin_segment(size);
          done || done.error().code != errc::storage_full || !segment_holds(size))
        return done;
    return piece_holds(size) ? expected<void>{} : flush_ahead();
  }

  [[nodiscard]] bool keeps_space() const { return space_ && space_->is_kept(); }

  [[nodiscard]] std::uint64_t unused() const {
    return current_bytes_ - std::min(current_bytes_, batch_.end().offset);
  }

  expected<void> flush() {
    if (batch_.empty())
      return {};
    if (auto done = current_.content->write(batch_.start().offset, batch_.view()); !done)
      return done;
    runs_.add(current_, batch_.start(), batch_.end().offset, lowest_);
    batch_.clear();
    return {};
  }

  /// Writes the batch and starts its writeback, except for the last page, which the next batch
  /// continues.
  expected<void> flush_ahead() {
    constexpr std::uint64_t page_bytes = 4096;
    const auto from = batch_.start().offset;
    const auto through = batch_.end().offset / page_bytes * page_bytes;
    if (auto done = flush(); !done)
      return done;
    return through > from ? current_.content->begin_sync(from, through - from) : expected<void>{};
  }

  /// Begins the next segment, with space for a record of `size` bytes.
  expected<void> begin_segment(std::uint64_t size) {
    if (!current_.content)
      return begin(terms_.last(), {}, size);
    if (batch_.start() != synced_.in_file)
      if (auto done = sync(); !done)
        return done;
    return follow_on(size);
  }

  /// Continues the log in a new segment, after the synced part of the current segment. All later
  /// records must be in the batch, and the new segment is created with them. This saves a last sync
  /// of the old segment, and the records are never missing from both.
  expected<void> follow_on(std::uint64_t size) {
    auto before = std::exchange(current_, {});
    const auto end = synced_.in_file;
    if (auto done = begin(synced_.in_log, end, size); !done) {
      if (!current_.content)
        current_ = std::move(before); // creation failed, so the old segment stays current
      return done;
    }
    // Frees the unused space. The new header records the end of the old segment, whatever its size.
    segments_[segments_.size() - 2].bytes = end.offset;
    return before.content->truncate(end.offset);
  }

  /// Returns the size of the next segment, which needs `least` bytes.
  [[nodiscard]] expected<segment_size> next_size(std::uint64_t least, bool can_wait) const {
    if (!space_ && layout_.streams && current_bytes_ > 0) // a start takes no further space
      return segment_size{least + unused(), reserve_bytes_};
    if (!keeps_space()) {
      const auto whole = std::max(layout_.segment_bytes, least);
      const auto free = in_->free_bytes();
      const auto for_restart = layout_.segment_bytes / 64;
      return segment_size{free < whole && free >= least + for_restart ? free - for_restart : whole};
    }
    const auto offer = space_->offer_for(*in_, file_bytes(), least);
    if (offer.growth > 0)
      return segment_size{offer.growth + offer.reserve, offer.reserve};
    // No snapshot removes the last segment, so a log of one segment needs a second one. A node that
    // has started with a used reserve gets one too.
    const bool frees_space = segments_.size() <= 1 && batch_.end().offset >= reserve_bytes_ / 2;
    const bool renews = !has_renewed_ && unused() <= reserve_bytes_ / 2;
    const auto reserve = std::min(std::max(offer.reserve, unused()), offer.free / 2);
    if (!can_wait || ((frees_space || renews) && reserve >= unused()))
      return segment_size{least + reserve, reserve, true};
    return fail(errc::storage_full,
                in_->path() + ": the log waits for a snapshot, which needs the remaining space");
  }

  /// Creates a segment that begins at `at`. Without `previous`, it starts a new log.
  expected<void> begin(log_position at, const std::optional<chain_end>& previous,
                       std::uint64_t size) {
    const segment_header next{.owner = owner_,
                              .sequence
                              = segments_.empty() ? 1 : segments_.back().name.sequence + 1,
                              .begins = at,
                              .restarts = !previous,
                              .previous = previous.value_or(chain_end{}),
                              .mark = random_.next()};
    const auto salt = digest_of(to_file_header(next));
    record_batch first{salt, {file_header::size_bytes, salt}};
    if (previous)
      first.add_all(batch_, file_header::size_bytes);
    const auto least = first.end().offset + size;
    const auto allowed = next_size(least, size > 0);
    is_short_ = keeps_space(); // until the segment exists
    if (!allowed)
      return std::unexpected<failure>{allowed.error()};
    auto bytes = allowed->bytes;
    auto made = create_segment(*in_, next, bytes, first.view());
    // A node that restarts or receives a snapshot on a full disk needs no space to grow yet.
    if (!made && made.error().code == errc::storage_full && size == 0)
      made = create_segment(*in_, next, bytes = least, first.view());
    if (!made && space_)
      space_->doubt();
    if (!made)
      return std::unexpected<failure>{made.error()};
    current_ = std::move(*made);
    current_bytes_ = bytes;
    reserve_bytes_ = allowed->reserve;
    is_short_ = allowed->is_short;
    has_renewed_ = has_renewed_ || is_short_;
    segments_.push_back({next.name(), next.begins, bytes});
    if (!first.empty())
      runs_.add(current_, first.start(), first.end().offset, lowest_);
    synced_ = {first.end(), previous ? terms_.last() : at};
    batch_.move_to(current_.salt, first.end());
    if (auto done = record_mark(); !done)
      return done;
    return mark_.sync(); // from now on, recovery detects the loss of this segment
  }

  expected<void> drop_oldest() {
    if (segments_.front().name.sequence <= purged_through_)
      runs_.forget(segments_.front().name);
    auto done = in_->remove(to_string(segments_.front().name));
    segments_.erase(segments_.begin());
    return done;
  }

  expected<void> record_mark() {
    return mark_.record({.segment = current_.header.sequence,
                         .end = synced_.in_file,
                         .last = synced_.in_log.index,
                         .commit = mark_.commit()},
                        owner_);
  }

  directory* in_;
  file_owner owner_;
  log_layout layout_;
  std::shared_ptr<snapshot_space> space_;
  synced_mark mark_;
  random_source random_;
  run_index runs_;
  std::vector<listed_segment> segments_; ///< oldest first; the last one is `current_`
  open_segment current_;
  std::uint64_t current_bytes_ = 0;
  std::uint64_t reserve_bytes_ = 0; ///< the end of `current_`
  bool is_short_ = false;           ///< the log got no further segment, and uses its reserve
  bool has_renewed_ = false;        ///< a segment of this process has been only a reserve
  record_boundary synced_; ///< in `current_`; later records wait in `batch_` or in the file
  record_batch batch_{0, {}};
  log_index lowest_; ///< the lowest index that `batch_` adds or drops
  term_runs terms_;
  std::uint64_t purged_through_ = 0; ///< no peer may read the segments up to this sequence
};

} // namespace understudy::storage
