// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the headers and the body of an HTTP request, and so finds its end (RFC 9112).
///
/// If a proxy found another end, a caller could hide a request in the body of another request. So a
/// request is invalid if two programs could disagree about its end.

#include <understudy/core/errors.hpp>

#include "http_connection.hpp"
#include "http_message.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace node_program {

namespace detail {

/// Maximum size of a line in a chunked body.
inline constexpr std::size_t chunk_line_bytes_max = 8'192;

[[nodiscard]] inline tl::unexpected<understudy::failure> bad_request(std::string why) {
  return understudy::fail(understudy::errc::undecodable, std::move(why));
}

/// Returns a line without its CRLF. Fails on control characters, because some programs end a line
/// at a single CR or LF, or a text at NUL.
[[nodiscard]] inline understudy::expected<std::string_view> without_end(std::string_view line) {
  const auto text = line.substr(0, line.size() - std::min<std::size_t>(line.size(), 2));
  const auto is_control = [](unsigned char c) { return c != '\t' && std::iscntrl(c) != 0; };
  if (!line.ends_with("\r\n") || std::ranges::any_of(text, is_control))
    return bad_request("a line contains a control character or does not end with CRLF");
  return text;
}

/// Removes the first line from `text`, and returns it without its CRLF.
[[nodiscard]] inline understudy::expected<std::string_view> next_line(std::string_view& text) {
  const auto line = text.substr(0, text.find('\n') + 1);
  text.remove_prefix(line.size());
  return without_end(line);
}

/// Returns true if two hexadecimal digits follow each `%`.
[[nodiscard]] inline bool has_good_escapes(std::string_view text) {
  const auto is_digit = [](unsigned char c) { return std::isxdigit(c) != 0; };
  for (auto at = text.find('%'); at != text.npos; at = text.find('%', at + 1)) {
    const auto digits = text.substr(at + 1, 2);
    if (digits.size() != 2 || !std::ranges::all_of(digits, is_digit))
      return false;
  }
  return true;
}

[[nodiscard]] inline bool is_header_name(std::string_view text) {
  constexpr std::string_view marks = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || marks.find(c) != marks.npos;
  });
}

/// Parses a length that consists only of digits. Returns the maximum for larger numbers.
[[nodiscard]] inline understudy::expected<std::uint64_t> parse_length(std::string_view text,
                                                                      int base) {
  std::uint64_t length = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, length, base);
  if (read.ec == std::errc::invalid_argument || read.ptr != end)
    return bad_request("the length of a body must be a number, but is '"
                       + std::string{text.substr(0, 80)} + "'");
  return read.ec == std::errc{} ? length : std::numeric_limits<std::uint64_t>::max();
}

/// Reads a line of a chunked body, and returns it without its CRLF.
[[nodiscard]] inline understudy::expected<std::string> read_line(http_connection& from) {
  std::string line;
  if (!from.read_line(line, chunk_line_bytes_max))
    return bad_request("the body is incomplete");
  return without_end(line).map([](std::string_view text) { return std::string{text}; });
}

[[nodiscard]] inline tl::unexpected<understudy::failure> bad_size(std::size_t size_max) {
  return understudy::fail(understudy::errc::too_large,
                          "the body has more than " + std::to_string(size_max) + " bytes");
}

/// Reads the line before a chunk, and returns the size of the chunk. Ignores extensions.
[[nodiscard]] inline understudy::expected<std::uint64_t> read_chunk_size(http_connection& from) {
  return read_line(from).and_then([](std::string_view line) {
    const auto size = line.substr(0, line.find(';'));
    return parse_length(size.substr(0, size.find_last_not_of(" \t") + 1), 16);
  });
}

/// Reads a chunked body. Ignores the trailers after the last chunk.
[[nodiscard]] inline understudy::expected<std::string> read_chunks(http_connection& from,
                                                                   std::size_t size_max) {
  std::string body;
  auto size = read_chunk_size(from);
  for (; size && *size > 0; size = read_chunk_size(from)) {
    if (*size > size_max - body.size())
      return bad_size(size_max);
    std::string end;
    if (!from.read(body, *size) || !from.read(end, 2) || end != "\r\n")
      return bad_request("a chunk of the body is incomplete or longer than its size");
  }
  if (!size)
    return tl::unexpected{size.error()};
  auto trailer = read_line(from);
  while (trailer && !trailer->empty())
    trailer = read_line(from);
  return trailer.map([&](const std::string&) { return std::move(body); });
}

} // namespace detail

/// Reads the request line and the headers, including the empty line at their end. The result is
/// incomplete if they have more than `size_max` bytes or do not arrive.
[[nodiscard]] inline std::string read_head(http_connection& from, std::size_t size_max) {
  std::string head;
  for (std::size_t line = 0; from.read_line(head, size_max); line = head.size())
    if (std::string_view{head}.substr(line) == "\r\n")
      break;
  return head;
}

/// Returns the headers. Fails if any line is invalid, including the request line.
[[nodiscard]] inline understudy::expected<std::vector<name_value>>
parse_headers(std::string_view head) {
  auto line = detail::next_line(head);
  if (line && !detail::has_good_escapes(*line))
    return detail::bad_request("each % in a path or a query needs two hexadecimal digits");
  std::vector<name_value> headers;
  while (line && (line = detail::next_line(head)) && !line->empty()) {
    const auto name = line->substr(0, line->find(':'));
    if (name.size() == line->size() || !detail::is_header_name(name))
      return detail::bad_request("'" + std::string{line->substr(0, 80)} + "' is not a header");
    auto value = line->substr(name.size() + 1);
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    headers.emplace_back(name, value.substr(0, value.find_last_not_of(" \t") + 1));
  }
  if (!line)
    return tl::unexpected{line.error()};
  return headers;
}

/// Returns the length of the body, or `nullopt` if the body is chunked.
[[nodiscard]] inline understudy::expected<std::optional<std::uint64_t>>
body_length(const std::vector<name_value>& headers) {
  const auto is_length = [](const name_value& header) {
    return same_header(header.first, "Content-Length")
           || same_header(header.first, "Transfer-Encoding");
  };
  const auto found = std::ranges::find_if(headers, is_length);
  if (found == headers.end())
    return 0;
  if (std::any_of(found + 1, headers.end(), is_length))
    return detail::bad_request("send either one Content-Length or one Transfer-Encoding");
  if (same_header(found->first, "Content-Length"))
    return detail::parse_length(found->second, 10);
  if (!same_header(found->second, "chunked"))
    return detail::bad_request("the only supported Transfer-Encoding is chunked");
  return std::nullopt;
}

/// Reads the body of a request that has these headers.
[[nodiscard]] inline understudy::expected<std::string>
read_body(http_connection& from, const std::vector<name_value>& headers, std::string_view version,
          std::size_t size_max) {
  const auto length = body_length(headers);
  if (!length)
    return tl::unexpected{length.error()};
  if (!*length && version != "HTTP/1.1")
    return detail::bad_request("Transfer-Encoding needs HTTP/1.1");
  if (length->value_or(0) > size_max)
    return detail::bad_size(size_max);
  const bool waits = std::ranges::any_of(headers, [](const name_value& header) {
    return same_header(header.first, "Expect") && same_header(header.second, "100-continue");
  });
  if (waits && *length != 0 && version == "HTTP/1.1")
    from.write("HTTP/1.1 100 Continue\r\n\r\n");
  if (!*length)
    return detail::read_chunks(from, size_max);
  std::string body;
  if (!from.read(body, **length))
    return detail::bad_request("the body is incomplete");
  return body;
}

} // namespace node_program
