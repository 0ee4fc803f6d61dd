// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores one element of a copy-on-write container, and provides the references to it.
///
/// Each element has its own allocation. So it never moves, and a copy of a node copies no element.

#include <understudy/detail/base/containers/string_head.hpp>

#include <atomic>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::detail {

/// Counts references from any thread, beginning at 1.
///
/// A thread drops its reference after its last read. The thread that then changes or destroys the
/// object has acquired that drop, so it never races with the read.
template <std::unsigned_integral Number> class reference_count {
public:
  void add(Number weight = 1) { count_.fetch_add(weight, std::memory_order_relaxed); }

  /// Returns true if the dropped reference was the last.
  [[nodiscard]] bool drop(Number weight = 1) {
    return get() == weight || count_.fetch_sub(weight, std::memory_order_acq_rel) == weight;
  }

  [[nodiscard]] Number get() const { return count_.load(std::memory_order_acquire); }

private:
  std::atomic<Number> count_ = 1;
};

/// An element with its references. Nodes own it, and iterators pin it. A pin keeps the element
/// alive, and still lets the only owner change it.
template <class Key, class Value> class cow_element {
public:
  static constexpr std::uint64_t owner = 1;
  static constexpr std::uint64_t pin = std::uint64_t{1} << 32;

  template <class... Args>
  explicit cow_element(std::in_place_t, Args&&... args) : value_(std::forward<Args>(args)...) {}

  [[nodiscard]] Value& value() { return value_; }

  [[nodiscard]] const Key& key() const { return key_of(value_); }

  [[nodiscard]] static const Key& key_of(const Value& value) {
    if constexpr (std::same_as<Key, Value>)
      return value;
    else
      return value.first;
  }

  /// Returns true if several nodes own the element.
  [[nodiscard]] bool shared() const { return references_.get() % pin != owner; }

  void retain(std::uint64_t kind) { references_.add(kind); }

  void release(std::uint64_t kind) {
    if (references_.drop(kind))
      destroy();
  }

private:
  /// Stays out of line, because g++ would warn of a use after free at the other references.
  [[gnu::noinline]] void destroy() { delete this; }

  reference_count<std::uint64_t> references_;
  Value value_;
};

/// A key that costs no more to copy than a reference to its element.
template <class Key>
concept small_key = std::is_trivially_copyable_v<Key> && sizeof(Key) <= 16 && std::semiregular<Key>;

/// The reference from a node to an element. The node counts it.
template <class Key, class Value> struct cow_slot {
  cow_slot() = default;
  explicit cow_slot(cow_element<Key, Value>* to) : element{to} {}

  [[nodiscard]] const Key& key() const { return element->key(); }

  cow_element<Key, Value>* element = nullptr;
};

/// Repeats a small key, so that a search reads only the node.
template <small_key Key, class Value> struct cow_slot<Key, Value> {
  cow_slot() = default;
  explicit cow_slot(cow_element<Key, Value>* to) : element{to}, copy(to->key()) {}

  [[nodiscard]] const Key& key() const { return copy; }

  cow_element<Key, Value>* element = nullptr;
  Key copy = Key();
};

/// Repeats the head of a string, so that a search reads only the elements with an equal head.
template <class Value> struct cow_slot<std::string, Value> {
  cow_slot() = default;
  explicit cow_slot(cow_element<std::string, Value>* to) : element{to}, head{to->key()} {}

  [[nodiscard]] const std::string& key() const { return element->key(); }

  cow_element<std::string, Value>* element = nullptr;
  string_head head;
};

/// Keeps a key for an iterator, even after the container has replaced the element with a copy.
template <class Key, class Value> class cow_bookmark {
public:
  cow_bookmark() = default;
  explicit cow_bookmark(const cow_slot<Key, Value>& at) : pinned_{pin(at.element)} {}
  cow_bookmark(const cow_bookmark& other) : pinned_{pin(other.pinned_.get())} {}
  cow_bookmark(cow_bookmark&&) noexcept = default;
  cow_bookmark& operator=(cow_bookmark other) noexcept {
    pinned_.swap(other.pinned_);
    return *this;
  }

  [[nodiscard]] const Key& key() const { return pinned_->key(); }

private:
  using element = cow_element<Key, Value>;

  struct unpin {
    void operator()(element* one) const { one->release(element::pin); }
  };

  static element* pin(element* one) {
    if (one)
      one->retain(element::pin);
    return one;
  }

  std::unique_ptr<element, unpin> pinned_;
};

template <small_key Key, class Value> class cow_bookmark<Key, Value> {
public:
  cow_bookmark() = default;
  explicit cow_bookmark(const cow_slot<Key, Value>& at) : key_(at.key()) {}

  [[nodiscard]] const Key& key() const { return key_; }

private:
  Key key_ = Key();
};

} // namespace understudy::detail
