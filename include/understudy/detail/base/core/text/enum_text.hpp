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
#include <ostream>
#include <string_view>
#include <type_traits>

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

} // namespace understudy
