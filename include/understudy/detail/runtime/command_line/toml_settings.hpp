// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the file of `--config` with toml11. Only the engine includes this header.

#include <understudy/detail/runtime/options/config_parser.hpp>
#include <understudy/detail/runtime/options/option_values.hpp>

#include <toml.hpp>

#include <charconv>
#include <iomanip>
#include <map>
#include <ranges>
#include <sstream>

namespace understudy::detail {

/// Returns the line of a value or an error. Debian 12 has toml11 3, and later releases have 4.
[[nodiscard]] std::size_t toml_line(const auto& of) {
  if constexpr (requires { of.errors(); })
    return of.errors().at(0).locations().at(0).first.first_line_number();
  else if constexpr (requires { of.location().line(); })
    return of.location().line();
  else
    return of.location().first_line_number();
}

/// Returns the text of a value that is neither a string, a list nor a table. The parsed value would
/// lose the spelling of `1.10`, and toml11 3 limits a large number without an error.
[[nodiscard]] std::string toml_spelling(const auto& value, const texts& lines) {
  if constexpr (const auto at = value.location(); requires { at.line(); })
    return lines.at(at.line() - 1).substr(at.column() - 1, at.region());
  else
    return lines.at(at.first_line_number() - 1).substr(at.first_column_number() - 1, at.length());
}

/// Removes the underscores of a number, and writes an integer of 64 bits in decimal digits.
[[nodiscard]] inline std::string plain_number(std::string text) {
  std::erase(text, '_');
  for (const auto& [prefix, base] : {std::pair{"0x", 16}, {"0o", 8}, {"0b", 2}})
    if (std::uint64_t number = 0;
        text.starts_with(prefix)
        && std::from_chars(&text[2], text.data() + text.size(), number, base).ec == std::errc{})
      return std::to_string(number);
  return text;
}

/// Appends a value or a list to a setting. Returns false for a list that contains a table.
[[nodiscard]] inline bool add_toml_value(const toml::value& value, const texts& lines,
                                         config_setting& to) {
  if (value.is_table())
    return false;
  if (value.is_array()) {
    to.raw += '[';
    for (const auto& item : value.as_array())
      if (to.raw += to.raw.ends_with('[') ? "" : ","; !add_toml_value(item, lines, to))
        return false;
    to.raw += ']';
  } else if (value.is_string()) {
    std::ostringstream out;
    out << std::quoted(to.values->emplace_back(toml::get<std::string>(value)));
    for (const char c : out.view())
      to.raw += c == '\n' ? "\\n" : std::string{c};
    to.spellings.push_back(to.values->back());
  } else {
    to.spellings.push_back(toml_spelling(value, lines));
    to.raw += to.values->emplace_back(plain_number(to.spellings.back()));
  }
  return true;
}

/// Returns the settings in the order of their lines. An error begins with FILE:LINE.
[[nodiscard]] inline expected<std::vector<config_setting>> toml_settings(const std::string& text,
                                                                         const std::string& path) {
  const auto place = [&](std::size_t line) { return path + ':' + std::to_string(line); };
  constexpr std::size_t marks_max = 500; // far more overflow the stack of toml11, or take minutes
  bool is_comment = false; // or behind a # in quotes, so brackets and dots still count
  for (std::size_t line = 1, dots = 0, keys = 0, brackets = 0; const char c : text) {
    line += c == '\n' ? 1 : 0;
    is_comment = c == '#' || (is_comment && c != '\n');
    dots = c == '\n' || c == ',' ? 0 : dots + (c == '.' ? 1 : 0);
    keys += c == '=' && !is_comment ? 1 : 0;
    if (brackets += c == '[' || c == '{' ? 1 : 0; std::max({dots, keys, brackets}) > marks_max)
      return fail(errc::invalid_option,
                  place(line)
                      + ": a file may have 500 keys and 500 opening brackets, and a key 500 dots");
  }
  const auto lines = text | std::views::split('\n') | std::ranges::to<texts>();
  toml::value file;
  try {
    std::istringstream in{text};
    file = toml::parse(in, path);
  } catch (const toml::syntax_error& why) {
    std::string_view reason = why.what();
    const auto line = toml_line(why);
    const bool has_blank = line - 1 < lines.size() && lines[line - 1].contains("\u00a0");
    return fail(errc::invalid_option, place(line) + ": " + in_quotes(take_line(reason))
                                          + (has_blank ? "; the line has a no-break space" : "")
                                          + "; write TOML, with quotes around each text and time");
  }
  std::multimap<std::size_t, config_setting> by_line;
  for (std::vector<std::pair<std::string, const toml::value*>> open{{"", &file}}; !open.empty();) {
    const auto [group, table] = std::move(open.back());
    open.pop_back();
    for (const auto& [name, value] : table->as_table()) {
      const auto line = toml_line(value);
      config_setting one{group + name, texts{}, place(line)};
      if (value.is_table())
        open.emplace_back(one.key + '.', &value);
      else if (add_toml_value(value, lines, one))
        by_line.emplace(line, std::move(one));
      else
        return fail(errc::invalid_option,
                    one.place + ": " + in_quotes(one.key) + " must not be a list of tables");
    }
  }
  std::vector<config_setting> all;
  for (auto& [line, one] : by_line)
    all.push_back(std::move(one));
  return all;
}

} // namespace understudy::detail
