// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the parts of a type that its JSON shows as base64, or without their names.

#include <understudy/detail/service/json/conversion.hpp>

#include <string>

namespace understudy::web::detail {

/// Returns a text such as `body.key is opaque; body.at.0 has no name`, or no text.
[[nodiscard]] inline std::string obscure_parts(const description& type, const std::string& path) {
  if (type.form == form::opaque)
    return path + " is opaque";
  std::string all;
  const auto add
      = [&](const std::string& text) { all += (all.empty() || text.empty() ? "" : "; ") + text; };
  for (std::size_t position = 0; const auto& part : type.parts) {
    const auto inner = part.name.empty() ? path : path + '.' + part.name;
    if (type.form == form::record && part.name == std::to_string(position))
      add(inner + " has no name");
    add(obscure_parts(part, inner));
    ++position;
  }
  return all;
}

} // namespace understudy::web::detail
