// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads and writes the files of `check_compatibility`: one `key = value` a line.

#include <understudy/core/errors.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy::testing {

struct release_line {
  std::string key = {};
  std::string value = {};
  std::size_t number = 0; ///< in the file, from 1 on
};

using release_lines = std::vector<release_line>;

/// Returns the line with this key, or null.
[[nodiscard]] inline const release_line* find_line(const release_lines& in, std::string_view key) {
  const auto found = std::ranges::find(in, key, &release_line::key);
  return found == in.end() ? nullptr : &*found;
}

/// Returns the words of `text` with one space between them.
[[nodiscard]] inline std::string single_spaced(std::string_view text) {
  std::istringstream words{std::string{text}};
  std::string result;
  for (std::string word; words >> word;)
    result += (result.empty() ? "" : " ") + word;
  return result;
}

/// Reads a file. Skips empty lines, and lines that begin with `#`.
[[nodiscard]] inline expected<release_lines> read_release_file(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text)
    return std::unexpected{text.error()};
  release_lines lines;
  std::string_view rest = *text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const auto line = single_spaced(take_line(rest));
    if (line.empty() || line.starts_with('#'))
      continue;
    const auto location = formatted("{}:{}: ", path, number);
    const auto equals = line.find('=');
    if (equals == std::string::npos)
      return fail(errc::undecodable,
                  location + "expected `key = value`, found " + line.substr(0, 40));
    auto key = single_spaced(line.substr(0, equals));
    if (find_line(lines, key))
      return fail(errc::undecodable, formatted("{}`{}` occurs twice", location, key));
    lines.push_back({std::move(key), single_spaced(line.substr(equals + 1)), number});
  }
  return lines;
}

/// Replaces a file as a whole, so that an interrupted test leaves the old file.
[[nodiscard]] inline expected<void> write_release_file(const std::string& path,
                                                       const release_lines& lines) {
  const auto draft = path + ".new";
  std::ofstream out{draft};
  out << "# Written by understudy::testing::check_compatibility. Keep it under version control.\n";
  for (const auto& line : lines)
    out << line.key << " = " << line.value << '\n';
  out.close();
  std::error_code error;
  if (out)
    std::filesystem::rename(draft, path, error);
  if (!out || error)
    return fail(errc::storage_failed, path + ": cannot write the file");
  return {};
}

} // namespace understudy::testing
