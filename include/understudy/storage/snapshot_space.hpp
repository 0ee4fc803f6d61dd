// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the log from taking the disk space that the next snapshot needs.
///
/// Only a snapshot frees the log. So a log that takes that space would fill the disk permanently.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace understudy::storage {

/// Tracks how much space the next snapshot still needs. Any thread may use it.
class snapshot_space {
public:
  /// The space that one draft has taken, until the draft is removed or gets its final name.
  class claim {
  public:
    explicit claim(std::shared_ptr<snapshot_space> of) : of_{std::move(of)} {}
    claim(const claim&) = delete;
    claim& operator=(const claim&) = delete;
    ~claim() {
      const std::lock_guard hold{of_->mutex_};
      of_->drafted_ -= bytes_;
      of_->complete_ -= is_complete_ ? 1 : 0;
    }

    void grow(std::uint64_t bytes) {
      const std::lock_guard hold{of_->mutex_};
      bytes_ += bytes;
      of_->drafted_ += bytes;
    }

    /// Records that the draft is complete, or else that it did not fit.
    void end(bool is_complete) {
      const std::lock_guard hold{of_->mutex_};
      is_complete_ = is_complete;
      of_->complete_ += is_complete ? 1 : 0;
      of_->too_little_ = is_complete ? 0 : of_->drafted_ + of_->segment_bytes_ / 2;
    }

  private:
    std::shared_ptr<snapshot_space> of_;
    std::uint64_t bytes_ = 0;
    bool is_complete_ = false;
  };

  /// `image_bytes` is the size of the newest snapshot.
  snapshot_space(std::uint64_t segment_bytes, std::uint64_t image_bytes)
      : segment_bytes_{segment_bytes}, image_bytes_{image_bytes} {}

  /// Begins to keep space. Call it only if snapshots can be drafted while the log waits.
  void keep() {
    const std::lock_guard hold{mutex_};
    is_kept_ = true;
  }

  /// Records the size of a new snapshot, which is the estimate for the next snapshot.
  void expect(std::uint64_t image_bytes) {
    const std::lock_guard hold{mutex_};
    image_bytes_ = image_bytes;
  }

  /// Returns the part of the disk's `free_bytes` that the log may take. Returns no limit if the
  /// free space is unknown, or if the last draft did not fit into about the same space.
  [[nodiscard]] std::optional<std::uint64_t> left_for_log(std::uint64_t free_bytes) const {
    const std::lock_guard hold{mutex_};
    if (!is_kept_ || free_bytes == 0 || free_bytes + drafted_ < too_little_)
      return std::nullopt;
    // The margin is for a state that has grown, and for entries that a follower has applied but not
    // stored. A complete draft is valid only with those entries.
    const auto margin = segment_bytes_ / 4;
    const auto needed = complete_ > 0 ? 0 : std::max(image_bytes_, drafted_) - drafted_ + margin;
    return free_bytes - std::min(free_bytes, needed);
  }

private:
  mutable std::mutex mutex_;
  std::uint64_t segment_bytes_;
  std::uint64_t image_bytes_;
  std::uint64_t drafted_ = 0;    ///< bytes in all drafts
  std::uint64_t too_little_ = 0; ///< space below which the last draft would fail again
  int complete_ = 0;             ///< number of drafts that wait for their final name
  bool is_kept_ = false;
};

} // namespace understudy::storage
