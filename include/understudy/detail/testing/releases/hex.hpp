// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes bytes as text such as `0x01ff`, and reads them back.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/text/hex.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace understudy::testing {

[[nodiscard]] inline std::string to_hex(const bytes& data) {
  return "0x" + understudy::detail::hex_of(data.text());
}

[[nodiscard]] inline std::optional<bytes> from_hex(std::string_view text) {
  if (!text.starts_with("0x"))
    return std::nullopt;
  const auto data = understudy::detail::bytes_from_hex(text.substr(2));
  return data ? std::optional{bytes{*data}} : std::nullopt;
}

} // namespace understudy::testing
