// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/snapshot.hpp>
#include <understudy/core/time.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace understudy {

/// Assembles a snapshot from its chunks.
///
/// Chunks may come from several sources, and may be duplicated or late. Only the chunk at offset
/// `received()` counts. A newer snapshot replaces a partial snapshot immediately. Any other
/// snapshot replaces it after `patience` without progress, because the remaining sources may have
/// nothing newer (N4). Memory grows with the received data, regardless of the announced size.
///
/// Ids such as N4: tests/scenarios/README.md.
class snapshot_intake {
public:
  snapshot_intake(std::size_t bytes_max, interval patience)
      : bytes_max_{bytes_max}, patience_{patience} {}

  /// Takes a chunk. Returns the snapshot once it is whole and its digest is right.
  std::shared_ptr<const snapshot> take(const snapshot_chunk& chunk, instant now) {
    if (chunk.size > bytes_max_ || chunk.offset > chunk.size
        || chunk.data.size() > chunk.size - chunk.offset)
      return nullptr;
    if (chunk.key != key_ && !start(chunk, now))
      return nullptr;
    if (chunk.offset != buffer_.size())
      return nullptr;
    grew_at_ = now;
    const auto data = chunk.data.view();
    buffer_.insert(buffer_.end(), data.begin(), data.end());
    if (!chunk.last())
      return nullptr;
    auto whole
        = std::make_shared<snapshot>(snapshot{.at = chunk.key.at,
                                              .stamp = chunk.stamp,
                                              .members = chunk.members,
                                              .image = bytes{std::span<const std::byte>{buffer_}},
                                              .digest = chunk.key.digest});
    forget();
    return whole->intact() ? whole : nullptr; // a damaged snapshot must be sent again
  }

  /// Returns the key of the partial snapshot; empty if there is none.
  [[nodiscard]] snapshot_key key() const { return key_; }

  /// Returns the size of the partial snapshot in bytes.
  [[nodiscard]] std::uint64_t received() const { return buffer_.size(); }

  void forget() {
    key_ = {};
    buffer_ = std::vector<std::byte>{}; // `= {}` would keep the memory
  }

private:
  bool start(const snapshot_chunk& chunk, instant now) {
    const bool newer = chunk.key.at.index > key_.at.index;
    if (chunk.offset != 0 || (!newer && now - grew_at_ < patience_))
      return false;
    forget();
    key_ = chunk.key;
    return true;
  }

  std::size_t bytes_max_;
  interval patience_;
  instant grew_at_ = {};
  snapshot_key key_;
  std::vector<std::byte> buffer_;
};

} // namespace understudy
