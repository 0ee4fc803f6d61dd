// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the entries of a log in memory.

#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// A sequence of entries that grows at its end and shrinks at both ends.
///
/// Runs share its blocks, and other threads read them. So a block only grows. To drop a part
/// of a block, the sequence replaces the block with a copy. That invalidates references from
/// `operator[]` to all entries of the block.
///
/// After a move, the source can only be assigned or destroyed.
class entry_blocks {
public:
  static constexpr std::size_t block_size = 128;

  entry_blocks() = default;
  entry_blocks(const entry_blocks& other)
      : blocks_{other.blocks_}, begin_{other.begin_}, end_{other.end_} {
    keep_front(size()); // both sequences may append to their last block
  }
  entry_blocks(entry_blocks&&) = default;
  entry_blocks& operator=(const entry_blocks& other) { return *this = entry_blocks{other}; }
  entry_blocks& operator=(entry_blocks&&) = default;
  ~entry_blocks() = default;

  [[nodiscard]] std::size_t size() const { return end_ - begin_; }
  [[nodiscard]] bool empty() const { return end_ == begin_; }

  /// Returns the entry at offset `i`, which must be less than `size()`.
  [[nodiscard]] const entry& operator[](std::size_t i) const {
    return (*blocks_[(begin_ + i) / block_size])[(begin_ + i) % block_size];
  }
  [[nodiscard]] const entry& back() const { return blocks_.back()->back(); }

  /// Returns the `count` entries from offset `i` on. There must be that many.
  [[nodiscard]] entry_run run(std::size_t i, std::size_t count) const {
    entry_run result;
    for (auto at = begin_ + i; result.size() < count; at += block_size - at % block_size) {
      const auto& from = blocks_[at / block_size];
      result.add({from, &(*from)[at % block_size]},
                 std::min(count - result.size(), block_size - at % block_size));
    }
    return result;
  }

  void push_back(entry&& what) {
    if (end_ % block_size == 0)
      blocks_.push_back(new_block());
    blocks_.back()->push_back(std::move(what));
    ++end_;
  }

  /// Drops all entries except the first `count`. There must be that many.
  void keep_front(std::size_t count) {
    end_ = begin_ + count;
    blocks_.resize((end_ + block_size - 1) / block_size);
    if (end_ % block_size != 0)
      blocks_.back() = copy_of(*blocks_.back(), 0, end_ % block_size);
  }

  /// Drops the first `count` entries, which must exist. Only runs then keep their payloads.
  void drop_front(std::size_t count) {
    const auto whole = (begin_ + count) / block_size;
    blocks_.erase(blocks_.begin(), blocks_.begin() + static_cast<std::ptrdiff_t>(whole));
    begin_ = (begin_ + count) % block_size;
    end_ -= whole * block_size;
    if (begin_ != 0)
      blocks_.front() = copy_of(*blocks_.front(), begin_, blocks_.front()->size());
  }

private:
  using block = std::vector<entry>;

  [[nodiscard]] static std::shared_ptr<block> new_block() {
    auto result = std::make_shared<block>();
    result->reserve(block_size);
    return result;
  }

  /// Returns a block that ends at `end`. Its entries before `begin` are empty.
  [[nodiscard]] static std::shared_ptr<block> copy_of(const block& from, std::size_t begin,
                                                      std::size_t end) {
    auto result = new_block();
    for (std::size_t i = 0; i < end; ++i)
      result->push_back(i < begin ? entry{} : from[i]);
    return result;
  }

  std::vector<std::shared_ptr<block>> blocks_; ///< all but the last are full, and none is empty
  std::size_t begin_ = 0;                      ///< number of dropped entries in the first block
  std::size_t end_ = 0;                        ///< number of entries in all blocks, dropped or not
};

} // namespace understudy
