// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the standard containers, and decodes them with memory proportional to the input.
///
/// cereal first resizes a vector to the declared size, so a few bytes could allocate a thousand
/// times as much memory. Here a container grows as its elements are read. Each element takes at
/// least one byte, because an empty element is written as a zero. So a size can be checked against
/// the remaining bytes, even for a vector of a million empty structs.
///
/// Decoding refuses a duplicate key in a map or set with unique keys.

#include <understudy/detail/base/wire/archive.hpp>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <queue>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace understudy::wire {
namespace detail {

/// Counts the containers that this thread has written in an order which a snapshot can change.
inline thread_local std::uint64_t unordered_writes = 0;
/// The part of `unordered_writes` whose bytes were discarded.
inline thread_local std::uint64_t discarded_writes = 0;

[[nodiscard]] inline std::uint64_t kept_writes() {
  return unordered_writes - discarded_writes;
}

/// Counts all `unordered_writes` during its life as discarded. Only a build with added fields makes
/// such trials, so they must not affect replica/reply_sums.hpp.
class trial_encoding {
public:
  trial_encoding() = default;
  trial_encoding(const trial_encoding&) = delete;
  trial_encoding& operator=(const trial_encoding&) = delete;
  ~trial_encoding() { discarded_writes = unordered_writes - kept_; }

private:
  std::uint64_t kept_ = kept_writes();
};

/// Writes one element of a container, whose parts are `parts`.
template <class... Parts> void save_element(output_archive& archive, const Parts&... parts) {
  const auto before = archive.size();
  archive(parts...);
  if (archive.size() == before)
    save(archive, std::uint8_t{0});
}

template <class... Parts> void load_element(input_archive& archive, Parts&... parts) {
  const auto before = archive.left();
  archive(parts...);
  if (archive.left() == before && archive.take(1).front() != std::byte{0})
    throw malformed{"an element without data must be a zero byte"};
}

template <class Items> void save_items(output_archive& archive, const Items& items) {
  archive.write_size(items.size());
  for (const auto& item : items)
    save_element(archive, item);
}

/// Reserves space for `count` items, limited to about the size of the remaining input.
template <class Items>
void reserve_likely(const input_archive& archive, Items& items, std::size_t count) {
  if constexpr (requires { items.reserve(count); })
    items.reserve(std::min(count, archive.left() / sizeof(typename Items::value_type) + 1));
}

template <class Items> void load_sequence(input_archive& archive, Items& items) {
  const auto count = archive.read_size();
  items.clear();
  reserve_likely(archive, items, count);
  for (std::size_t i = 0; i < count; ++i)
    load_element(archive, items.emplace_back());
}

template <class Items> void load_set(input_archive& archive, Items& items) {
  const auto count = archive.read_size();
  items.clear();
  reserve_likely(archive, items, count);
  for (std::size_t i = 0; i < count; ++i) {
    typename Items::key_type key{};
    load_element(archive, key);
    items.emplace_hint(items.end(), std::move(key));
  }
  if (items.size() != count)
    archive.report_duplicate_key();
}

template <class Items> void save_map(output_archive& archive, const Items& items) {
  archive.write_size(items.size());
  for (const auto& [key, value] : items)
    save_element(archive, key, value);
}

template <class Items> void load_map(input_archive& archive, Items& items) {
  const auto count = archive.read_size();
  items.clear();
  reserve_likely(archive, items, count);
  for (std::size_t i = 0; i < count; ++i) {
    typename Items::key_type key{};
    typename Items::mapped_type value{};
    load_element(archive, key, value);
    items.emplace_hint(items.end(), std::move(key), std::move(value));
  }
  if (items.size() != count)
    archive.report_duplicate_key();
}

template <class T>
concept adapts_containers
    = requires { typename T::containers; } || requires { typename T::container_type; };

/// Matches `std::flat_map` and `std::flat_set`, without the compile time of their headers.
template <class T>
concept flat_container
    = adapts_containers<T> && has_ordered_keys<T> && reports_insertion<T> && is_standard_type<T>();

/// Reads the items into a tree first, because inserting unsorted keys would take quadratic time.
template <flat_container Items> void load_flat(input_archive& archive, Items& items) {
  using key = Items::key_type;
  items.clear();
  if constexpr (requires { typename Items::mapped_type; }) {
    std::map<key, typename Items::mapped_type, typename Items::key_compare> all(items.key_comp());
    load_map(archive, all);
    while (!all.empty()) {
      const auto first = all.extract(all.begin());
      items.emplace_hint(items.end(), std::move(first.key()), std::move(first.mapped()));
    }
  } else {
    std::set<key, typename Items::key_compare> all(items.key_comp());
    load_set(archive, all);
    while (!all.empty())
      items.emplace_hint(items.end(), std::move(all.extract(all.begin()).value()));
  }
}

/// Returns the value by which a key is sorted. Integers and texts get the order of `std::map`.
template <class Key> [[nodiscard]] auto rank_of(const Key& key) {
  if constexpr (std::is_integral_v<Key> || std::is_enum_v<Key>) {
    return key;
  } else if constexpr (std::same_as<Key, std::string>) {
    return std::string_view{key};
  } else {
    output_archive alone;
    alone.select({.order = item_order::sorted});
    alone(key);
    return std::string{alone.take().text()};
  }
}

/// Returns the ranks and the addresses of the items of a map or a set, in ascending order.
template <class Items, class KeyOf>
[[nodiscard]] auto sorted_items(const Items& items, KeyOf key_of) {
  using rank = decltype(detail::rank_of(key_of(*items.begin())));
  std::vector<std::pair<rank, const typename Items::value_type*>> all;
  all.reserve(items.size());
  for (const auto& item : items)
    all.emplace_back(detail::rank_of(key_of(item)), std::addressof(item));
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return all;
}

} // namespace detail

