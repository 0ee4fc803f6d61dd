// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the values of enums by name.
///
/// An enum has its own `to_string`, or a function `enumerators` beside it. That function returns
/// the names of the values from 0 on, with a space between them. These templates rank below an
/// application's own functions for the same enums.

#include <concepts>
#include <cstddef>
#include <format>
#include <ostream>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy {

/// Returns the name of the value, or "unlisted".
template <class Enum>
  requires requires(Enum value) { enumerators(value); }
[[nodiscard]] constexpr std::string_view to_string(Enum value) {
  std::string_view names = enumerators(value);
  for (auto skip = static_cast<std::size_t>(value); skip > 0; --skip) {
    const auto space = names.find(' ');
    if (space == std::string_view::npos)
      return "unlisted";
    names.remove_prefix(space + 1);
  }
  return names.substr(0, names.find(' '));
}

template <class Enum>
  requires std::is_enum_v<Enum> && (!std::convertible_to<Enum, int>) && requires(Enum value) {
    { to_string(value) } -> std::same_as<std::string_view>;
  }
std::ostream& operator<<(std::ostream& out, Enum value) {
  return out << to_string(value);
}

namespace detail {

/// Returns true if the qualified name of `T` begins with `prefix`.
template <class T> consteval bool has_name(const char* prefix) {
  const std::string_view name{__PRETTY_FUNCTION__};
  return name.substr(name.find("T = ") + 4).starts_with(prefix);
}

template <class T>
concept library_enum = std::is_enum_v<T> && has_name<T>("understudy::");

/// Returns the name of the value, or its number if the enum has no names.
template <class Enum> [[nodiscard]] constexpr auto name_or_number(Enum value) {
  if constexpr (requires { std::string_view{to_string(value)}; })
    return std::string_view{to_string(value)};
  else
    return +std::to_underlying(value);
}

} // namespace detail

} // namespace understudy

/// Formats an enum of the library as its `name_or_number`.
template <understudy::detail::library_enum Enum>
struct std::formatter<Enum> : formatter<decltype(understudy::detail::name_or_number(Enum{}))> {
  auto format(Enum value, auto& context) const {
    auto shown = understudy::detail::name_or_number(value);
    return formatter<decltype(shown)>::format(shown, context);
  }
};
