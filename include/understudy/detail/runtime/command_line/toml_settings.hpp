// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the file of `--config` with toml11. Only the engine includes this header.

#include <understudy/detail/runtime/options/config_parser.hpp>
#include <understudy/detail/runtime/options/option_values.hpp>

#include <toml.hpp>

#include <iomanip>
#include <map>
#include <sstream>

namespace understudy::detail {

/// Appends a value or a list to a setting. Returns false for a list that contains a table.
[[nodiscard]] inline bool add_toml_value(const toml::value& value, config_setting& to) {
  if (value.is_array()) {
    to.raw += '[';
    for (const auto& item : value.as_array())
      if (to.raw += to.raw.ends_with('[') ? "" : ","; !add_toml_value(item, to))
        return false;
    to.raw += ']';
    return true;
  }
  std::ostringstream out;
  out.imbue(std::locale::classic());
  if (value.is_string())
    out << std::quoted(toml::get<std::string>(value));
  else if (value.is_floating())
    out << real_as_option(value.as_floating())
        << (value.as_floating() == std::floor(value.as_floating()) ? ".0" : "");
  else if (value.is_integer())
    out << value.as_integer();
  else
    out << toml::format(value);
  for (const char c : out.str())
    to.raw += c == '\n' ? "\\n" : std::string{c};
  to.values->push_back(value.is_string() ? toml::get<std::string>(value) : out.str());
  return !value.is_table();
}

/// Returns the line of a value or an error. Debian 12 has toml11 3, and later releases have 4.
[[nodiscard]] std::size_t toml_line(const auto& of) {
  if constexpr (requires { of.errors(); })
    return of.errors().at(0).locations().at(0).first.first_line_number();
  else if constexpr (requires { of.location().line(); })
    return of.location().line();
  else
    return of.location().first_line_number();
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
  toml::value file;
  try {
    std::istringstream in{text};
    file = toml::parse(in, path);
  } catch (const toml::syntax_error& why) {
    std::string_view reason = why.what();
    return fail(errc::invalid_option, place(toml_line(why)) + ": " + in_quotes(take_line(reason))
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
      else if (add_toml_value(value, one))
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
