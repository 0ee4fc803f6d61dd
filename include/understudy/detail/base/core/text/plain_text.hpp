// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Classifies and prints text by the rules of ASCII, whatever locale the application has set.

#include <algorithm>
#include <locale>
#include <sstream>
#include <string>
#include <string_view>

namespace understudy::detail {

[[nodiscard]] constexpr char ascii_lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

[[nodiscard]] constexpr bool is_ascii_letter(char c) {
  return ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z';
}

[[nodiscard]] constexpr bool is_ascii_letter_or_digit(char c) {
  return is_ascii_letter(c) || (c >= '0' && c <= '9');
}

[[nodiscard]] constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, ascii_lower, ascii_lower);
}

/// Returns the text that `operator<<` writes for `value`.
template <class T> [[nodiscard]] std::string plainly_printed(const T& value) {
  std::ostringstream text;
  text.imbue(std::locale::classic());
  text << value;
  return text.str();
}

} // namespace understudy::detail
