// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a map and a set for large states of named actors, which are stored by entry.
///
/// A message then logs only the entries that it changes, and a query fetches only those that it
/// reads. docs/developing/large-actors.md is the manual.

#include <understudy/detail/base/containers/entry_field.hpp>
#include <understudy/detail/base/containers/entry_key.hpp>
#include <understudy/wire/versioned.hpp>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>

namespace understudy {

namespace detail {

/// `Items` is a `std::map` or a `std::set`, whose functions these are. Iterators only move forward.
///
/// References and iterators stay valid as those of `Items` do, but only until their message ends.
/// Const access decodes an item too, so only one thread may use a container.
///
/// A container throws if it does not have its entries: in the kind's `serialize`, and in the result
/// of `named_client::state`. A query runs again after it has fetched further entries. If it takes
/// its key from a field that changes all the time, it may never catch up, so use a message instead.
template <class Items, std::uint32_t Since> class entry_container final : public entry_field {
  static constexpr bool is_map = requires { typename Items::mapped_type; };
  using position = Items::iterator;

public:
  using key_type = Items::key_type;
  using value_type = Items::value_type;
  using size_type = std::size_t;

  static_assert(is_entry_key<key_type>,
                "the key of an entry_map or entry_set must be an integer, "
                "an enum, a date, a std::string, or a pair or tuple of those");

  template <class Value> class cursor {
  public:
    using value_type = Items::value_type;
    using difference_type = std::ptrdiff_t;
    using iterator_category = std::forward_iterator_tag;

    cursor() = default;
    template <class Other>
      requires std::same_as<Value, const Other>
    explicit(false) cursor(cursor<Other> other) : in_{other.in_}, at_{other.at_} {}

    Value& operator*() const { return *at_; }
    Value* operator->() const { return &*at_; }
    cursor& operator++() {
      at_ = in_->after(key_of(*at_));
      return *this;
    }
    cursor operator++(int) { return std::exchange(*this, ++cursor{*this}); }
    friend bool operator==(const cursor& a, const cursor& b) { return a.at_ == b.at_; }

  private:
    friend entry_container;
    template <class> friend class cursor;
    cursor(const entry_container* in, position at) : in_{in}, at_{at} {}

    const entry_container* in_ = nullptr;
    position at_ = {};
  };
  using const_iterator = cursor<const value_type>;
  using iterator = std::conditional_t<is_map, cursor<value_type>, const_iterator>;

  entry_container() = default;
  entry_container(std::initializer_list<value_type> all) : items_(all) {}

  [[nodiscard]] size_type size() const {
    return place.by_entry ? stored_count() + place.growth : items_.size();
  }
  [[nodiscard]] bool empty() const { return size() == 0; }

  [[nodiscard]] iterator begin() { return {this, first()}; }
  [[nodiscard]] const_iterator begin() const { return {this, first()}; }
  [[nodiscard]] iterator end() { return {this, items_.end()}; }
  [[nodiscard]] const_iterator end() const { return {this, items_.end()}; }

  [[nodiscard]] iterator find(const key_type& key) { return {this, locate(key)}; }
  [[nodiscard]] const_iterator find(const key_type& key) const { return {this, locate(key)}; }
  [[nodiscard]] bool contains(const key_type& key) const { return locate(key) != items_.end(); }
  [[nodiscard]] size_type count(const key_type& key) const { return contains(key) ? 1 : 0; }

  [[nodiscard]] iterator lower_bound(const key_type& key) { return {this, from(key)}; }
  [[nodiscard]] const_iterator lower_bound(const key_type& key) const { return {this, from(key)}; }
  [[nodiscard]] iterator upper_bound(const key_type& key) { return {this, after(key)}; }
  [[nodiscard]] const_iterator upper_bound(const key_type& key) const { return {this, after(key)}; }

  std::pair<iterator, bool> insert(value_type added) {
    return add(key_of(added), [&] { return items_.insert(std::move(added)); });
  }
  template <class... Args> std::pair<iterator, bool> emplace(Args&&... args) {
    return insert(value_type(std::forward<Args>(args)...));
  }

  size_type erase(const key_type& key) {
    const auto found = locate(key);
    if (found == items_.end())
      return 0;
    if (place.by_entry)
      erased_.insert(key);
    --place.growth;
    items_.erase(found);
    return 1;
  }
  iterator erase(const_iterator which) {
    const auto next = after(key_of(*which));
    erase(key_of(*which));
    return {this, next};
  }

  /// Logs none of the entries, however many there are.
  void clear() { *this = {}; }

  // -- only for a map -----------------------------------------------------------------------------

  template <class... Args>
  std::pair<iterator, bool> try_emplace(const key_type& key, Args&&... args) {
    return add(key, [&] { return items_.try_emplace(key, std::forward<Args>(args)...); });
  }
  template <class Map = Items>
  std::pair<iterator, bool> insert_or_assign(const key_type& key, Map::mapped_type value) {
    return add(key, [&] { return items_.insert_or_assign(key, std::move(value)); });
  }
  auto& operator[](const key_type& key) { return try_emplace(key).first->second; }

  /// Throws `std::out_of_range` if the key is missing.
  [[nodiscard]] auto& at(const key_type& key) { return existing(key)->second; }
  [[nodiscard]] const auto& at(const key_type& key) const { return existing(key)->second; }

  // -- internal -----------------------------------------------------------------------------------

  /// A whole container has the bytes of `Items` in the versions before `Since`. A reader that still
  /// has that type must not take a later one for empty, so it finds an invalid size.
  template <class Archive> void serialize(Archive& archive) {
    if constexpr (Archive::is_loading::value) {
      clear();
      bool is_omitted = false;
      if constexpr (std::same_as<Archive, wire::input_archive>)
        is_omitted = Since > 1 && archive.skip(invalid_size);
      pass(archive, is_omitted ? nullptr : &items_, erased_);
    } else if (!place.by_entry || place.writes == form::touched) {
      pass(archive, &items_, erased_);
    } else if (place.source && place.writes == form::whole) {
      auto copy = *this;
      copy.make_whole();
      copy.serialize(archive);
    } else {
      entry_container none;
      auto* items = &none.items_;
      if constexpr (Since > 1 && std::same_as<Archive, wire::output_archive>) {
        archive.write(invalid_size.data(), invalid_size.size());
        items = nullptr;
      }
      pass(archive, items, none.erased_);
    }
  }

private:
  static constexpr std::string_view invalid_size{"\x80\0", 2};

  template <class Archive> void pass(Archive& archive, Items* items, std::set<key_type>& gone) {
    if (items)
      archive(cereal::make_nvp("items", *items));
    auto by_entry = cereal::make_nvp("by_entry", place.by_entry);
    auto erased = cereal::make_nvp("erased", gone);
    if constexpr (Since > 1)
      archive(added_in<Since, may_drop>(by_entry, erased));
    else
      archive(by_entry, erased);
  }

  [[nodiscard]] static const key_type& key_of(const value_type& item) {
    if constexpr (is_map)
      return item.first;
    else
      return item;
  }

  [[nodiscard]] static std::string encoded(const key_type& key, std::string start) {
    append_key(start, key);
    return start;
  }

  [[nodiscard]] static key_type decoded(std::string_view stored) {
    key_type key{};
    stored.remove_prefix(1);
    read_key(stored, key);
    return key;
  }

  position fetch(key_type key, [[maybe_unused]] std::string_view stored) const {
    if constexpr (is_map) {
      using mapped = Items::mapped_type;
      auto value = wire::decode_layered<mapped>(std::as_bytes(std::span{stored}), "entry").value();
      return items_.try_emplace(std::move(key), std::move(value)).first;
    } else {
      return items_.insert(std::move(key)).first;
    }
  }

  [[nodiscard]] position locate(const key_type& key) const {
    const auto found = items_.find(key);
    if (found != items_.end() || !place.by_entry || erased_.contains(key))
      return found;
    const auto wanted = encoded(key, prefix());
    const auto stored = next_stored(wanted);
    return stored && stored->key == wanted ? fetch(key, stored->value) : found;
  }

  [[nodiscard]] position existing(const key_type& key) const {
    const auto found = locate(key);
    if (found == items_.end())
      throw std::out_of_range{"entry_map::at: the key is missing"};
    return found;
  }

  /// Returns `touched`, unless a stored item from `start` on precedes it. Moves `start` past the
  /// erased keys.
  [[nodiscard]] position nearest(position touched, std::string& start) const {
    while (const auto stored = place.by_entry ? next_stored(start) : std::nullopt) {
      auto key = decoded(stored->key);
      if (touched != items_.end() && key_of(*touched) <= key)
        break;
      if (!erased_.contains(key))
        return fetch(std::move(key), stored->value);
      start = std::string{stored->key} + '\0';
    }
    return touched;
  }

  [[nodiscard]] position first() const {
    return nearest(items_.begin(), place.erased_below = std::max(place.erased_below, prefix()));
  }
  [[nodiscard]] position from(const key_type& key) const {
    auto start = encoded(key, prefix());
    return nearest(items_.lower_bound(key), start);
  }
  [[nodiscard]] position after(const key_type& key) const {
    auto start = encoded(key, prefix()) + '\0';
    return nearest(items_.upper_bound(key), start);
  }

  /// `insert` acts on the touched items, which then have the key if it exists.
  template <class Insert> std::pair<iterator, bool> add(const key_type& key, Insert insert) {
    static_cast<void>(locate(key));
    const auto [at, is_new] = insert();
    erased_.erase(key_of(*at));
    place.growth += is_new ? 1 : 0;
    return {{this, at}, is_new};
  }

  [[nodiscard]] std::uint32_t since() const override { return Since; }
  [[nodiscard]] bool is_empty() const override { return empty(); }

  void take_touched(const taker& then) override {
    for (const auto& key : std::exchange(erased_, {}))
      then(encoded(key, {}), nullptr);
    for (const auto& one : std::exchange(items_, {})) {
      wire::detail::value_view value;
      if constexpr (is_map)
        value = wire::detail::view_of(one.second);
      then(encoded(key_of(one), {}), &value);
    }
  }

  void touch(entry_source::view stored) const override { fetch(decoded(stored.key), stored.value); }

  void make_whole() override {
    for (auto next = first(); next != items_.end();)
      next = after(key_of(*next));
    erased_.clear();
    place = {};
  }

  mutable Items items_;
  std::set<key_type> erased_;
};

} // namespace detail

/// A map that is stored by entry if it is a field of a kind, or of a struct that is such a field.
/// Anywhere else, as in a reply or a vector, it is stored whole.
///
/// To convert a released `std::map`, pass a new version of the kinds as `Since`.
template <class Key, class T, std::uint32_t Since = 1>
using entry_map = detail::entry_container<std::map<Key, T>, Since>;

/// A set that is stored as an `entry_map` is.
template <class Key, std::uint32_t Since = 1>
using entry_set = detail::entry_container<std::set<Key>, Since>;

} // namespace understudy

/// Lets `entry_fields` find the containers in a state.
template <class Items, std::uint32_t Since>
inline constexpr understudy::wire::detail::shape
    understudy::wire::detail::shape_of<understudy::detail::entry_container<Items, Since>>{
        .sort = shape_sort::record,
        .unfold = unfold_value<understudy::detail::entry_container<Items, Since>>,
        .type = &typeid(understudy::detail::entry_field)};
