// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Classifies a disk by its sync time: that of its last write, or of its open write if longer.

#include <understudy/core/time.hpp>

#include <chrono>

namespace understudy::detail {

/// Sync time from which a disk is slow. A healthy cloud volume can take 300 ms by chance.
inline constexpr interval slow_sync = std::chrono::milliseconds{350};
/// Sync time above which a disk has stalled. A write can take two syncs, and most callers give up
/// after 5 s.
inline constexpr interval stalled_sync = std::chrono::seconds{2};
/// Sync time from which a disk hangs. The node then no longer asks others to wait for it. A write
/// with a ballot has three syncs.
inline constexpr interval hanging_sync = std::chrono::seconds{12};

/// Returns true if a disk with the sync time `one` is clearly better than one with `other`. Two
/// slow disks are alike, or else seats and the leadership would circle among them.
[[nodiscard]] constexpr bool stores_faster(interval one, interval other) {
  return 4 * one <= other && one < (other < hanging_sync ? slow_sync : hanging_sync);
}

} // namespace understudy::detail
