// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when a table has shrunk enough for an early snapshot.

#include <algorithm>
#include <cstdint>

namespace node_program {

class shrink_rule {
public:
  /// Minimum loss that is worth a snapshot.
  static constexpr std::uint64_t lost_bytes_min = 16 << 20;

  /// Takes the current size. Returns true if the table has lost half of its highest size since this
  /// function last returned true. So these snapshots together are smaller than the deleted data.
  [[nodiscard]] bool has_shrunk(std::uint64_t bytes) {
    highest_ = std::max(highest_, bytes);
    if (highest_ - bytes < std::max(bytes, lost_bytes_min))
      return false;
    highest_ = bytes;
    return true;
  }

private:
  std::uint64_t highest_ = 0;
};

} // namespace node_program
