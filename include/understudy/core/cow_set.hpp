// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides an ordered set whose copy takes constant time. docs/developing/state-machines.md is the
/// manual.

#include <understudy/detail/base/containers/cow_container.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/containers.hpp>

#include <functional>
#include <initializer_list>

namespace understudy {

/// A set with the interface and the encoding of `std::set`, without allocators and node handles.
///
/// Different copies are independent, also in different threads. Iterators and references stay valid
/// as those of `std::set` do, except that a move or a swap of the set invalidates its iterators.
template <class Key, class Compare = std::less<Key>>
class cow_set : public detail::cow_container<Key, Key, Compare> {
  using base = detail::cow_container<Key, Key, Compare>;

public:
  using value_compare = Compare;

  using base::base;

  cow_set& operator=(std::initializer_list<Key> keys) {
    *this = cow_set(keys, this->key_comp());
    return *this;
  }

  [[nodiscard]] Compare value_comp() const { return this->key_comp(); }
};

namespace wire {

template <class K, class C> void save(output_archive& archive, const cow_set<K, C>& items) {
  detail::save_items(archive, items);
}
template <class K, class C> void load(input_archive& archive, cow_set<K, C>& items) {
  detail::load_set(archive, items);
}

} // namespace wire

} // namespace understudy
