// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts keys and values, which are any bytes, to and from lines of text and JSON.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/hex.hpp>

#include <nlohmann/json.hpp>

#include "json_text.hpp"
#include <openssl/evp.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace nodectl {

/// Returns `data` with `\xNN` for each byte of a backslash, a control character or invalid UTF-8.
/// The result fits into one column of one line, and `printf %b` restores the bytes.
[[nodiscard]] inline std::string escaped(std::string_view data) {
  std::string text;
  while (!data.empty()) {
    const auto letter = data.substr(0, std::max<std::size_t>(understudy::utf8_length(data), 1));
    data.remove_prefix(letter.size());
    if (letter != "\\" && printable(letter) == letter) {
      text += letter;
      continue;
    }
    for (const char byte : letter)
      text += "\\x" + understudy::detail::hex_of(byte);
  }
  return text;
}

/// Reverses `escaped`. Returns none if a backslash does not begin `\xNN`.
[[nodiscard]] inline std::optional<std::string> unescaped(std::string_view text) {
  std::string data;
  for (; !text.empty(); text.remove_prefix(text[0] == '\\' ? 4 : 1)) {
    std::optional<char> byte;
    if (text[0] != '\\')
      byte = text[0];
    else if (text.starts_with("\\x"))
      byte = understudy::detail::byte_from_hex(text.substr(2));
    if (!byte)
      return std::nullopt;
    data += *byte;
  }
  return data;
}

/// Returns the bytes in the field `name` or `name_base64`; none if neither field is valid.
[[nodiscard]] inline std::optional<std::string> bytes_in(const nlohmann::json& from,
                                                         const std::string& name) {
  if (const auto plain = part_in(from, name.c_str()); plain.is_string())
    return plain.get<std::string>();
  const auto coded = text_in(from, (name + "_base64").c_str());
  if (coded.empty() || coded.size() % 4 != 0)
    return std::nullopt;
  std::string data(coded.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(data.data()),
                      reinterpret_cast<const unsigned char*>(coded.data()),
                      static_cast<int>(coded.size()))
      != static_cast<int>(data.size()))
    return std::nullopt;
  data.resize(data.size() - (coded.ends_with("==") ? 2 : coded.ends_with('=') ? 1 : 0));
  return data;
}

/// Returns the key, prefix and value of an item or a change, as far as it has them, between tabs.
[[nodiscard]] inline std::string columns_of(const nlohmann::json& item) {
  std::string text;
  const char* separator = "";
  for (const char* name : {"key", "prefix", "value"})
    if (const auto data = bytes_in(item, name)) {
      text += separator + escaped(*data);
      separator = "\t";
    }
  return text;
}

} // namespace nodectl
