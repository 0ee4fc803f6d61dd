// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists of types, for tables that the compiler evaluates.

#include <cstddef>
#include <tuple>
#include <type_traits>

namespace understudy {

template <class... Ts> struct type_list {
  static constexpr std::size_t size = sizeof...(Ts);
};

/// The kinds of named actors of a service. It stands for them in `UNDERSTUDY_MESSAGES_OF`,
/// `run_actors`, `describe`, `kind_tables`, each `host`, `hosted_kinds` and `check_compatibility`.
template <class... Kinds> struct kind_list {};

namespace detail {

/// False, for a `static_assert` whose error then names these types.
template <class... Ts> inline constexpr bool never = sizeof...(Ts) > 1'000'000;

template <class Done, class... Rest> struct unpacking : std::type_identity<Done> {};
template <class... Done, class T, class... Rest>
struct unpacking<type_list<Done...>, T, Rest...> : unpacking<type_list<Done..., T>, Rest...> {};
template <class... Done, class... Kinds, class... Rest>
struct unpacking<type_list<Done...>, kind_list<Kinds...>, Rest...>
    : unpacking<type_list<Done...>, Kinds..., Rest...> {};

/// The `type_list` of `Ts`, with the kinds of each `kind_list` in its place.
template <class... Ts> using unpacked = typename unpacking<type_list<>, Ts...>::type;

/// It has no fold expression, which clang limits to 256 types.
template <class T, class... Ts> consteval std::size_t position_of(type_list<Ts...>) {
  const bool matches[]{std::is_same_v<T, Ts>..., true};
  std::size_t index = 0;
  while (!matches[index])
    ++index;
  return index;
}

template <class... Ts> std::tuple<Ts...> tuple_of(type_list<Ts...>);

template <class... Ts, class... Us>
type_list<Ts..., Us...> join_lists(type_list<Ts...>, type_list<Us...>);

} // namespace detail

/// The position of `T` in `List`, or the size of the list if it has no `T`.
template <class T, class List>
inline constexpr std::size_t index_in = detail::position_of<T>(List{});

/// True if `List` contains `T`.
template <class T, class List> inline constexpr bool is_listed = index_in<T, List> < List::size;

/// The types of `First`, and then those of `Second`.
template <class First, class Second>
using joined_list = decltype(detail::join_lists(First{}, Second{}));

/// The type at position `I` of `List`.
template <std::size_t I, class List>
using type_at = std::tuple_element_t<I, decltype(detail::tuple_of(List{}))>;

} // namespace understudy
