// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the iterators of the copy-on-write containers.

#include <understudy/detail/base/containers/cow_element.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <type_traits>
#include <utility>

namespace understudy::detail {

/// An iterator that is mutable unless `Tree` is const.
///
/// It keeps the key of its element, and searches for it again after the tree has changed. So it
/// survives insertions, erasures and copies.
template <class Tree> class cow_iterator {
  static constexpr bool is_mutable = !std::is_const_v<Tree>;
  using cursor = typename Tree::cursor;

public:
  using iterator_category = std::bidirectional_iterator_tag;
  using difference_type = std::ptrdiff_t;
  using value_type = typename Tree::value_type;
  using reference = std::conditional_t<is_mutable, value_type&, const value_type&>;
  using pointer = std::add_pointer_t<reference>;

  cow_iterator() = default;

  cow_iterator(Tree& tree, cursor at) : tree_{&tree} { move_to(at); }

  /// Refers to the element of `other`, with the access that `tree` permits.
  cow_iterator(Tree& tree, cow_iterator<const Tree> other)
      : tree_{&tree}, at_{other.at_}, mark_{std::move(other.mark_)} {}

  /// Converts a mutable iterator to a const iterator.
  template <class Other>
    requires(!is_mutable && std::same_as<Other, std::remove_const_t<Tree>>)
  cow_iterator(const cow_iterator<Other>& other)
      : tree_{other.tree_}, at_{other.at_}, revision_{other.revision_}, mark_{other.mark_} {}

  reference operator*() const {
    if constexpr (is_mutable)
      return tree_->lend(position());
    else
      return position().value();
  }

  pointer operator->() const { return std::addressof(**this); }

  cow_iterator& operator++() {
    if (is_in_leaf() && at_.index + 1 < at_.holder->size())
      move_to({at_.holder, at_.index + 1});
    else
      move_to(Tree::upper_bound(*tree_, mark_.key()));
    return *this;
  }

  cow_iterator& operator--() {
    if (!at_)
      move_to(Tree::last(*tree_));
    else if (is_in_leaf() && at_.index > 0)
      move_to({at_.holder, at_.index - 1});
    else
      move_to(Tree::predecessor(*tree_, mark_.key()));
    return *this;
  }

  cow_iterator operator++(int) {
    auto before = *this;
    ++*this;
    return before;
  }

  cow_iterator operator--(int) {
    auto before = *this;
    --*this;
    return before;
  }

  template <class Other>
    requires std::same_as<const Other, const Tree>
  bool operator==(const cow_iterator<Other>& other) const {
    if (!at_ || !other.at_)
      return !at_ && !other.at_;
    if (revision_ == other.revision_ && revision_ != 0)
      return at_ == other.at_;
    const auto& less = tree_->less();
    return !less(mark_.key(), other.mark_.key()) && !less(other.mark_.key(), mark_.key());
  }

private:
  template <class> friend class cow_iterator;
  using bookmark = cow_bookmark<typename Tree::key_type, value_type>;

  [[nodiscard]] bool is_current() const { return revision_ == tree_->revision(); }
  [[nodiscard]] bool is_in_leaf() const { return is_current() && at_.holder->leaf(); }

  [[nodiscard]] cursor position() const {
    if (!is_current()) [[unlikely]] {
      at_ = Tree::lower_bound(*tree_, mark_.key());
      revision_ = tree_->revision();
    }
    return at_;
  }

  void move_to(cursor at) {
    at_ = at;
    revision_ = tree_->revision();
    mark_ = at ? bookmark{at.slot()} : bookmark{};
  }

  Tree* tree_ = nullptr;
  mutable cursor at_;
  mutable std::uint64_t revision_ = 0; ///< of the tree when `at_` was found; 0: unknown
  bookmark mark_;
};

} // namespace understudy::detail
