// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the entries of a log in memory.

#include <understudy/core/entry.hpp>

#include <cstddef>
#include <utility>
#include <vector>

namespace understudy {

/// A sequence of entries that grows at its end and shrinks at both ends.
///
/// The `std::deque` of libstdc++ would allocate for every twelfth entry, and divide at each access.
/// After a move, the source can only be assigned or destroyed.
class entry_blocks {
public:
  static constexpr std::size_t block_size = 128;

  [[nodiscard]] std::size_t size() const { return end_ - begin_; }
  [[nodiscard]] bool empty() const { return end_ == begin_; }

  /// Returns the entry at offset `i`, which must be less than `size()`.
  [[nodiscard]] const entry& operator[](std::size_t i) const {
    return blocks_[(begin_ + i) / block_size][(begin_ + i) % block_size];
  }
  [[nodiscard]] const entry& back() const { return (*this)[size() - 1]; }

  void push_back(entry&& what) {
    if (end_ % block_size == 0)
      blocks_.emplace_back().reserve(block_size);
    blocks_.back().push_back(std::move(what));
    ++end_;
  }

  void pop_back() {
    blocks_.back().pop_back();
    if (--end_ % block_size == 0)
      blocks_.pop_back();
  }

  /// Drops the first `count` entries, and releases their payloads. There must be that many.
  void drop_front(std::size_t count) {
    const auto whole = (begin_ + count) / block_size;
    blocks_.erase(blocks_.begin(), blocks_.begin() + static_cast<std::ptrdiff_t>(whole));
    begin_ = (begin_ + count) % block_size;
    end_ -= whole * block_size;
    for (std::size_t i = 0; i < begin_; ++i)
      blocks_.front()[i].what.reset();
  }

private:
  std::vector<std::vector<entry>> blocks_; ///< all but the last are full, and none is empty
  std::size_t begin_ = 0;                  ///< number of dropped entries in the first block
  std::size_t end_ = 0;                    ///< number of entries in all blocks, dropped or not
};

} // namespace understudy
