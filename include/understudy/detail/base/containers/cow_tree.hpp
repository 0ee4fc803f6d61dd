// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Searches and changes a B-tree whose copies share their nodes and elements.
///
/// A function that is not const descends from the root, and replaces each shared node on its way
/// with a clone. It splits or refills a node before it enters it. Each step leaves a valid tree
/// with the same elements, so an exception changes nothing.

#include <understudy/detail/base/containers/cow_element.hpp>
#include <understudy/detail/base/containers/cow_node.hpp>
#include <understudy/detail/base/containers/string_head.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace understudy::detail {

template <class Key, class Value, class Compare> class cow_tree {
public:
  using key_type = Key;
  using value_type = Value;
  using element = cow_element<Key, Value>;
  using node = cow_node<Key, Value>;
  using slot_type = cow_slot<Key, Value>;

  /// Number of the latest mutable references whose elements a copy does not share.
  static constexpr std::size_t lent_max = 8;

  /// The position of an element, or the end. It is valid until `revision` changes. The tree is the
  /// only owner of the node if a function that is not const has returned the position.
  struct cursor {
    node* holder = nullptr;
    std::size_t index = 0;

    [[nodiscard]] slot_type& slot() const { return (*holder)[index]; }
    [[nodiscard]] Value& value() const { return slot().element->value(); }
    explicit operator bool() const { return holder != nullptr; }
    bool operator==(const cursor&) const = default;
  };

  cow_tree() = default;
  explicit cow_tree(const Compare& less) : less_(less) {}

  /// Shares everything except the lent elements, which the application may still change.
  cow_tree(const cow_tree& other) : cow_tree(other.less_) {
    if (!other.root_)
      return;
    other.revision_.fetch_add(1, std::memory_order_relaxed); // its nodes are now shared
    other.root_->retain();
    root_ = other.root_;
    size_ = other.size_;
    for (const auto* one : other.lent_)
      if (one)
        unshare(lower_bound(*this, one->key()));
  }

  cow_tree(cow_tree&& other) noexcept : cow_tree(other.less_) { swap_content(other); }

  cow_tree& operator=(cow_tree other) noexcept {
    std::swap(less_, other.less_);
    swap_content(other);
    return *this;
  }

  ~cow_tree() {
    if (root_)
      root_->release();
  }

  void clear() noexcept { cow_tree{std::move(*this)}; }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const Compare& less() const { return less_; }

  /// Returns a number above 0 that changes whenever a `cursor` may become invalid.
  [[nodiscard]] std::uint64_t revision() const { return revision_.load(std::memory_order_relaxed); }

  // -- searches, in a tree that is const or not ---------------------------------------------------

  template <class Self> [[nodiscard]] static cursor first(Self& self) {
    return seek<side::after>(self, [](const slot_type&) { return false; });
  }

  template <class Self> [[nodiscard]] static cursor last(Self& self) {
    return seek<side::before>(self, [](const slot_type&) { return true; });
  }

  template <class Self, class K> [[nodiscard]] static cursor lower_bound(Self& self, const K& key) {
    return seek<side::after>(self, self.below(key));
  }

  template <class Self, class K> [[nodiscard]] static cursor upper_bound(Self& self, const K& key) {
    return seek<side::after>(
        self, [&](const slot_type& one) -> bool { return !self.less_(key, one.key()); });
  }

  template <class Self> [[nodiscard]] static cursor predecessor(Self& self, const Key& key) {
    return seek<side::before>(self, self.below(key));
  }

  template <class Self, class K> [[nodiscard]] static cursor find(Self& self, const K& key) {
    const auto found = lower_bound(self, key);
    return self.matches(found, key) ? found : cursor{};
  }

  // -- changes ------------------------------------------------------------------------------------

  template <class... Args> [[nodiscard]] static std::unique_ptr<element> make(Args&&... args) {
    return std::make_unique<element>(std::in_place, std::forward<Args>(args)...);
  }

  /// Inserts the element that `create` returns, unless `key` exists. Returns the position of the
  /// key, and true if it is new. `likely_last` saves the search if the key is above all others.
  template <class Create>
  std::pair<cursor, bool> insert(const Key& key, Create create, bool likely_last = false) {
    const bool appends
        = likely_last && size_ > 0 && less_(last(std::as_const(*this)).slot().key(), key);
    const auto [gap, next]
        = appends ? make_space([](const slot_type&) { return true; }) : make_space(below(key));
    if (matches(next, key))
      return {next, false};
    gap.holder->insert(gap.index, slot_type{create().release()});
    ++size_;
    revise();
    return {gap, true};
  }

  /// Returns true if the key existed.
  bool erase(const Key& key) {
    if (size_ == 0)
      return false;
    auto [gap, next] = make_surplus(below(key));
    if (!matches(next, key))
      return false;
    auto* erased = next.slot().element;
    if (next != gap) // the predecessor moves up from its leaf
      next.slot() = (*gap.holder)[--gap.index];
    gap.holder->remove(gap.index);
    --size_;
    revise();
    std::ranges::replace(lent_, erased, nullptr);
    erased->release(element::owner);
    return true;
  }

  /// Returns a mutable reference for the application.
  [[nodiscard]] Value& lend(cursor at) {
    unshare(at);
    if (lent_[newest_] != at.slot().element) {
      newest_ = (newest_ + 1) % lent_max;
      lent_[newest_] = at.slot().element;
    }
    return at.value();
  }

  void end_loans() noexcept { lent_ = {}; }

  /// Replaces a shared element with an element that is constructed from `args`.
  template <class... Args> void replace(cursor at, Args&&... args) {
    auto* fresh = make(std::forward<Args>(args)...).release();
    std::exchange(at.slot().element, fresh)->release(element::owner);
  }

private:
  enum class side : bool { before, after };

  /// The end of a descent.
  struct landing {
    cursor gap = {};  ///< in a leaf, possibly after its last element
    cursor next = {}; ///< the first element after the gap
  };

  template <class K> [[nodiscard]] auto below(const K& key) const {
    if constexpr (orders_as_heads<Compare, Key, K>)
      return [this, &key, head = string_head{key}](const slot_type& one) -> bool {
        return one.head == head ? less_(one.key(), key) : one.head < head;
      };
    else
      return [this, &key](const slot_type& one) -> bool { return less_(one.key(), key); };
  }

  template <class K> [[nodiscard]] bool matches(cursor bound, const K& key) const {
    return bound && !less_(key, bound.slot().key());
  }

  /// Returns the element on one side of the point at which `before` becomes false.
  template <side Side, class Self, class Before>
  [[nodiscard]] static cursor seek(Self& self, Before before) {
    cursor found;
    if (!self.root_)
      return found;
    for (auto* at = self.enter(self.root_);;) {
      const auto i = at->count(before);
      if (Side == side::after ? i < at->size() : i > 0)
        found = {at, Side == side::after ? i : i - 1};
      if (at->leaf())
        return found;
      at = self.enter(at->child(i));
    }
  }

  /// Descends to a leaf that has space for one more element.
  template <class Before> [[nodiscard]] landing make_space(Before before) {
    if (!root_)
      root_ = node::make(true).release();
    cursor above;
    cursor next;
    for (auto* at = enter(root_);;) {
      const cursor here{at, at->count(before)};
      if (at->size() == node::capacity) {
        split(above, here);
        return make_space(before);
      }
      if (here.index < at->size())
        next = here;
      if (at->leaf())
        return {here, next};
      above = here;
      at = enter(at->child(here.index));
    }
  }

  /// Splits the node of `here`. An insertion at its end leaves it almost full, so that sorted input
  /// fills the nodes.
  void split(cursor above, cursor here) {
    auto right = node::make(here.holder->leaf());
    if (!above) {
      above.holder = node::make(false).release();
      above.holder->child(0) = std::exchange(root_, above.holder);
    }
    const auto kept = here.index == node::capacity ? node::capacity - 2 : node::capacity / 2;
    above.holder->split(above.index, kept, std::move(right));
    revise();
  }

  /// Descends to a leaf that can lose an element.
  template <class Before> [[nodiscard]] landing make_surplus(Before before) {
    cursor next;
    for (auto* at = enter(root_);;) {
      const cursor here{at, at->count(before)};
      if (!at->leaf() && is_sparse(*at->child(here.index))) {
        at = refill(*at, here.index);
        continue;
      }
      if (here.index < at->size())
        next = here;
      if (at->leaf())
        return {here, next};
      at = enter(at->child(here.index));
    }
  }

  [[nodiscard]] static bool is_sparse(const node& one) { return one.size() <= node::capacity / 3; }

  /// Adds elements of a sibling to child `i`. Returns the node at which the descent continues.
  [[nodiscard]] node* refill(node& parent, std::size_t i) {
    const auto left = std::max<std::size_t>(i, 1) - 1;
    enter(parent.child(left));
    enter(parent.child(left + 1));
    revise();
    if (!is_sparse(*parent.child(left)))
      parent.rotate_right(left);
    else if (!is_sparse(*parent.child(left + 1)))
      parent.rotate_left(left);
    else
      parent.merge(left);
    if (parent.size() > 0)
      return &parent;
    std::exchange(root_, parent.child(0))->deallocate(); // only the root can become empty
    return root_;
  }

  node* enter(node* const& link) const { return link; }

  /// Makes this tree the only owner of the node at `link`.
  node* enter(node*& link) {
    if (link->shared()) [[unlikely]] {
      std::exchange(link, link->clone().release())->release();
      revise();
    }
    return link;
  }

  void unshare(cursor at) {
    if (at.slot().element->shared()) [[unlikely]]
      replace(at, std::as_const(at.value()));
  }

  void revise() { revision_.store(revision() + 1, std::memory_order_relaxed); }

  void swap_content(cow_tree& other) noexcept {
    std::swap(root_, other.root_);
    std::swap(size_, other.size_);
    std::swap(lent_, other.lent_);
    std::swap(newest_, other.newest_);
    revise();
    other.revise();
  }

  node* root_ = nullptr;
  std::size_t size_ = 0;
  mutable std::atomic<std::uint64_t> revision_ = 1; ///< several threads may copy a const tree
  std::array<element*, lent_max> lent_ = {};        ///< a ring; no other tree owns these elements
  std::size_t newest_ = 0;                          ///< in `lent_`
  [[no_unique_address]] Compare less_ = Compare();
};

} // namespace understudy::detail
