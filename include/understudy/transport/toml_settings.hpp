// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the file of `--config` with toml++. Only the engine includes this header.

#include <understudy/options/config_parser.hpp>
#include <understudy/options/option_values.hpp>

#include <toml++/toml.h>

#include <map>
#include <sstream>

namespace understudy::detail {

/// Appends a value or a list to a setting. Returns false for a list that contains a table.
[[nodiscard]] inline bool add_toml_value(const toml::node& value, config_setting& to) {
  if (const auto* list = value.as_array()) {
    to.raw += '[';
    for (const auto& item : *list)
      if (to.raw += to.raw.ends_with('[') ? "" : ","; !add_toml_value(item, to))
        return false;
    to.raw += ']';
    return true;
  }
  std::ostringstream out;
  out << toml::toml_formatter{value, toml::format_flags::allow_unicode_strings};
  auto text = out.str();
  if (const auto* real = value.as_floating_point(); real && **real != std::floor(**real))
    text = real_as_option(**real); // toml++ writes 0.1 with 17 digits
  to.raw += text;
  to.values->push_back(value.is_string() ? value.as_string()->get() : text);
  return !value.is_table();
}

/// Returns the settings in the order of their lines. An error begins with FILE:LINE.
[[nodiscard]] inline expected<std::vector<config_setting>> toml_settings(std::string_view text,
                                                                         const std::string& path) {
  const auto place = [&](std::size_t line) { return path + ':' + std::to_string(line); };
  constexpr std::size_t dots_max = 1'000; // a key with far more overflows the stack of toml++
  for (std::size_t line = 1, dots = 0; const char c : text) {
    line += c == '\n' ? 1 : 0;
    if (dots = c == '\n' || c == ',' ? 0 : dots + (c == '.' ? 1 : 0); dots > dots_max)
      return fail(errc::invalid_option, place(line) + ": a key or a value has too many dots");
  }
  toml::table file;
  try {
    file = toml::parse(text);
  } catch (const toml::parse_error& why) {
    return fail(errc::invalid_option, place(why.source().begin.line) + ": " + why.what()
                                          + "; write TOML, with quotes around each text and time");
  }
  std::multimap<std::size_t, config_setting> by_line;
  for (std::vector<std::pair<std::string, const toml::table*>> open{{"", &file}}; !open.empty();) {
    const auto [group, table] = std::move(open.back());
    open.pop_back();
    for (const auto& [name, value] : *table) {
      config_setting one{group + std::string{name.str()}, texts{}, place(name.source().begin.line)};
      if (value.is_table())
        open.emplace_back(one.key + '.', value.as_table());
      else if (add_toml_value(value, one))
        by_line.emplace(name.source().begin.line, std::move(one));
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
