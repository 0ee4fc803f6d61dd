// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <span>
#include <utility>

namespace understudy::storage {

/// A draft whose image stays in memory. Its memory grows with the appended data.
class memory_draft final : public snapshot_draft {
public:
  explicit memory_draft(snapshot_head head) : head_{std::move(head)} {}

  expected<void> append(std::span<const std::byte> data) override {
    pieces_.emplace_back(data);
    size_ += data.size();
    return {};
  }

  /// Frees each piece once it is copied, so that the image is never in memory twice.
  expected<snapshot> finish() override {
    const auto all = allocate_bytes(size_);
    for (auto* to = all.get(); !pieces_.empty(); pieces_.pop_front())
      to = std::ranges::copy(pieces_.front().view(), to).out;
    const auto image = bytes::adopt(all, size_);
    return snapshot{head_.at, head_.stamp, head_.members, image,
                    understudy::digest_of(image.view())};
  }

private:
  snapshot_head head_;
  std::deque<bytes> pieces_;
  std::size_t size_ = 0;
};

} // namespace understudy::storage
