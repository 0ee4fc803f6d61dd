// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads text files as people, programs and Windows save them.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/hex.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace understudy {

/// Returns the length of the valid UTF-8 character at the start of `text`; 0 if there is none.
[[nodiscard]] inline std::size_t utf8_length(std::string_view text) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (text.empty() || byte(0) < 0x80)
    return std::min<std::size_t>(text.size(), 1);
  const std::size_t length = byte(0) < 0xe0 ? 2 : byte(0) < 0xf0 ? 3 : 4;
  if (byte(0) < 0xc2 || byte(0) > 0xf4 || text.size() < length)
    return 0;
  for (std::size_t i = 1; i < length; ++i)
    if ((byte(i) & 0xc0) != 0x80)
      return 0;
  const bool is_overlong
      = (byte(0) == 0xe0 && byte(1) < 0xa0) || (byte(0) == 0xf0 && byte(1) < 0x90);
  const bool is_surrogate = byte(0) == 0xed && byte(1) >= 0xa0;
  const bool is_too_high = byte(0) == 0xf4 && byte(1) >= 0x90;
  return is_overlong || is_surrogate || is_too_high ? 0 : length;
}

namespace detail {

/// Returns true for well-formed UTF-8 (RFC 3629).
[[nodiscard]] inline bool is_utf8(std::string_view text) {
  while (const auto length = utf8_length(text))
    text.remove_prefix(length);
  return text.empty();
}

inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// Ends all lines with LF, and removes byte-order marks from their starts. Files that were joined
/// have such marks in the middle.
inline void unify_lines(std::string& text) {
  std::size_t to = 0;
  for (std::size_t from = 0; from < text.size(); ++from) {
    const bool is_start = to == 0 || text[to - 1] == '\n';
    if (is_start && std::string_view{text}.substr(from).starts_with(byte_order_mark))
      from += byte_order_mark.size() - 1;
    else if (text[from] != '\r')
      text[to++] = text[from];
    else if (from + 1 == text.size() || text[from + 1] != '\n')
      text[to++] = '\n';
  }
  text.resize(to);
}

/// Returns an error text for an invalid byte, with advice on how to correct the file.
[[nodiscard]] inline std::string complaint_about_byte(char byte) {
  if (byte == '\0')
    return "a NUL byte, which text does not contain; if this is a text file, save it as UTF-8";
  return "the byte 0x" + hex_of(byte)
         + " is not valid UTF-8; save the file as UTF-8, or convert it with iconv";
}

/// Removes the first character from `text`, which must not be empty. Returns that character, or `?`
/// for a control character and for invalid UTF-8, which could disturb a terminal.
[[nodiscard]] inline std::string_view take_printable(std::string_view& text) {
  const auto letter = text.substr(0, utf8_length(text));
  text.remove_prefix(std::max<std::size_t>(letter.size(), 1));
  return letter < " " || (letter > "~" && letter < "\u00a0") ? "?" : letter;
}

/// Returns user input in quotes, without control characters and cut after 80 bytes.
[[nodiscard]] inline std::string in_quotes(std::string_view text) {
  constexpr std::size_t shown_max = 80;
  std::string result{"'"};
  while (!text.empty() && result.size() <= shown_max)
    result += take_printable(text);
  return result + (text.empty() ? "'" : "...'");
}

[[nodiscard]] inline expected<std::string> read_whole_file(const std::string& path,
                                                           std::size_t bytes_max = SIZE_MAX) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{std::fopen(path.c_str(), "rbe"),
                                                             &std::fclose};
  std::string content;
  std::array<char, std::size_t{1} << 16> part{};
  while (const auto got = file ? std::fread(part.data(), 1, part.size(), file.get()) : 0)
    if (content.append(part.data(), got).size() > bytes_max)
      return fail(errc::invalid_option, formatted("{} exceeds {} bytes", path, bytes_max));
  if (!file || std::ferror(file.get()) != 0)
    return fail(errc::invalid_option, formatted("{}: cannot read the file: {}", path,
                                                std::generic_category().message(errno)));
  return content;
}

} // namespace detail

/// Returns the content of a text file in UTF-8, with LF in place of CRLF and CR, and without
/// byte-order marks.
///
/// Fails with `undecodable` if the content has a NUL byte or another encoding. The error text
/// begins with the number of the line.
[[nodiscard]] inline expected<std::string> decode_text(std::string bytes) {
  detail::unify_lines(bytes);
  std::size_t line = 1;
  for (std::string_view rest = bytes; !rest.empty();) {
    const auto length = utf8_length(rest);
    if (length == 0 || rest.front() == '\0')
      return fail(errc::undecodable,
                  formatted("{}: {}", line, detail::complaint_about_byte(rest.front())));
    line += rest.front() == '\n' ? 1 : 0;
    rest.remove_prefix(length);
  }
  return bytes;
}

/// Removes the first line from decoded text, and returns it without its LF.
[[nodiscard]] inline std::string_view take_line(std::string_view& text) {
  const auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

/// Reads a text file with `decode_text`. Fails with `invalid_option` if the file cannot be read.
/// The error text begins with the path.
[[nodiscard]] inline expected<std::string> read_text_file(const std::string& path,
                                                          std::size_t bytes_max = SIZE_MAX) {
  return detail::read_whole_file(path, bytes_max).and_then([&](std::string bytes) {
    auto text = decode_text(std::move(bytes));
    if (!text)
      text.error().detail.insert(0, path + ":");
    return text;
  });
}

} // namespace understudy
