// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/log/entry.hpp>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Makes the payloads of consecutive commands with one allocation for many. A block is freed with
/// its last payload. Not thread-safe, but any thread may use the payloads.
class payload_pool {
public:
  /// `expected` is the number of payloads, if it is known.
  explicit payload_pool(std::size_t expected = block_max)
      : block_size_{std::clamp<std::size_t>(expected, 1, block_max)} {}

  [[nodiscard]] std::shared_ptr<const payload> share(command&& what) {
    if (block_size_ == 1 || what.body.size() > body_bytes_max)
      return understudy::share(std::move(what));
    if (!block_ || block_->size() == block_size_) {
      block_ = std::make_shared<std::vector<payload>>();
      block_->reserve(block_size_);
    }
    return {block_, &block_->emplace_back(std::move(what))};
  }

private:
  static constexpr std::size_t block_max = 64;
  /// A larger command is freed by itself, so that its neighbors keep little memory alive.
  static constexpr std::size_t body_bytes_max = 256;

  std::size_t block_size_;
  std::shared_ptr<std::vector<payload>> block_;
};

} // namespace understudy
