// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Puts any bytes into JSON, which has only UTF-8. Other bytes are in a field `NAME_base64`.

#include <understudy/core/text_file.hpp>

#include <nlohmann/json.hpp>

#include <openssl/evp.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::web {

using understudy::detail::is_utf8;

[[nodiscard]] inline std::string to_base64(std::string_view data) {
  std::string text((data.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(data.data()),
                  static_cast<int>(data.size()));
  return text;
}

/// Accepts exactly the texts that `to_base64` returns.
[[nodiscard]] inline std::optional<std::string> from_base64(std::string_view text) {
  std::string data(text.size() / 4 * 3, '\0');
  if (text.size() % 4 != 0
      || EVP_DecodeBlock(reinterpret_cast<unsigned char*>(data.data()),
                         reinterpret_cast<const unsigned char*>(text.data()),
                         static_cast<int>(text.size()))
             < 0)
    return std::nullopt;
  data.resize(data.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
  return to_base64(data) == text ? std::optional{data} : std::nullopt;
}

/// Returns true for ASCII text that a JSON string contains without escapes.
[[nodiscard]] inline bool is_verbatim(std::string_view text) {
  return std::ranges::all_of(
      text, [](unsigned char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
}

/// Appends `"NAME":"DATA"`, or `"NAME_base64":"..."`.
inline void add_bytes_field(std::string& text, std::string_view name, std::string_view data) {
  text.append("\"").append(name);
  if (is_verbatim(data)) // a page has up to 20,000 fields, and `dump` is slow to start
    text.append("\":\"").append(data).append("\"");
  else if (is_utf8(data))
    text.append("\":").append(nlohmann::ordered_json(data).dump());
  else
    text.append("_base64\":\"").append(to_base64(data)).append("\"");
}

[[nodiscard]] inline std::string bytes_field(std::string_view name, std::string_view data) {
  std::string text;
  add_bytes_field(text, name, data);
  return text;
}

/// Appends an item to the items of a JSON array or object.
inline void add_to_list(std::string& list, const std::string& item) {
  list.append(list.empty() ? "" : ",").append(item);
}

} // namespace understudy::web
