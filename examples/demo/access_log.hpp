// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads web server logs in the common log format and its usual extensions.

#include <understudy/core/text_file.hpp>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace demo {

/// The parts of a logged request that the demo uses.
struct logged_request {
  std::string address;
  std::uint64_t bytes = 0;

  friend bool operator==(const logged_request&, const logged_request&) = default;
};

namespace detail {

/// Removes the next word from `rest` and returns it. Returns an empty text at the end.
inline std::string_view take_word(std::string_view& rest) {
  const auto end = rest.find(' ');
  const auto word = rest.substr(0, end);
  rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
  return word;
}

/// Removes the text between `open` and the next unescaped `close` from `rest`, and returns it.
inline std::optional<std::string_view> take_between(std::string_view& rest, char open, char close) {
  if (rest.empty() || rest.front() != open)
    return std::nullopt;
  std::size_t end = 1;
  while (end < rest.size() && rest[end] != close)
    end += rest[end] == '\\' ? 2 : 1;
  if (end >= rest.size())
    return std::nullopt;
  const auto inside = rest.substr(1, end - 1);
  rest.remove_prefix(end + 1);
  if (!rest.empty() && rest.front() != ' ')
    return std::nullopt;
  if (!rest.empty())
    rest.remove_prefix(1);
  return inside;
}

inline std::optional<std::uint64_t> to_number(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size())
    return std::nullopt;
  return value;
}

/// Returns true if all characters are visible ASCII, which excludes the color codes of a terminal.
inline bool is_printable_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

} // namespace detail

/// Parses a line that starts with `host ident user [time] "request" status bytes`. `bytes` may be
/// `-`. The rest of the line, such as referrer and agent, is ignored.
inline std::optional<logged_request> parse_line(std::string_view line) {
  const auto host = detail::take_word(line);
  const auto ident = detail::take_word(line);
  const auto user = detail::take_word(line);
  if (host.empty() || !detail::is_printable_ascii(host) || ident.empty() || user.empty()
      || !detail::take_between(line, '[', ']') || !detail::take_between(line, '"', '"'))
    return std::nullopt;
  const auto status = detail::take_word(line);
  const auto size = detail::take_word(line);
  if (status.size() != 3 || !detail::to_number(status))
    return std::nullopt;
  const auto bytes = size == "-" ? std::optional<std::uint64_t>{0} : detail::to_number(size);
  if (!bytes)
    return std::nullopt;
  return logged_request{std::string{host}, *bytes};
}

/// The requests of a log in order, and the numbers of the lines that are not requests.
struct access_log {
  std::vector<logged_request> requests;
  std::vector<std::size_t> skipped_lines; ///< counted from 1
};

/// Parses the text of a log, as `read_text_file` returns it. Blank lines are ignored.
inline access_log parse_log(std::string_view text) {
  access_log log;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto line = understudy::take_line(text);
    if (auto request = parse_line(line))
      log.requests.push_back(std::move(*request));
    else if (line.find_first_not_of(" \t") != std::string_view::npos)
      log.skipped_lines.push_back(number);
  }
  return log;
}

} // namespace demo
