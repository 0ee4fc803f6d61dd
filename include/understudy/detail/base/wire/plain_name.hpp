// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shortens the names that the compiler has spelled.

#include <cxxabi.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <typeinfo>

namespace understudy::wire::detail {

/// Returns 1 for an opening bracket of any kind, and -1 for a closing bracket.
[[nodiscard]] inline int nesting_of(char c) {
  const auto at = std::string_view{"<({[>)}]"}.find(c);
  return at == std::string_view::npos ? 0 : at < 4 ? 1 : -1;
}

/// Returns the last word of `text`, or an empty text if that word is a number.
[[nodiscard]] inline std::string last_name(std::string_view text) {
  constexpr std::string_view marks = " <>(){}[].,:&*-'\\";
  if (text.ends_with('\''))
    return {};
  text = text.substr(0, text.find_last_not_of(marks) + 1);
  text.remove_prefix(text.find_last_of(marks) + 1);
  return std::string{text.empty() || (text[0] >= '0' && text[0] <= '9') ? "" : text};
}

/// Returns the name of a type without its scopes and its template arguments.
[[nodiscard]] inline std::string plain_name(const std::type_info& type) {
  const std::unique_ptr<char, void (*)(void*)> text{
      abi::__cxa_demangle(type.name(), nullptr, nullptr, nullptr), std::free};
  std::string outermost;
  int depth = 0;
  for (const char c : std::string_view{text ? text.get() : type.name()}) {
    depth += nesting_of(c);
    if (depth == 0)
      outermost += c;
  }
  return last_name(outermost);
}

} // namespace understudy::wire::detail
