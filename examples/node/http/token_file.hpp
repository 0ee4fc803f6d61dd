// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the token for the header `Authorization: Bearer TOKEN` from a file.

#include <understudy/core/errors.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/security/secret_file.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace node_program {

inline constexpr std::size_t token_bytes_min = 16;
inline constexpr std::size_t token_bytes_max = 1'024;

namespace detail {

/// Returns why a text is not a token; empty if it is valid.
[[nodiscard]] inline std::string complaint_about_token(std::string_view text) {
  if (text.find('\n') != text.npos)
    return "has several lines, but must contain only the token";
  const auto odd = std::ranges::find_if(
      text, [](char c) { return c <= ' ' || c > '~' || c == '"' || c == '\''; });
  if (odd != text.end())
    return "character " + std::to_string(odd - text.begin() + 1)
           + " of the token is a space, a quote or not printable ASCII";
  if (text.size() < token_bytes_min || text.size() > token_bytes_max)
    return "the token has " + std::to_string(text.size()) + " characters, but needs "
           + std::to_string(token_bytes_min) + " to " + std::to_string(token_bytes_max);
  return {};
}

} // namespace detail

/// Returns the token in a text file, without the white space around it. The file needs the mode of
/// a key file. An error text names the file, and never contains a part of its content.
[[nodiscard]] inline understudy::expected<std::string> read_token_file(const std::string& path) {
  namespace security = understudy::security;
  const auto invalid = [&](const std::string& why) {
    return security::detail::file_failure("token", path,
                                          why + "; create a token with: openssl rand -hex 32");
  };
  const auto content = security::read_file("token", path, security::readable_by::this_process,
                                           4 * token_bytes_max);
  if (!content)
    return tl::unexpected{content.error()};
  auto text = understudy::decode_text(
      {reinterpret_cast<const char*>(content->view().data()), content->size()});
  if (!text)
    return invalid("is not text in UTF-8");
  constexpr std::string_view space = " \t\n";
  text->erase(text->find_last_not_of(space) + 1);
  text->erase(0, text->find_first_not_of(space));
  if (const auto why = detail::complaint_about_token(*text); !why.empty())
    return invalid(why);
  return text;
}

} // namespace node_program
