// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the log from taking the disk space that the next snapshot needs.
///
/// Only a snapshot frees the log. So a log that takes that space would fill the disk permanently.
/// Each entry can enlarge the state, so the log grows only while the free space covers the last
/// snapshot and the log itself.
///
/// The end of the newest segment is a reserve. Its space is allocated, so no other program can take
/// it. The log uses it while it gets no further segment: see `log_space`.

#include <understudy/detail/cluster/storage/directory.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <mutex>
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
      of_->proven_ = is_complete ? of_->proven_ : 0;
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

  [[nodiscard]] bool is_kept() const {
    const std::lock_guard hold{mutex_};
    return is_kept_;
  }

  /// Records that a segment did not fit, so the next offer tries the space again.
  void doubt() {
    const std::lock_guard hold{mutex_};
    proven_ = 0;
  }

  /// Returns the space that is left, within a quota that a trial has met; 0 if that is unknown.
  [[nodiscard]] std::uint64_t free_bytes(const directory& in, std::uint64_t log_bytes) const {
    const auto shown = in.free_bytes();
    const std::lock_guard hold{mutex_};
    const auto used = image_bytes_ + drafted_ + log_bytes;
    return std::min(shown, std::max(quota_, used + 1) - used);
  }

  /// The space for the next segment.
  struct offer {
    std::uint64_t growth = 0; ///< 0: the next snapshot needs the space
    std::uint64_t reserve = 0;
    std::uint64_t free = 0;
  };

  /// Returns the space that a log with files of `log_bytes` may take. It needs `least` bytes.
  [[nodiscard]] offer offer_for(directory& in, std::uint64_t log_bytes, std::uint64_t least) {
    try_space(in, log_bytes);
    const auto free = free_bytes(in, log_bytes);
    const std::lock_guard hold{mutex_};
    const auto all = free + image_bytes_ + drafted_ + log_bytes;
    const auto unit = free == 0 ? segment_bytes_ : std::min(segment_bytes_, all / 2);
    const auto reserve = unit / 8;
    if (free == 0)
      return {std::max(least, segment_bytes_ - reserve), reserve};
    // The margin is for entries that a follower has applied but not stored. A complete draft is
    // valid only with those entries.
    const auto margin = complete_ > 0 ? 0 : unit / 4;
    const auto left = free - std::min(free, needed(log_bytes) + margin + reserve);
    // New entries take space in the log and in the snapshot. A snapshot frees only whole segments.
    const auto share = std::min({free / 16, left / 4, segment_bytes_ - reserve});
    const auto growth = std::max({share, unit / 16, least});
    return {2 * growth <= left ? growth : 0, reserve, free};
  }

private:
  /// Returns the space that the next snapshot may still take. On btrfs, the free space does not
  /// show the newest bytes of a draft yet.
  [[nodiscard]] std::uint64_t needed(std::uint64_t log_bytes) const {
    const auto shown = drafted_ - std::min(drafted_, segment_bytes_);
    return complete_ > 0 ? 0 : std::max(image_bytes_ + log_bytes, drafted_) - shown;
  }

  /// Looks for a quota, unless the files have had that much space before. A trial can take the
  /// space of a draft, even of a later one on btrfs. So there is none if the free space decides
  /// anyway, and few while the log waits. A trial leaves an eighth of the free space to other
  /// programs.
  void try_space(directory& in, std::uint64_t log_bytes) {
    const auto shown = in.free_bytes();
    std::unique_lock hold{mutex_};
    const auto used = image_bytes_ + drafted_ + log_bytes;
    const auto ample = needed(log_bytes) + 5 * segment_bytes_;
    const auto wanted = std::min(ample, shown - shown / 8);
    const bool is_known = quota_ == no_quota ? used + wanted <= proven_
                                             : used == tried_at_ && ++waits_ % trial_period != 0;
    const bool harms_draft = drafted_ > 0 && (quota_ != no_quota || shown < 2 * ample);
    const bool is_short = shown < needed(log_bytes) + segment_bytes_ / 2;
    quota_ = is_short ? no_quota : quota_;
    if (is_known || harms_draft || is_short)
      return;
    hold.unlock();
    const auto got = in.try_space(wanted);
    hold.lock();
    tried_at_ = used;
    proven_ = used + got;
    quota_ = got < wanted ? proven_ : no_quota;
  }

  static constexpr unsigned trial_period = 16; ///< offers for the same files from trial to trial
  static constexpr std::uint64_t no_quota = UINT64_MAX;

  mutable std::mutex mutex_;
  std::uint64_t segment_bytes_;
  std::uint64_t image_bytes_;
  std::uint64_t drafted_ = 0;      ///< bytes in all drafts
  std::uint64_t proven_ = 0;       ///< space for all files that the last trial has found
  std::uint64_t quota_ = no_quota; ///< that space, if the trial has wanted more
  std::uint64_t tried_at_ = 0;     ///< size of all files at that trial
  unsigned waits_ = 0;
  int complete_ = 0; ///< number of drafts that wait for their final name
  bool is_kept_ = false;
};

} // namespace understudy::storage
