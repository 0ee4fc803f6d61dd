// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports how much of its store a starting node has read.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <utility>

namespace understudy {

/// The progress of reading a store's log and snapshots.
struct load_progress {
  std::uint64_t read_bytes = 0;
  std::uint64_t total_bytes = 0;
};

/// Receives the progress of opening a store, in the thread that opens it. Must not throw.
using load_hook = std::function<void(const load_progress&)>;

namespace storage {

/// Adds up the bytes read from several files, and reports the sum about once per MiB. Without a
/// hook it costs a comparison per record.
class load_meter {
public:
  load_meter() = default;
  load_meter(load_hook to, std::uint64_t total_bytes) : hook_{std::move(to)}, total_{total_bytes} {
    if (hook_)
      report(0);
  }

  /// Records that the current file is read up to `offset`.
  void read_up_to(std::uint64_t offset) {
    if (before_ + offset >= next_)
      report(before_ + offset);
  }

  /// Counts all `size` bytes of the current file as read, including skipped parts without records.
  void end_file(std::uint64_t size) {
    before_ += size;
    read_up_to(0);
  }

  /// Reports that reading is complete.
  void finish() {
    if (hook_)
      report(total_);
  }

private:
  static constexpr std::uint64_t step_bytes = std::uint64_t{1} << 20;

  void report(std::uint64_t read) {
    next_ = read + step_bytes;
    hook_({std::min(read, total_), total_});
  }

  load_hook hook_;
  std::uint64_t total_ = 0;
  std::uint64_t before_ = 0; ///< the size of all files that are done
  std::uint64_t next_ = std::numeric_limits<std::uint64_t>::max(); ///< sum at the next report
};

} // namespace storage

} // namespace understudy
