// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads all segments of a directory, and distinguishes a torn write from damage.
///
/// The node cuts off a torn write, but does not start with a damaged log. All segments except the
/// last were synced completely, so an invalid record in them is damage. In the last segment an
/// invalid record is damage if it had been synced. The synced mark can show this, and so can a
/// valid record that was written after a later sync (D3).

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/log_replay.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/detail/cluster/storage/run_index.hpp>
#include <understudy/detail/cluster/storage/segment.hpp>
#include <understudy/detail/cluster/storage/synced_mark.hpp>
#include <understudy/storage/load_progress.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// A position between two records, in the file and in the log.
struct record_boundary {
  chain_end in_file = {};
  log_position in_log = {};
};

/// The content of all segments.
struct replayed_segments {
  run_index runs = run_index{}; ///< of all records, including `unsynced`
  log_replay log;
  std::vector<segment_header> used = {};   ///< oldest first
  std::vector<segment_name> obsolete = {}; ///< segments that are no longer part of the log
  open_segment current = {};               ///< the last used segment; none if there is none
  record_boundary synced = {};       ///< the position in `current` up to which all data was synced
  std::vector<record> unsynced = {}; ///< valid records after `synced`
  bool clean = true;                 ///< only zeros follow the valid records
};

namespace detail {

[[nodiscard]] inline std::unexpected<failure> damaged_at(const directory& in,
                                                         const segment_name& segment,
                                                         std::uint64_t offset,
                                                         const std::string& why) {
  return fail(errc::storage_damaged,
              formatted("{}/{} at byte {}: {}", in.path(), to_string(segment), offset, why));
}

/// Tracks which records of the last segment had certainly been synced.
class sync_tracker {
public:
  explicit sync_tracker(record_boundary start) : synced_{start} {}

  /// Adds a record that begins at `start`. Returns false if its synced offset lies within a record.
  [[nodiscard]] bool on(const record& r, record_boundary start) {
    unsynced_.push_back(r);
    starts_.push_back(start);
    return r.synced <= synced_.in_file.offset || advance(r.synced, start);
  }

  /// Marks everything below `offset` as synced. `end` is the current end of the records.
  [[nodiscard]] bool advance(std::uint64_t offset, record_boundary end) {
    const auto at = std::ranges::lower_bound(
        starts_, offset, {}, [](const record_boundary& b) { return b.in_file.offset; });
    const auto reached = at == starts_.end() ? end : *at;
    if (reached.in_file.offset != offset)
      return false;
    synced_ = reached;
    unsynced_.erase(unsynced_.begin(), unsynced_.begin() + (at - starts_.begin()));
    starts_.erase(starts_.begin(), at);
    return true;
  }

  [[nodiscard]] const record_boundary& synced() const { return synced_; }
  [[nodiscard]] std::vector<record> take_unsynced() { return std::move(unsynced_); }

private:
  record_boundary synced_;
  std::vector<record> unsynced_;
  std::vector<record_boundary> starts_; ///< the starts of the unsynced records
};

/// Reads the segments once, from the oldest to the newest.
class segment_pass {
public:
  segment_pass(directory& in, const file_owner& owner, log_position base, load_meter& meter,
               run_index runs)
      : in_{&in}, owner_{owner}, meter_{&meter},
        found_{.runs = std::move(runs), .log = log_replay{base}} {}

  [[nodiscard]] expected<void> choose(const std::vector<segment_name>& names) {
    auto name = names.rbegin();
    std::vector<open_segment> opened;
    for (; name != names.rend(); ++name) {
      if (!opened.empty() && name->sequence + 1 != opened.back().header.sequence)
        break;
      auto segment = open_segment_named(*in_, *name, owner_);
      if (!segment)
        return std::unexpected<failure>{segment.error()};
      segment->content.reset(); // closed, because a process can open only a limited number of files
      opened.push_back(std::move(*segment));
      if (opened.back().header.restarts) {
        ++name;
        break;
      }
    }
    found_.obsolete.assign(name, names.rend());
    std::ranges::reverse(opened);
    segments_ = std::move(opened);
    return {};
  }

  [[nodiscard]] expected<void> read_all() {
    for (std::size_t i = 0; i < segments_.size(); ++i) {
      const auto& header = segments_[i].header;
      if (i == 0)
        found_.log.begin(header.begins);
      else if (header.begins != found_.log.last())
        return damaged_at(*in_, header.name(), 0,
                          "the segment does not begin where the previous segment ends");
      found_.used.push_back(header);
      if (i + 1 < segments_.size())
        if (auto done = read_whole(segments_[i], segments_[i + 1].header.previous); !done)
          return done;
    }
    return {};
  }

