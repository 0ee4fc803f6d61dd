// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sets options of the command line from a configuration file.

#include <CLI/CLI.hpp>

#include "config_parser.hpp"
#include "program_options.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace node_program {

namespace detail {

/// Sets an option as the command line does. Throws `CLI::ParseError` if a value is invalid.
inline void set_option(CLI::Option& option, const config_setting& from) {
  const bool is_flag = option.get_expected_min() == 0;
  if (!from.values && !is_flag)
    throw CLI::ConfigError{in_quotes(from.key) + " has no value"};
  const auto values = from.values.value_or(std::vector<std::string>{"true"});
  if (values.size() != 1 && option.get_expected_max() <= 1)
    throw CLI::ConfigError{in_quotes(from.key) + " needs one value, but has "
                           + std::to_string(values.size())
                           + "; put quotes around a value with spaces or commas"};
  for (const auto& value : values)
    option.add_result(is_flag ? option.get_flag_value(from.key, value) : value);
  if (!values.empty())
    option.run_callback();
}

} // namespace detail

/// Sets the options of `app` that the file has and the command line does not. Throws
/// `CLI::ConfigError` with the file, the line and the cause if the file is invalid.
inline void read_config_file(CLI::App& app, const std::string& path) {
  const auto text = understudy::read_text_file(path);
  if (!text)
    throw CLI::ConfigError{text.error().detail};
  std::vector<std::string> names;
  std::map<std::string, bool> is_set; // on the command line
  for (const auto* option : app.get_options([](CLI::Option* o) { return o->get_configurable(); })) {
    names.push_back(option->get_lnames().front());
    is_set[names.back()] = option->count() > 0;
  }
  std::map<std::string, std::size_t> lines;
  const auto set = [&](const config_setting& setting) {
    const auto& key = setting.key;
    if (!is_set.contains(key))
      throw CLI::ConfigError{"unknown key " + in_quotes(key) + understudy::hint_at(key, names)};
    auto& option = *app.get_option("--" + key);
    const auto [earlier, is_first] = lines.emplace(key, setting.line);
    if (!is_first && option.get_expected_max() <= 1)
      throw CLI::ConfigError{in_quotes(key) + " is already set in line "
                             + std::to_string(earlier->second)};
    if (!is_set[key])
      detail::set_option(option, setting);
  };
  try {
    config_parser parser{*text};
    while (const auto setting = parser.next())
      try {
        set(*setting);
      } catch (const CLI::ParseError& e) {
        throw bad_config{setting->line, e.what()};
      }
  } catch (const bad_config& e) {
    throw CLI::ConfigError{path + ":" + e.what()};
  }
}

} // namespace node_program
