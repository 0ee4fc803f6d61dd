// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between the variable of an option and text.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/options/program_option.hpp>

#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <type_traits>

namespace understudy::detail {

using texts = std::vector<std::string>;

enum class option_kind : std::uint8_t { flag, text, list, time, number };

template <class T>
inline constexpr auto kind_of_type
    = std::is_same_v<T, bool> || std::is_function_v<T> ? option_kind::flag
      : std::is_same_v<T, std::string>                 ? option_kind::text
      : std::is_same_v<T, texts>                       ? option_kind::list
      : std::is_arithmetic_v<T>                        ? option_kind::number
                                                       : option_kind::time;

inline constexpr std::pair<std::string_view, std::int64_t> time_units[]{
    {"s", 1'000'000'000}, {"ms", 1'000'000},       {"us", 1'000},           {"ns", 1},
    {"", 1'000'000'000},  {"min", 60'000'000'000}, {"h", 3'600'000'000'000}};

[[nodiscard]] inline std::string time_as_option(std::chrono::nanoseconds time) {
  const auto* unit
      = std::ranges::find_if(time_units, [&](auto u) { return time.count() % u.second == 0; });
  return std::to_string(time.count() / unit->second).append(unit->first);
}

/// Returns the shortest exact text of a number. `std::to_string` would round, and use the locale.
[[nodiscard]] inline std::string real_as_option(double real) {
  std::array<char, 400> digits{};
  return {digits.data(),
          std::to_chars(digits.begin(), digits.end(), real, std::chars_format::fixed).ptr};
}

/// Removes a number from the start of `text`. Returns NaN if there is none.
[[nodiscard]] inline long double take_number(std::string_view& text) {
  const bool is_hex = text.starts_with("0x");
  text.remove_prefix(is_hex ? 2 : text.starts_with('+') ? 1 : 0);
  long double number = NAN;
  const auto* end = text.data() + text.size();
  const auto format = is_hex ? std::chars_format::hex : std::chars_format::general;
  text = {std::from_chars(text.data(), end, number, format).ptr, end};
  return number;
}

/// Returns the form that the value must have, or an empty text if it has that form.
template <class T> [[nodiscard]] std::string set_variable(T* to, const texts& values) {
  if constexpr (kind_of_type<T> == option_kind::list) {
    *to = values;
  } else if constexpr (kind_of_type<T> == option_kind::text) {
    *to = values[0];
  } else if constexpr (std::is_same_v<T, bool>) {
    auto word = values[0];
    for (auto& c : word)
      c = understudy::detail::ascii_lower(c);
    *to = std::ranges::contains(texts{"true", "on", "yes", "enable", "t", "y", "1"}, word);
    if (!*to && !std::ranges::count(texts{"false", "off", "no", "disable", "f", "n", "0"}, word))
      return "true or false";
  } else if constexpr (!std::is_function_v<T>) {
    std::string_view rest = values[0];
    const auto number = take_number(rest);
    if constexpr (kind_of_type<T> == option_kind::time) {
      const auto* unit = std::ranges::find(time_units, rest, [](auto u) { return u.first; });
      const auto count = unit == std::end(time_units) ? NAN : number * unit->second;
      if (!(std::abs(count) < 9e18L))
        return "a time such as 2.5 (seconds), 50ms or 10min";
      const std::chrono::nanoseconds time{std::llround(count)};
      *to = std::chrono::duration_cast<T>(time);
      return *to == time ? "" : "a multiple of " + time_as_option(T{1});
    } else {
      using range = std::numeric_limits<T>;
      if (!rest.empty() || !(number >= range::lowest() && number <= range::max())
          || (range::is_integer && number != std::floor(number))) {
        if constexpr (range::is_integer)
          return formatted("a whole number from {} to {}", range::min(), range::max());
        return "a number";
      }
      *to = static_cast<T>(number);
    }
  }
  return {};
}

/// Returns an empty text for a list and a function.
template <class T> [[nodiscard]] std::string variable_as_text([[maybe_unused]] T* of) {
  if constexpr (kind_of_type<T> == option_kind::text)
    return *of;
  else if constexpr (kind_of_type<T> == option_kind::time)
    return time_as_option(*of);
  else if constexpr (std::is_floating_point_v<T>)
    return real_as_option(*of);
  else if constexpr (kind_of_type<T> == option_kind::number)
    return std::to_string(*of);
  else if constexpr (std::is_same_v<T, bool>)
    return *of ? "true" : "false";
  return {};
}

/// Returns the items of values such as `a,b` and `["a", "b"]`.
[[nodiscard]] inline texts split_lists(const texts& values) {
  texts items;
  for (std::string_view text : values) {
    if (text.starts_with('[') && text.ends_with(']'))
      text = text.substr(1, text.size() - 2);
    for (std::size_t at = 0; (at = text.find_first_not_of(", \"", at)) != text.npos;)
      at += items.emplace_back(text.substr(at, text.find_first_of(", \"", at) - at)).size();
  }
  return items;
}

/// Splits only at commas, because the items of an application may have spaces, quotes and brackets.
[[nodiscard]] inline texts split_at_commas(const texts& values) {
  texts items;
  for (const auto& text : values)
    for (std::size_t at = 0; (at = text.find_first_not_of(", ", at)) != text.npos;)
      at += items.emplace_back(text.substr(at, text.find(',', at) - at)).size();
  return items;
}

} // namespace understudy::detail
