// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the keys of an `entry_map`, so that their bytes have the order of the keys. Replicas can
/// then search entries without knowing their types. Clusters store these bytes.

#include <chrono>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace understudy::detail {

/// The sign of `char` and `wchar_t` depends on the platform, and so does their order.
template <class T>
inline constexpr bool is_entry_key = std::same_as<T, std::string>
                                     || (std::integral<T> && sizeof(T) <= 8
                                         && !std::same_as<T, char> && !std::same_as<T, wchar_t>);
template <class T>
  requires std::is_enum_v<T>
inline constexpr bool is_entry_key<T> = is_entry_key<std::underlying_type_t<T>>;
template <> inline constexpr bool is_entry_key<std::chrono::year_month_day> = true;
template <class... Ts>
inline constexpr bool is_entry_key<std::tuple<Ts...>> = (is_entry_key<Ts> && ...);
template <class A, class B>
inline constexpr bool is_entry_key<std::pair<A, B>> = is_entry_key<std::tuple<A, B>>;

/// The year, the month and the day of a date.
using date_key = std::tuple<std::int16_t, std::uint8_t, std::uint8_t>;

template <class T>
inline constexpr std::uint64_t sign_bit = std::uint64_t{std::is_signed_v<T>} << (8 * sizeof(T) - 1);

/// A number is big-endian, with its sign inverted. A text ends with the bytes 0 and 0, and has 0
/// and 1 in place of each 0.
template <class Key> void append_key(std::string& to, const Key& key) {
  if constexpr (std::is_enum_v<Key>) {
    append_key(to, std::to_underlying(key));
  } else if constexpr (std::integral<Key>) {
    for (auto shift = 8 * sizeof(Key); shift > 0; shift -= 8)
      to += static_cast<char>((static_cast<std::uint64_t>(key) ^ sign_bit<Key>) >> (shift - 8));
  } else if constexpr (std::same_as<Key, std::string>) {
    for (const char one : key)
      to.append(1, one).append(one == 0 ? 1 : 0, '\1');
    to.append(2, '\0');
  } else if constexpr (std::same_as<Key, std::chrono::year_month_day>) {
    append_key(to, date_key{int{key.year()}, unsigned{key.month()}, unsigned{key.day()}});
  } else {
    std::apply([&](const auto&... parts) { (append_key(to, parts), ...); }, key);
  }
}

/// Removes a key from the start of `from`. Throws `std::out_of_range` if that is too short.
template <class Key> void read_key(std::string_view& from, Key& key) {
  const auto take = [&from] {
    const char first = from.at(0);
    from.remove_prefix(1);
    return first;
  };
  if constexpr (std::is_enum_v<Key>) {
    std::underlying_type_t<Key> number{};
    read_key(from, number);
    key = static_cast<Key>(number);
  } else if constexpr (std::integral<Key>) {
    std::uint64_t bits = 0;
    for (auto left = sizeof(Key); left > 0; --left)
      bits = bits << 8 | static_cast<std::uint8_t>(take());
    key = static_cast<Key>(bits ^ sign_bit<Key>);
  } else if constexpr (std::same_as<Key, std::string>) {
    for (char one = take(); one != 0 || take() != 0; one = take())
      key += one;
  } else if constexpr (std::same_as<Key, std::chrono::year_month_day>) {
    date_key parts;
    read_key(from, parts);
    const auto [year, month, day] = parts;
    key = {std::chrono::year{year}, std::chrono::month{month}, std::chrono::day{day}};
  } else {
    std::apply([&](auto&... parts) { (read_key(from, parts), ...); }, key);
  }
}

} // namespace understudy::detail
