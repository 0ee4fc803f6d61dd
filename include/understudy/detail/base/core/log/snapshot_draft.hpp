// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds a snapshot from an image that arrives piece by piece.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <span>

namespace understudy {

/// An unfinished snapshot. Its destructor frees all that it has taken. Not thread-safe.
class snapshot_draft {
public:
  snapshot_draft() = default;
  snapshot_draft(const snapshot_draft&) = delete;
  snapshot_draft& operator=(const snapshot_draft&) = delete;
  virtual ~snapshot_draft() = default;

  /// Appends to the image. After an error, all later calls return that error.
  [[nodiscard]] virtual expected<void> append(std::span<const std::byte> data) = 0;

  /// Returns the snapshot. Do not use the draft afterwards.
  [[nodiscard]] virtual expected<snapshot> finish() = 0;
};

/// All that is known of a snapshot before its image.
struct snapshot_head {
  log_position at = {};
  log_time stamp = {};
  placed_configuration members = {};
  bool of_own_log = false; ///< the node's log has the entry at `at`
};

/// Begins a draft in a store, without waiting. May run in any thread while the store continues. The
/// store accepts the finished snapshot in a `store_write` without writing it again.
using draft_maker = std::function<std::unique_ptr<snapshot_draft>(const snapshot_head&)>;

} // namespace understudy
