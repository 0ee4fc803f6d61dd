// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The cursor of a list. It has only letters and digits, so no encoder of a query changes it.

#include <understudy/detail/base/core/text/hex.hpp>

#include "../library.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace node_program {

/// Returns the cursor of a page that ends with the name `last`.
[[nodiscard]] inline std::string cursor_after(std::string_view last) {
  return "k" + understudy::detail::hex_of(last);
}

/// Returns the name after which a page begins: that of `cursor`, or else the parameter `after`.
[[nodiscard]] inline std::optional<std::string> page_start(call_parameters& from) {
  auto after = from.text("after");
  const auto cursor = from.text("cursor");
  if (!cursor)
    return after;
  const auto digits = std::string_view{*cursor}.substr(cursor->empty() ? 0 : 1);
  auto name = understudy::detail::bytes_from_hex(digits).value_or("");
  if (cursor_after(name) != *cursor)
    from.refuse("cursor must be the field 'cursor' of a page, but is '"
                + understudy::detail::cut_text(*cursor, 80) + "'");
  return name;
}

} // namespace node_program
