// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the file of `--config` with toml11. Only the engine includes this header.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/options/config_parser.hpp>
#include <understudy/detail/runtime/options/option_values.hpp>

#include <toml.hpp>

#include <charconv>
#include <iomanip>
#include <map>
#include <ranges>
#include <sstream>

namespace understudy::detail {

#if TOML11_VERSION_MAJOR < 4
/// toml11 3 reads the last item of an empty list if a later key continues the list's key. With this
/// list it finds an item that is no table, and reports the later key.
template <class Item> struct toml_list : std::vector<Item> {
  using std::vector<Item>::vector;
  Item& back() { return this->empty() ? this->emplace_back() : *this->rbegin(); }
};
using toml_value = toml::basic_value<toml::discard_comments, std::unordered_map, toml_list>;
[[nodiscard]] inline toml_value parse_toml(std::istream& in, const std::string& path) {
  return toml::parse<toml::discard_comments, std::unordered_map, toml_list>(in, path);
}
#else
using toml_value = toml::value;
[[nodiscard]] inline toml_value parse_toml(std::istream& in, const std::string& path) {
  return toml::parse(in, path);
}
#endif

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
[[nodiscard]] inline bool add_toml_value(const toml_value& value, const texts& lines,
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
  const auto place = [&](std::size_t line) { return formatted("{}:{}", path, line); };
  // toml11 takes quadratic time, and each bracket or dot can be one more level on the stack.
  for (std::size_t line = 1, bytes = 0, dots = 0, brackets = 0; const char c : text) {
    dots += c == '.' ? 1 : 0;
    brackets += c == '[' || c == '{' ? 1 : 0;
    if (++bytes > 32 * 1024 || dots > 1'000 || brackets > 200)
      return fail(errc::invalid_option,
                  place(line) + ": a file may have 32 KiB, 1,000 dots and 200 opening brackets");
    line += c == '\n' ? 1 : 0;
  }
  const auto lines = text | std::views::split('\n') | std::ranges::to<texts>();
  toml_value file;
  try {
    std::istringstream in{text};
    file = parse_toml(in, path);
  } catch (const toml::syntax_error& why) {
    std::string_view reason = why.what();
    const auto line = toml_line(why);
    const bool has_blank = line - 1 < lines.size() && lines[line - 1].contains("\u00a0");
    return fail(errc::invalid_option,
                formatted("{}: {}{}; write TOML, with quotes around each text and time",
                          place(line), in_quotes(take_line(reason)),
                          has_blank ? "; the line has a no-break space" : ""));
  }
  std::multimap<std::size_t, config_setting> by_line;
  for (std::vector<std::pair<std::string, const toml_value*>> open{{"", &file}}; !open.empty();) {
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
        return fail(errc::invalid_option, formatted("{}: {} must not be a list of tables",
                                                    one.place, in_quotes(one.key)));
    }
  }
  std::vector<config_setting> all;
  for (auto& [line, one] : by_line)
    all.push_back(std::move(one));
  return all;
}

} // namespace understudy::detail
