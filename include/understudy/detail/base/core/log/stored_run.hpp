// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>

#include <cstdint>
#include <functional>
#include <vector>

namespace understudy {

/// Consecutive committed entries that stay in a file. They remain readable after the store has
/// removed the file, which takes disk space until the last copy of the run is destroyed.
struct stored_run {
  log_index first = {};
  log_index last = {};
  std::uint64_t bytes = 0; ///< in the file
  /// Returns the entries from `first` to `last`. Waits for the disk. Safe to call from any thread.
  std::function<expected<std::vector<entry>>()> read = {};
};

} // namespace understudy
