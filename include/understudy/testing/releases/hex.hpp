// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes bytes as text such as `0x01ff`, and reads them back.

#include <understudy/core/bytes.hpp>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::testing {

[[nodiscard]] inline std::string to_hex(const bytes& data) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "0x";
  for (const auto byte : data.view()) {
    text += digits[std::to_integer<std::size_t>(byte) / 16];
    text += digits[std::to_integer<std::size_t>(byte) % 16];
  }
  return text;
}

[[nodiscard]] inline std::optional<bytes> from_hex(std::string_view text) {
  if (!text.starts_with("0x") || text.size() % 2 != 0)
    return std::nullopt;
  std::string data;
  for (text.remove_prefix(2); !text.empty(); text.remove_prefix(2)) {
    std::uint8_t byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
      return std::nullopt;
    data += static_cast<char>(byte);
  }
  return bytes{data};
}

} // namespace understudy::testing
