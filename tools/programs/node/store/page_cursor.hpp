// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The cursor of a list. It has only letters and digits, so no encoder of a query changes it.

#include "../library.hpp"

#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace node_program {

/// Returns the cursor of a page that ends with the name `last`.
[[nodiscard]] inline std::string cursor_after(std::string_view last) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "k";
  for (const char c : last) {
    const auto byte = static_cast<unsigned char>(c);
    text += {digits[byte / 16], digits[byte % 16]};
  }
  return text;
}

/// Returns the name after which a page begins: that of `cursor`, or else the parameter `after`.
[[nodiscard]] inline std::optional<std::string> page_start(call_parameters& from) {
  auto after = from.text("after");
  const auto cursor = from.text("cursor");
  if (!cursor)
    return after;
  std::string name;
  for (std::size_t at = 1; at + 2 <= cursor->size(); at += 2) {
    unsigned char byte = 0;
    std::from_chars(cursor->data() + at, cursor->data() + at + 2, byte, 16);
    name += static_cast<char>(byte);
  }
  if (cursor_after(name) != *cursor)
    from.refuse("cursor must be the field 'cursor' of a page, but is '" + cursor->substr(0, 80)
                + "'");
  return name;
}

} // namespace node_program
