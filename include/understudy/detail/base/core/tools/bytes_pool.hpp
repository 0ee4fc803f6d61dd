// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>

namespace understudy {

/// Copies short runs of bytes into shared blocks, so that many need one allocation. Not
/// thread-safe, but any thread may use the copies.
///
/// A block is freed with its last copy, so use one pool for values that end at about the same time.
/// Each block is twice as large as the previous block. So about half of the memory is in use.
class bytes_pool {
public:
  static constexpr std::size_t block_bytes_max = 2'048;
  /// A longer run has its own allocation.
  static constexpr std::size_t run_bytes_max = 256;

  [[nodiscard]] bytes copy(std::span<const std::byte> from) {
    if (from.empty() || from.size() > run_bytes_max)
      return bytes{from};
    if (from.size() > capacity_ - used_) {
      capacity_ = std::clamp(2 * capacity_, from.size(), block_bytes_max);
      block_ = allocate_bytes(capacity_);
      used_ = 0;
    }
    std::memcpy(block_.get() + used_, from.data(), from.size());
    used_ += from.size();
    return bytes::adopt(block_, from.size(), used_ - from.size());
  }

private:
  std::shared_ptr<std::byte[]> block_;
  std::size_t capacity_ = 0;
  std::size_t used_ = 0;
};

} // namespace understudy