// -- bytes ---------------------------------------------------------------------------------------

inline void save(output_archive& archive, const bytes& data) {
  archive.write_size(data.size());
  archive.write(data.view().data(), data.size());
}
inline void load(input_archive& archive, bytes& data) {
  data = bytes{archive.take(archive.read_size())};
}

// -- sequences -----------------------------------------------------------------------------------

template <class T, class A> void save(output_archive& archive, const std::vector<T, A>& items) {
  if constexpr (number<T> && !std::same_as<T, bool>) {
    archive.write_size(items.size());
    archive.write_block(items.data(), items.size());
  } else {
    detail::save_items(archive, items);
  }
}
template <class T, class A> void load(input_archive& archive, std::vector<T, A>& items) {
  if constexpr (number<T> && !std::same_as<T, bool>) {
    items.resize(archive.read_size(sizeof(T)));
    archive.read(items.data(), items.size() * sizeof(T), sizeof(T));
  } else {
    detail::load_sequence(archive, items);
  }
}

template <class A> void save(output_archive& archive, const std::vector<bool, A>& items) {
  archive.write_size(items.size());
  for (const bool item : items)
    save(archive, item);
}
template <class A> void load(input_archive& archive, std::vector<bool, A>& items) {
  items.resize(archive.read_size());
  for (auto&& item : items) {
    bool value = false;
    load(archive, value);
    item = value;
  }
}

template <class T, class A> void save(output_archive& archive, const std::deque<T, A>& items) {
  detail::save_items(archive, items);
}
template <class T, class A> void load(input_archive& archive, std::deque<T, A>& items) {
  detail::load_sequence(archive, items);
}

template <class T, class A> void save(output_archive& archive, const std::list<T, A>& items) {
  detail::save_items(archive, items);
}
template <class T, class A> void load(input_archive& archive, std::list<T, A>& items) {
  detail::load_sequence(archive, items);
}

