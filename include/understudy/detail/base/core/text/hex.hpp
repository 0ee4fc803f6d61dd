// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes bytes as pairs of hexadecimal digits, and reads them back.

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::detail {

inline constexpr std::string_view lower_hex = "0123456789abcdef";
inline constexpr std::string_view upper_hex = "0123456789ABCDEF";

[[nodiscard]] inline std::string hex_of(char byte, std::string_view digits = lower_hex) {
  const auto value = static_cast<unsigned char>(byte);
  return {digits[value / 16], digits[value % 16]};
}

[[nodiscard]] inline std::string hex_of(std::string_view data) {
  std::string text;
  for (const char byte : data)
    text += hex_of(byte);
  return text;
}

/// Returns the byte for the first two characters of `text`; none unless both are digits.
[[nodiscard]] inline std::optional<char> byte_from_hex(std::string_view text) {
  unsigned char byte = 0;
  if (text.size() < 2
      || std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
    return std::nullopt;
  return static_cast<char>(byte);
}

/// Reverses `hex_of`. Returns none unless `text` consists of pairs of digits.
[[nodiscard]] inline std::optional<std::string> bytes_from_hex(std::string_view text) {
  std::string data;
  for (; !text.empty(); text.remove_prefix(2)) {
    const auto byte = byte_from_hex(text);
    if (!byte)
      return std::nullopt;
    data += *byte;
  }
  return data;
}

} // namespace understudy::detail