  [[nodiscard]] expected<void> read_last(const std::optional<synced_position>& mark) {
    if (segments_.empty())
      return {};
    found_.current = std::move(segments_.back());
    auto& segment = found_.current;
    const auto name = segment.header.name();
    if (mark && mark->segment > name.sequence)
      return damaged_at(*in_, name, 0,
                        formatted("this is the last segment, but segment {} had been synced, too",
                                  mark->segment));
    const auto size = reopen(segment);
    if (!size)
      return std::unexpected<failure>{size.error()};
    sync_tracker tracker{{segment.first_record(), found_.log.last()}};
    record_reader reader{*segment.content, segment.salt, segment.first_record(), *size};
    if (auto done = read_records(reader, segment, &tracker); !done)
      return done;
    const bool marked = mark && mark->segment == name.sequence;
    if (auto done = judge_end(reader, tracker, marked ? &*mark : nullptr, *size); !done)
      return done;
    meter_->end_file(*size);
    found_.synced = tracker.synced();
    found_.unsynced = tracker.take_unsynced();
    return {};
  }

  [[nodiscard]] replayed_segments take() { return std::move(found_); }

private:
  expected<void> read_records(record_reader& reader, const open_segment& segment,
                              sync_tracker* tracker) {
    const auto name = segment.header.name();
    for (;;) {
      const record_boundary start{reader.end(), found_.log.last()};
      auto next = reader.next();
      if (!next)
        return std::unexpected<failure>{next.error()};
      if (!*next)
        return {};
      if (auto done = found_.log.apply(**next); !done)
        return damaged_at(*in_, name, start.in_file.offset, done.error().detail);
      if (tracker != nullptr && !tracker->on(**next, start))
        return damaged_at(
            *in_, name, start.in_file.offset,
            formatted("the record's synced offset {} is not the end of a record", (*next)->synced));
      found_.runs.add(segment, start.in_file, reader.end().offset, lowest_index_in(**next));
      meter_->read_up_to(reader.end().offset);
    }
  }

  /// Reopens a segment, and returns its size.
  expected<std::uint64_t> reopen(open_segment& segment) {
    auto opened = in_->open(to_string(segment.header.name()));
    if (!opened)
      return std::unexpected<failure>{opened.error()};
    segment.content = std::move(*opened);
    return segment.content->size();
  }

  /// Reads a segment that is not the last.
  expected<void> read_whole(open_segment& segment, chain_end end) {
    const auto name = segment.header.name();
    const auto size = reopen(segment);
    if (!size)
      return std::unexpected<failure>{size.error()};
    record_reader reader{*segment.content, segment.salt, segment.first_record(),
                         std::min(end.offset, *size)};
    if (auto done = read_records(reader, segment, nullptr); !done)
      return done;
    if (reader.end() != end)
      return damaged_at(*in_, name, reader.end().offset,
                        reader.why().empty() ? "synced data is missing" : reader.why());
    meter_->end_file(*size);
    segment.content.reset();
    return {};
  }

  /// Checks whether the end of the valid records is the end of the log.
  expected<void> judge_end(const record_reader& reader, sync_tracker& tracker,
                           const synced_position* mark, std::uint64_t size) {
    const auto& segment = found_.current;
    const auto end = reader.end();
    const auto why = reader.why().empty() ? "synced data is missing" : reader.why();
    if (mark != nullptr && mark->end.offset > end.offset)
      return damaged_at(
          *in_, segment.header.name(), end.offset,
          formatted("{}; the log had been synced up to byte {}", why, mark->end.offset));
    if (mark != nullptr && mark->end.offset > tracker.synced().in_file.offset
        && (!tracker.advance(mark->end.offset, {end, found_.log.last()})
            || tracker.synced().in_file != mark->end))
      return damaged_at(*in_, segment.header.name(), mark->end.offset,
                        "the log differs from the one that had been synced up to here");
    const auto behind = look_behind(*segment.content, segment.salt, end.offset, size);
    if (!behind)
      return std::unexpected<failure>{behind.error()};
    if (*behind == log_tail::synced)
      return damaged_at(*in_, segment.header.name(), end.offset,
                        why + "; a later record shows that this place had been synced");
    found_.clean = *behind == log_tail::nothing;
    return {};
  }

  directory* in_;
  file_owner owner_;
  load_meter* meter_;
  replayed_segments found_;
  std::vector<open_segment> segments_;
};

} // namespace detail

/// Reads the log in the segments `names`, and changes nothing. `base` is the position of the newest
/// snapshot. `mark` is the position up to which the log was recorded as synced. `meter` counts the
/// bytes that are read. `runs` receives the places of the records.
///
/// The text of `storage_damaged` names file, offset and reason.
[[nodiscard]] inline expected<replayed_segments>
replay_segments(directory& in, const std::vector<segment_name>& names, const file_owner& owner,
                log_position base, const std::optional<synced_position>& mark, load_meter& meter,
                run_index runs = run_index{}) {
  detail::segment_pass pass{in, owner, base, meter, std::move(runs)};
  if (auto done = pass.choose(names); !done)
    return std::unexpected<failure>{done.error()};
  if (auto done = pass.read_all(); !done)
    return std::unexpected<failure>{done.error()};
  if (auto done = pass.read_last(mark); !done)
    return std::unexpected<failure>{done.error()};
  return pass.take();
}

} // namespace understudy::storage