/// cereal's function rebuilds the heap, which reorders equal items. Its `save` stays in use.
template <class T, class C, class Compare>
void load(input_archive& archive, std::priority_queue<T, C, Compare>& items) {
  struct parts : std::priority_queue<T, C, Compare> {
    void read(input_archive& from) {
      from(this->comp, this->c);
      if (!std::is_heap(this->c.begin(), this->c.end(), this->comp))
        std::make_heap(this->c.begin(), this->c.end(), this->comp);
    }
  } loaded;
  loaded.read(archive);
  items.swap(loaded);
}

// -- sets ----------------------------------------------------------------------------------------

template <class K, class C, class A>
void save(output_archive& archive, const std::set<K, C, A>& items) {
  detail::save_items(archive, items);
}
template <class K, class C, class A> void load(input_archive& archive, std::set<K, C, A>& items) {
  detail::load_set(archive, items);
}

template <class K, class C, class A>
void save(output_archive& archive, const std::multiset<K, C, A>& items) {
  detail::save_items(archive, items);
}
template <class K, class C, class A>
void load(input_archive& archive, std::multiset<K, C, A>& items) {
  detail::load_set(archive, items);
}

template <class K, class H, class E, class A>
void save(output_archive& archive, const std::unordered_set<K, H, E, A>& items) {
  detail::unordered_writes += items.size() > 1 ? 1U : 0U;
  if (archive.order() != item_order::sorted)
    return detail::save_items(archive, items);
  archive.write_size(items.size());
  for (const auto& one : detail::sorted_items(items, [](const K& key) -> const K& { return key; }))
    detail::save_element(archive, *one.second);
}
template <class K, class H, class E, class A>
void load(input_archive& archive, std::unordered_set<K, H, E, A>& items) {
  detail::load_set(archive, items);
}

// -- maps ----------------------------------------------------------------------------------------

template <class K, class V, class C, class A>
void save(output_archive& archive, const std::map<K, V, C, A>& items) {
  detail::save_map(archive, items);
}
template <class K, class V, class C, class A>
void load(input_archive& archive, std::map<K, V, C, A>& items) {
  detail::load_map(archive, items);
}

template <class K, class V, class C, class A>
void save(output_archive& archive, const std::multimap<K, V, C, A>& items) {
  detail::save_map(archive, items);
}
template <class K, class V, class C, class A>
void load(input_archive& archive, std::multimap<K, V, C, A>& items) {
  detail::load_map(archive, items);
}

template <class K, class V, class H, class E, class A>
void save(output_archive& archive, const std::unordered_map<K, V, H, E, A>& items) {
  detail::unordered_writes += items.size() > 1 ? 1U : 0U;
  if (archive.order() != item_order::sorted)
    return detail::save_map(archive, items);
  archive.write_size(items.size());
  const auto key_of = [](const auto& item) -> const K& { return item.first; };
  for (const auto& one : detail::sorted_items(items, key_of))
    detail::save_element(archive, one.second->first, one.second->second);
}
template <class K, class V, class H, class E, class A>
void load(input_archive& archive, std::unordered_map<K, V, H, E, A>& items) {
  detail::load_map(archive, items);
}

// -- flat maps and sets --------------------------------------------------------------------------

/// Writes the bytes of a `std::map` or a `std::set`. The parameter `Flat` makes this function a
/// closer match than cereal's function for all maps.
template <template <class...> class Flat, class... Ts>
  requires detail::flat_container<Flat<Ts...>> && (!detail::has_own_functions<Flat<Ts...>>)
void save(output_archive& archive, const Flat<Ts...>& items) {
  if constexpr (requires { typename Flat<Ts...>::mapped_type; })
    detail::save_map(archive, items);
  else
    detail::save_items(archive, items);
}
template <template <class...> class Flat, class... Ts>
  requires detail::flat_container<Flat<Ts...>> && (!detail::has_own_functions<Flat<Ts...>>)
void load(input_archive& archive, Flat<Ts...>& items) {
  detail::load_flat(archive, items);
}

} // namespace understudy::wire
