// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decodes and encodes the target of a request: its path and its query (RFC 3986).

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/hex.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

struct http_target {
  std::string path = {};
  std::vector<name_value> query = {};
};

/// Removes the text up to the first `separator` from `text`, with the separator, and returns it.
[[nodiscard]] inline std::string_view cut_at(std::string_view& text, char separator) {
  const auto first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

/// Replaces each `%XX` with its byte, and each `+` with `plus`. Returns none for a bad escape.
[[nodiscard]] inline std::optional<std::string> unescaped(std::string_view text, char plus) {
  std::string plain;
  for (; !text.empty(); text.remove_prefix(text[0] == '%' ? 3 : 1)) {
    if (text[0] != '%')
      plain += text[0] == '+' ? plus : text[0];
    else if (const auto byte = understudy::detail::byte_from_hex(text.substr(1)))
      plain += *byte;
    else
      return std::nullopt;
  }
  return plain;
}

/// Replaces each byte with `%XX`, except for letters, digits and `-._~/`.
[[nodiscard]] inline std::string escaped(std::string_view plain) {
  std::string text;
  for (const char c : plain) {
    if (understudy::detail::is_ascii_letter_or_digit(c)
        || std::string_view{"-._~/"}.find(c) != std::string_view::npos)
      text += c;
    else
      text += '%' + understudy::detail::hex_of(c, understudy::detail::upper_hex);
  }
  return text;
}

/// Removes the scheme and the host from a target in absolute form (RFC 9112, 3.2.2).
[[nodiscard]] inline std::string_view without_origin(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"})
    if (same_header(target.substr(0, scheme.size()), scheme))
      return target.substr(std::min(target.find_first_of("/?", scheme.size()), target.size()));
  return target;
}

/// Fails with `undecodable`. A `+` is a space in the query, as in HTML forms, but not in the path.
[[nodiscard]] inline expected<http_target> parse_target(std::string_view text) {
  const auto invalid = [](const char* why) { return fail_publicly(errc::undecodable, why); };
  const auto* bad_escape = "each % in a path or a query needs two hexadecimal digits";
  if (text.find('#') != text.npos)
    return invalid("a path or a query cannot contain #; write %23");
  text = without_origin(text);
  auto path = unescaped(cut_at(text, '?'), '+');
  if (!path)
    return invalid(bad_escape);
  http_target target{.path = path->empty() ? "/" : std::move(*path)};
  while (!text.empty()) {
    auto pair = cut_at(text, '&');
    if (pair.empty())
      continue;
    auto name = unescaped(cut_at(pair, '='), ' ');
    auto value = unescaped(pair, ' ');
    if (!name || !value)
      return invalid(bad_escape);
    target.query.emplace_back(std::move(*name), std::move(*value));
  }
  return target;
}

/// Returns the text from which `parse_target` makes `target`.
[[nodiscard]] inline std::string target_text(const http_target& target) {
  auto text = escaped(target.path);
  char separator = '?';
  for (const auto& [name, value] : target.query)
    text += std::exchange(separator, '&') + escaped(name) + '=' + escaped(value);
  return text;
}

} // namespace understudy::web
