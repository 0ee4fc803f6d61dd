// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Orders most strings by two numbers, without reading their memory.

#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>

namespace understudy::detail {

/// The first 16 bytes of a string, padded with zeros. Different heads have the order of their
/// strings. Equal heads leave that order open.
class string_head {
public:
  string_head() = default;
  explicit string_head(std::string_view text)
      : first_{word_at(text, 0)}, second_{word_at(text, 8)} {}

  friend auto operator<=>(const string_head&, const string_head&) = default;

private:
  /// Returns eight bytes as a big-endian number.
  [[nodiscard]] static std::uint64_t word_at(std::string_view text, std::size_t begin) {
    std::uint64_t word = 0;
    for (auto i = begin; i < begin + 8; ++i)
      word = word << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0U);
    return word;
  }

  std::uint64_t first_ = 0;
  std::uint64_t second_ = 0;
};

template <class T, class... Ts>
concept any_of_types = (std::same_as<T, Ts> || ...);

/// `Compare` orders a `Key` and a `Sought` as their heads do. Any other type may have its own `<`.
template <class Compare, class Key, class Sought>
concept orders_as_heads
    = std::same_as<Key, std::string> && any_of_types<Compare, std::less<Key>, std::less<>>
      && any_of_types<std::decay_t<Sought>, Key, std::string_view, const char*, char*>;

} // namespace understudy::detail
