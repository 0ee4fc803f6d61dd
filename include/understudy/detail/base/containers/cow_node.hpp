// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the nodes of a B-tree that several containers share.
///
/// Only the single owner of a node may change it. Changes move pointers, so they never throw.

#include <understudy/detail/base/containers/cow_element.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace understudy::detail {

template <class Key, class Value> class cow_branch;

/// A leaf, or the part of a branch that has the elements. In a branch, child `i` has the elements
/// between the slots `i - 1` and `i`.
template <class Key, class Value> class cow_node {
public:
  using element = cow_element<Key, Value>;
  using slot = cow_slot<Key, Value>;

  static constexpr std::size_t capacity = 31;

  struct releaser {
    void operator()(cow_node* one) const { one->release(); }
  };
  using handle = std::unique_ptr<cow_node, releaser>;

  [[nodiscard]] static handle make(bool leaf) {
    return handle{leaf ? new cow_node{true} : new cow_branch<Key, Value>};
  }

  /// Returns a node that shares the elements and children of this node.
  [[nodiscard]] handle clone() {
    auto twin = make(leaf_);
    twin->append(*this, 0);
    for (const auto& one : slots())
      __builtin_prefetch(one.element, 1); // atomic additions would wait for one miss after another
    for (const auto& one : slots())
      one.element->retain(element::owner);
    for (auto* one : children())
      one->retain();
    return twin;
  }

  void retain() { references_.add(); }

  void release() {
    if (references_.drop())
      destroy();
  }

  [[nodiscard]] bool shared() const { return references_.get() != 1; }
  [[nodiscard]] bool leaf() const { return leaf_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] slot& operator[](std::size_t i) { return slots_[i]; }
  [[nodiscard]] cow_node*& child(std::size_t i) { return links()[i]; }

  /// Returns the number of slots for which `before` is true. These must be the first slots.
  template <class Before> [[nodiscard]] std::size_t count(Before before) const {
    prefetch();
    const slot* first = slots_.data();
    if constexpr (small_key<Key>) { // a wrong branch would cost more than the comparison
      std::size_t left = size_;
      for (; left > 1; left -= left / 2)
        first += left / 2 * static_cast<std::size_t>(before(first[left / 2]));
      first += left == 1 && before(*first);
    } else {
      first = std::partition_point(first, first + size_, before);
    }
    return static_cast<std::size_t>(first - slots_.data());
  }

  /// Inserts a slot. In a branch, the caller also inserts a child.
  void insert(std::size_t i, slot one) { insert_at(slots_.data(), size_++, i, one); }

  /// Removes a slot without releasing its element. In a branch, the caller also removes a child.
  slot remove(std::size_t i) { return remove_at(slots_.data(), size_--, i); }

  /// Splits child `i`, which keeps `kept` elements. One more element moves to this node, and the
  /// rest moves to the empty node `right`.
  void split(std::size_t i, std::size_t kept, handle right) {
    auto& left = *child(i);
    right->append(left, kept + 1);
    left.size_ = static_cast<std::uint16_t>(kept);
    insert_at(links(), size() + 1, i + 1, right.release());
    insert(i, left[kept]);
  }

  /// Moves slot `i` and all of child `i + 1` to child `i`.
  void merge(std::size_t i) {
    auto& left = *child(i);
    auto* right = remove_at(links(), size() + 1, i + 1);
    left.insert(left.size(), remove(i));
    left.append(*right, 0);
    right->deallocate();
  }

  /// Moves one element from child `i + 1` to slot `i`, and that slot's element to child `i`.
  void rotate_left(std::size_t i) {
    auto& left = *child(i);
    auto& right = *child(i + 1);
    if (!left.leaf_)
      left.child(left.size() + 1) = remove_at(right.links(), right.size() + 1, 0);
    left.insert(left.size(), std::exchange(slots_[i], right.remove(0)));
  }

  /// Moves one element from child `i` to slot `i`, and that slot's element to child `i + 1`.
  void rotate_right(std::size_t i) {
    auto& left = *child(i);
    auto& right = *child(i + 1);
    if (!left.leaf_)
      insert_at(right.links(), right.size() + 1, 0, left.child(left.size()));
    right.insert(0, std::exchange(slots_[i], left.remove(left.size() - 1)));
  }

  /// Frees a node whose elements and children have moved to other nodes.
  [[gnu::noinline]] void deallocate() {
    if (leaf_)
      delete this;
    else
      delete static_cast<cow_branch<Key, Value>*>(this);
  }

protected:
  explicit cow_node(bool leaf) : leaf_{leaf} {}

private:
  template <class T> static void insert_at(T* all, std::size_t size, std::size_t i, T one) {
    std::copy_backward(all + i, all + size, all + size + 1);
    all[i] = one;
  }

  template <class T> static T remove_at(T* all, std::size_t size, std::size_t i) {
    const T one = all[i];
    std::copy(all + i + 1, all + size, all + i);
    return one;
  }

  /// Loads all slots at once. A binary search would wait for one cache miss after another.
  void prefetch() const {
    constexpr std::size_t slots_per_line = 64 / sizeof(slot);
    for (std::size_t i = 0; i < capacity; i += slots_per_line)
      __builtin_prefetch(&slots_[i]);
  }

  [[nodiscard]] cow_node** links() {
    return static_cast<cow_branch<Key, Value>*>(this)->children_.data();
  }
  [[nodiscard]] std::span<slot> slots() { return {slots_.data(), size()}; }

  /// A branch without elements is still under construction, and has no children.
  [[nodiscard]] std::span<cow_node*> children() {
    return leaf_ || size_ == 0 ? std::span<cow_node*>{} : std::span{links(), size() + 1};
  }

  /// Appends the slots and children of `other` from `first` on, without counting references.
  void append(cow_node& other, std::size_t first) {
    if (!leaf_)
      std::ranges::copy(other.children().subspan(first), links() + size_);
    std::ranges::copy(other.slots().subspan(first), slots_.data() + size_);
    size_ = static_cast<std::uint16_t>(size() + other.size() - first);
  }

  [[gnu::noinline]] void destroy() {
    for (const auto& one : slots())
      one.element->release(element::owner);
    for (auto* one : children())
      one->release();
    deallocate();
  }

  reference_count<std::uint32_t> references_;
  std::uint16_t size_ = 0;
  bool leaf_;
  std::array<slot, capacity> slots_;
};

template <class Key, class Value> class cow_branch : public cow_node<Key, Value> {
  friend cow_node<Key, Value>;

  cow_branch() : cow_node<Key, Value>{false} {}

  std::array<cow_node<Key, Value>*, cow_node<Key, Value>::capacity + 1> children_ = {};
};

} // namespace understudy::detail
