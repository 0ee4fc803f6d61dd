// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes entries to other components without copying them.

#include <understudy/detail/base/core/log/entry.hpp>

#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// An immutable sequence of entries, which may share their memory with a log. Safe to copy and read
/// from any thread.
///
/// A run from a log also keeps the other entries of its first and last block alive, at most 127
/// at each end. No byte limit counts those entries, so keep a run only while you need it.
class entry_run {
  /// Adjacent entries. The pointer keeps all entries of their allocation alive.
  struct piece {
    std::shared_ptr<const entry> first;
    const entry* end = nullptr;
  };

public:
  /// Stays valid until the run is changed, moved or destroyed.
  class iterator {
  public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = entry;
    using difference_type = std::ptrdiff_t;
    using pointer = const entry*;
    using reference = const entry&;

    iterator() = default;
    explicit iterator(const entry_run& of)
        : at_{of.head_.first.get()}, end_{of.head_.end}, next_{of.rest_.data()}, left_{of.size_} {}

    reference operator*() const { return *at_; }
    pointer operator->() const { return at_; }

    iterator& operator++() {
      if (--left_ > 0 && ++at_ == end_) {
        at_ = next_->first.get();
        end_ = next_++->end;
      }
      return *this;
    }
    iterator operator++(int) { return std::exchange(*this, ++iterator{*this}); }

    bool operator==(const iterator& other) const { return left_ == other.left_; }

  private:
    const entry* at_ = nullptr;
    const entry* end_ = nullptr; ///< of the current piece
    const piece* next_ = nullptr;
    std::size_t left_ = 0;
  };

  entry_run() = default;
  entry_run(std::initializer_list<entry> all) : entry_run{std::vector<entry>{all}} {}
  entry_run(std::vector<entry> all) {
    if (all.empty())
      return;
    const auto owner = std::make_shared<std::vector<entry>>(std::move(all));
    add({owner, owner->data()}, owner->size());
  }

  entry_run(const entry_run&) = default;
  entry_run& operator=(const entry_run&) = default;
  entry_run(entry_run&& other) noexcept
      : head_{std::move(other.head_)}, rest_{std::move(other.rest_)},
        size_{std::exchange(other.size_, 0)} {}
  entry_run& operator=(entry_run&& other) noexcept {
    head_ = std::move(other.head_);
    rest_ = std::exchange(other.rest_, {});
    size_ = std::exchange(other.size_, 0);
    return *this;
  }
  ~entry_run() = default;

  /// Adds the `count` entries from `first` on, at least one. They must never change afterwards.
  void add(std::shared_ptr<const entry>&& first, std::size_t count) {
    auto& last = empty() ? head_ : rest_.emplace_back();
    last.end = first.get() + count;
    last.first = std::move(first);
    size_ += count;
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] iterator begin() const { return iterator{*this}; }
  [[nodiscard]] iterator end() const { return {}; }

  /// Returns the first entry, which must exist.
  [[nodiscard]] const entry& front() const { return *head_.first; }
  /// Returns the last entry, which must exist.
  [[nodiscard]] const entry& back() const { return (rest_.empty() ? head_ : rest_.back()).end[-1]; }

private:
  piece head_; ///< apart from `rest_`, so that a short run needs no allocation
  std::vector<piece> rest_;
  std::size_t size_ = 0;
};

} // namespace understudy
