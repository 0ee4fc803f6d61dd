// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the members that `cow_map` and `cow_set` have in common. Each does what the member of
/// `std::map` with its name does.

#include <understudy/detail/base/containers/cow_iterator.hpp>
#include <understudy/detail/base/containers/cow_tree.hpp>

#include <algorithm>
#include <compare>
#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <limits>
#include <tuple>
#include <type_traits>
#include <utility>

namespace understudy {

namespace detail {

template <class Compare>
concept transparent = requires { typename Compare::is_transparent; };

/// Selects the parameter type of a lookup. Only a transparent comparison lets it be deduced.
template <bool Transparent> struct lookup_key {
  template <class Given, class Key> using type = Key;
};
template <> struct lookup_key<true> {
  template <class Given, class Key> using type = Given;
};

/// `Value` is `Key` in a set, and a pair in a map.
template <class Key, class Value, class Compare> class cow_container {
protected:
  using tree = cow_tree<Key, Value, Compare>;
  using access = std::conditional_t<std::same_as<Key, Value>, const tree, tree>;
  template <class K>
  using key_like = typename lookup_key<transparent<Compare>>::template type<K, Key>;

public:
  using key_type = Key;
  using value_type = Value;
  using key_compare = Compare;
  using size_type = std::size_t;
  using difference_type = std::ptrdiff_t;
  using reference = Value&;
  using const_reference = const Value&;
  using pointer = Value*;
  using const_pointer = const Value*;
  using iterator = cow_iterator<access>;
  using const_iterator = cow_iterator<const tree>;
  using reverse_iterator = std::reverse_iterator<iterator>;
  using const_reverse_iterator = std::reverse_iterator<const_iterator>;

  cow_container() = default;
  explicit cow_container(const Compare& less) : tree_(less) {}

  template <std::input_iterator Input>
  cow_container(Input first, Input last, const Compare& less = Compare()) : tree_(less) {
    insert(std::move(first), std::move(last));
  }

  cow_container(std::initializer_list<Value> values, const Compare& less = Compare())
      : cow_container(values.begin(), values.end(), less) {}

  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  [[nodiscard]] size_type size() const noexcept { return tree_.size(); }
  [[nodiscard]] size_type max_size() const noexcept {
    return std::numeric_limits<difference_type>::max() / sizeof(typename tree::element);
  }
  [[nodiscard]] Compare key_comp() const { return tree_.less(); }

  // -- iterators ----------------------------------------------------------------------------------

  [[nodiscard]] iterator begin() { return wrap(tree::first(accessed())); }
  [[nodiscard]] const_iterator begin() const { return wrap(tree::first(tree_)); }
  [[nodiscard]] const_iterator cbegin() const { return begin(); }
  [[nodiscard]] iterator end() { return wrap({}); }
  [[nodiscard]] const_iterator end() const { return wrap({}); }
  [[nodiscard]] const_iterator cend() const { return end(); }

  [[nodiscard]] reverse_iterator rbegin() { return reverse_iterator{end()}; }
  [[nodiscard]] const_reverse_iterator rbegin() const { return const_reverse_iterator{end()}; }
  [[nodiscard]] const_reverse_iterator crbegin() const { return rbegin(); }
  [[nodiscard]] reverse_iterator rend() { return reverse_iterator{begin()}; }
  [[nodiscard]] const_reverse_iterator rend() const { return const_reverse_iterator{begin()}; }
  [[nodiscard]] const_reverse_iterator crend() const { return rend(); }

  // -- lookup -------------------------------------------------------------------------------------

  template <class K = Key> [[nodiscard]] iterator find(const key_like<K>& key) {
    return wrap(tree::find(accessed(), key));
  }
  template <class K = Key> [[nodiscard]] const_iterator find(const key_like<K>& key) const {
    return wrap(tree::find(tree_, key));
  }

  template <class K = Key> [[nodiscard]] bool contains(const key_like<K>& key) const {
    return static_cast<bool>(tree::find(tree_, key));
  }

  template <class K = Key> [[nodiscard]] size_type count(const key_like<K>& key) const {
    if constexpr (std::same_as<key_like<K>, Key>)
      return contains(key) ? 1 : 0;
    else // it can match several keys
      return static_cast<size_type>(std::distance(lower_bound(key), upper_bound(key)));
  }

  template <class K = Key> [[nodiscard]] iterator lower_bound(const key_like<K>& key) {
    return wrap(tree::lower_bound(accessed(), key));
  }
  template <class K = Key> [[nodiscard]] const_iterator lower_bound(const key_like<K>& key) const {
    return wrap(tree::lower_bound(tree_, key));
  }

  template <class K = Key> [[nodiscard]] iterator upper_bound(const key_like<K>& key) {
    return wrap(tree::upper_bound(accessed(), key));
  }
  template <class K = Key> [[nodiscard]] const_iterator upper_bound(const key_like<K>& key) const {
    return wrap(tree::upper_bound(tree_, key));
  }

  template <class K = Key>
  [[nodiscard]] std::pair<iterator, iterator> equal_range(const key_like<K>& key) {
    return {lower_bound(key), upper_bound(key)};
  }
  template <class K = Key>
  [[nodiscard]] std::pair<const_iterator, const_iterator>
  equal_range(const key_like<K>& key) const {
    return {lower_bound(key), upper_bound(key)};
  }

  // -- changes ------------------------------------------------------------------------------------

  std::pair<iterator, bool> insert(const Value& value) { return wrap_result(put(false, value)); }
  std::pair<iterator, bool> insert(Value&& value) {
    return wrap_result(put(false, std::move(value)));
  }
  iterator insert(const const_iterator& hint, const Value& value) {
    return wrap(put(hint == cend(), value).first);
  }
  iterator insert(const const_iterator& hint, Value&& value) {
    return wrap(put(hint == cend(), std::move(value)).first);
  }

  template <std::input_iterator Input> void insert(Input first, Input last) {
    for (; first != last; ++first)
      construct(true, *first);
  }
  void insert(std::initializer_list<Value> values) { insert(values.begin(), values.end()); }

  template <class... Args> std::pair<iterator, bool> emplace(Args&&... args) {
    return wrap_result(construct(false, std::forward<Args>(args)...));
  }

  /// Only `end()` is a useful hint.
  template <class... Args> iterator emplace_hint(const const_iterator& hint, Args&&... args) {
    return wrap(construct(hint == cend(), std::forward<Args>(args)...).first);
  }

  size_type erase(const Key& key) { return tree_.erase(key) ? 1 : 0; }

  iterator erase(const_iterator which) {
    const auto& key = tree::element::key_of(*which);
    ++which;
    tree_.erase(key);
    return {tree_, std::move(which)};
  }

  iterator erase(const_iterator first, const_iterator last) {
    while (first != last)
      first = erase(std::move(first));
    return {tree_, std::move(last)};
  }

  void clear() noexcept { tree_.clear(); }
  void swap(cow_container& other) noexcept { std::swap(tree_, other.tree_); }

  // -- comparison ---------------------------------------------------------------------------------

  [[nodiscard]] bool operator==(const cow_container& other) const {
    return size() == other.size() && std::equal(begin(), end(), other.begin());
  }

  /// Tuples compare with `<` if the elements lack `<=>`.
  [[nodiscard]] auto operator<=>(const cow_container& other) const
    requires requires(std::tuple<const Value&> one) { one <=> one; }
  {
    return std::lexicographical_compare_three_way(
        begin(), end(), other.begin(), other.end(),
        [](const Value& a, const Value& b) { return std::tie(a) <=> std::tie(b); });
  }

protected:
  using cursor = typename tree::cursor;

  [[nodiscard]] iterator wrap(cursor at) { return {tree_, at}; }
  [[nodiscard]] const_iterator wrap(cursor at) const { return {tree_, at}; }

  [[nodiscard]] std::pair<iterator, bool> wrap_result(std::pair<cursor, bool> result) {
    return {wrap(result.first), result.second};
  }

  tree tree_;

private:
  [[nodiscard]] access& accessed() { return tree_; }

  template <class V> std::pair<cursor, bool> put(bool likely_last, V&& value) {
    const auto create = [&] { return tree::make(std::forward<V>(value)); };
    return tree_.insert(tree::element::key_of(value), create, likely_last);
  }

  template <class... Args> std::pair<cursor, bool> construct(bool likely_last, Args&&... args) {
    auto made = tree::make(std::forward<Args>(args)...);
    return tree_.insert(made->key(), [&] { return std::move(made); }, likely_last);
  }
};

} // namespace detail

/// Erases the elements of a `cow_map` or `cow_set` that match. Returns their number.
template <class Key, class Value, class Compare, std::predicate<const Value&> Matches>
std::size_t erase_if(detail::cow_container<Key, Value, Compare>& from, Matches matches) {
  const auto before = from.size();
  for (auto i = from.cbegin(); i != from.cend();) {
    if (matches(*i))
      i = from.erase(std::move(i));
    else
      ++i;
  }
  return before - from.size();
}

} // namespace understudy
