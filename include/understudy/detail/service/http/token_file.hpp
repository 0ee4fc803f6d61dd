// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the tokens for the header `Authorization: Bearer TOKEN` from a file.

#include <understudy/core/errors.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/secret_file.hpp>
#include <understudy/detail/service/http/port_checks.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

inline constexpr std::size_t token_bytes_min = detail::shortest_token;
inline constexpr std::size_t token_bytes_max = 1'024;
inline constexpr std::size_t token_file_bytes_max = 64 << 10;

namespace detail {

/// Returns why a text is not a token; empty if it is valid.
[[nodiscard]] inline std::string complaint_about_token(std::string_view text) {
  const auto odd = std::ranges::find_if(
      text, [](char c) { return c <= ' ' || c > '~' || c == '"' || c == '\''; });
  if (odd != text.end())
    return formatted("character {} of the token is a space, a quote or not printable ASCII",
                     odd - text.begin() + 1);
  if (text.size() < token_bytes_min || text.size() > token_bytes_max)
    return formatted("the token has {} characters, but needs {} to {}", text.size(),
                     token_bytes_min, token_bytes_max);
  return {};
}

[[nodiscard]] inline std::string_view trimmed(std::string_view text) {
  constexpr std::string_view space = " \t\n";
  text.remove_prefix(std::min(text.find_first_not_of(space), text.size()));
  return text.substr(0, text.find_last_not_of(space) + 1);
}

/// Returns the tokens in the content of the file `path`.
[[nodiscard]] inline expected<std::vector<std::string>> tokens_in(std::string content,
                                                                  const std::string& path) {
  const auto invalid = [&](const std::string& why) {
    return security::detail::file_failure("token", path,
                                          why + "; create a token with: openssl rand -hex 32");
  };
  const auto text = understudy::decode_text(std::move(content));
  if (!text)
    return invalid("is not text in UTF-8");
  const auto all = trimmed(*text);
  if (all.empty())
    return invalid("has no token");
  const bool has_several = all.find('\n') != all.npos;
  std::vector<std::string> tokens;
  std::string_view rest = *text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const auto line = trimmed(understudy::take_line(rest));
    if (line.empty())
      continue;
    // A revoked token that was commented out would be valid with its `#`.
    const auto why = line.starts_with('#') ? "begins with #, but a token file has no comments"
                                           : complaint_about_token(line);
    if (!why.empty())
      return invalid((has_several ? formatted("line {}: ", number) : "") + why);
    tokens.emplace_back(line);
  }
  return tokens;
}

/// Returns true if a line of the file is this token, even if the file is invalid otherwise.
[[nodiscard]] inline bool has_line(const std::string& path, std::string_view token) {
  const auto content
      = security::read_file("token", path, security::readable_by::anybody, token_file_bytes_max);
  if (!content)
    return false;
  const auto text = understudy::decode_text(
      {reinterpret_cast<const char*>(content->view().data()), content->size()});
  for (auto rest = text ? std::string_view{*text} : std::string_view{}; !rest.empty();)
    if (trimmed(understudy::take_line(rest)) == token)
      return true;
  return false;
}

} // namespace detail

/// Returns the tokens in a text file, one from each line that is not blank, and at least one. The
/// file needs the mode of a key file. An error text never contains a part of its content.
[[nodiscard]] inline expected<std::vector<std::string>> read_token_file(const std::string& path) {
  if (understudy::detail::may_be_secret(path, token_bytes_min))
    return fail_publicly(errc::invalid_option, detail::hidden_token_path);
  const auto content = security::read_file("token", path, security::readable_by::this_process,
                                           token_file_bytes_max);
  if (!content)
    return std::unexpected{content.error()};
  return detail::tokens_in({reinterpret_cast<const char*>(content->view().data()), content->size()},
                           path);
}

} // namespace understudy::web
