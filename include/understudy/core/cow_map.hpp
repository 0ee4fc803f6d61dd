// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides an ordered map whose copy takes no time in proportion to its size.
///
/// Copies share their memory until one of them changes it (copy on write). So a state machine whose
/// data is in such maps can return `*this` from `freeze()`. docs/developing/state-machines.md is
/// the manual.

#include <understudy/detail/base/containers/cow_container.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/containers.hpp>

#include <concepts>
#include <functional>
#include <initializer_list>
#include <memory>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace understudy {

/// A map with the interface and the encoding of `std::map`, without allocators and node handles.
///
/// Different copies are independent, also in different threads. Several threads may use one map at
/// once if all of them use it as const. An iterator belongs to one thread.
///
/// `operator[]`, `at` and the dereference of an `iterator` give mutable access to an element. They
/// first copy the element if another map shares it. Const access never copies.
///
/// Iterators and references stay valid as those of `std::map` do, with three exceptions:
///
/// - A move or a swap of the map invalidates its iterators.
/// - Mutable access to an element, or `insert_or_assign`, invalidates the references to that
///   element that const access has returned.
/// - A copy of the map turns its mutable references into such const references, except for the
///   latest eight. The copy gets its own elements for these eight, so writes never reach it.
///   `share` avoids that cost.
///
/// If an operation on one element throws, all maps keep their content. An erased element is
/// destroyed once no copy and no iterator refers to it, possibly in the thread of a copy.
template <class Key, class T, class Compare = std::less<Key>>
class cow_map : public detail::cow_container<Key, std::pair<const Key, T>, Compare> {
  using base = detail::cow_container<Key, std::pair<const Key, T>, Compare>;
  using typename base::cursor;
  using typename base::tree;
  template <class K> using key_like = typename base::template key_like<K>;

public:
  using mapped_type = T;
  using typename base::const_iterator;
  using typename base::iterator;
  using typename base::value_type;

  using base::base;

  cow_map& operator=(std::initializer_list<value_type> values) {
    *this = cow_map(values, this->key_comp());
    return *this;
  }

  [[nodiscard]] auto value_comp() const {
    return [less = this->key_comp()](const value_type& a, const value_type& b) -> bool {
      return less(a.first, b.first);
    };
  }

  /// Returns the value of a key, or null. This is const access, also if the map is not const.
  template <class K = Key> [[nodiscard]] const T* find_value(const key_like<K>& key) const {
    const auto found = tree::find(this->tree_, key);
    return found ? std::addressof(found.value().second) : nullptr;
  }

  /// Throws `std::out_of_range` if the key is missing.
  T& at(const Key& key) { return value_at(existing(tree::find(this->tree_, key))); }
  const T& at(const Key& key) const {
    return existing(tree::find(this->tree_, key)).value().second;
  }

  T& operator[](const Key& key) { return value_at(add(false, key).first); }
  T& operator[](Key&& key) { return value_at(add(false, std::move(key)).first); }

  template <class... Args> std::pair<iterator, bool> try_emplace(const Key& key, Args&&... args) {
    return this->wrap_result(add(false, key, std::forward<Args>(args)...));
  }
  template <class... Args> std::pair<iterator, bool> try_emplace(Key&& key, Args&&... args) {
    return this->wrap_result(add(false, std::move(key), std::forward<Args>(args)...));
  }
  template <class... Args>
  iterator try_emplace(const const_iterator& hint, const Key& key, Args&&... args) {
    return this->wrap(add(hint == this->cend(), key, std::forward<Args>(args)...).first);
  }

  /// Replaces a shared value without copying it first.
  template <class V> std::pair<iterator, bool> insert_or_assign(const Key& key, V&& value) {
    return this->wrap_result(assign(false, key, std::forward<V>(value)));
  }
  template <class V> std::pair<iterator, bool> insert_or_assign(Key&& key, V&& value) {
    return this->wrap_result(assign(false, std::move(key), std::forward<V>(value)));
  }
  template <class V>
  iterator insert_or_assign(const const_iterator& hint, const Key& key, V&& value) {
    return this->wrap(assign(hint == this->cend(), key, std::forward<V>(value)).first);
  }

  /// Turns all mutable references into const references, so that a copy shares every element.
  void share() noexcept { this->tree_.end_loans(); }

private:
  static cursor existing(cursor found) {
    if (!found)
      throw std::out_of_range{"cow_map::at: the key is missing"};
    return found;
  }

  T& value_at(cursor where) { return this->tree_.lend(where).second; }

  /// Uses its arguments only if the key is new.
  template <class K, class... Args>
  std::pair<cursor, bool> add(bool likely_last, K&& key, Args&&... args) {
    const auto create = [&] {
      return tree::make(std::piecewise_construct, std::forward_as_tuple(std::forward<K>(key)),
                        std::forward_as_tuple(std::forward<Args>(args)...));
    };
    return this->tree_.insert(key, create, likely_last);
  }

  template <class K, class V> std::pair<cursor, bool> assign(bool likely_last, K&& key, V&& value) {
    const auto create = [&] { return tree::make(std::forward<K>(key), std::forward<V>(value)); };
    const auto [where, is_new] = this->tree_.insert(key, create, likely_last);
    if (is_new)
      return {where, true};
    if (where.slot().element->shared())
      this->tree_.replace(where, where.value().first, std::forward<V>(value));
    else
      where.value().second = std::forward<V>(value);
    return {where, false};
  }
};

namespace wire {

template <class K, class V, class C>
void save(output_archive& archive, const cow_map<K, V, C>& items) {
  detail::save_map(archive, items);
}
template <class K, class V, class C> void load(input_archive& archive, cow_map<K, V, C>& items) {
  detail::load_map(archive, items);
}

} // namespace wire

} // namespace understudy
