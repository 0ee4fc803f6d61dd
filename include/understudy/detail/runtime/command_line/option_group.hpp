// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects a table of options with CAF's configuration, on either version of CAF.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/runtime/options/config_parser.hpp>
#include <understudy/detail/runtime/options/option_table.hpp>

#include <array>
#include <filesystem>
#include <iostream>
#include <sstream>

namespace understudy::detail {

struct open_config : caf::actor_system_config {
  using caf::actor_system_config::custom_options_;
};

/// Returns the options that the program has declared.
template <class Config> [[nodiscard]] auto& declared_in(Config& config) {
  return config.*&open_config::custom_options_;
}

/// Returns a type that takes any value. CAF would drop a wrong value, or fail without a cause.
template <class T> [[nodiscard]] const caf::config_option::meta_state* lenient_type() {
  static const auto lenient = [] {
#if UNDERSTUDY_CAF_1
    auto meta = *caf::detail::option_meta_state_instance<T>();
    meta.sync = [](void*, caf::config_value&) { return caf::error{}; };
#else
    // With clang, an `option_meta_state_instance` would replace that of a CAF from g++ with zeros.
    caf::config_option::meta_state meta{};
    meta.type_name = caf::select_config_value_access_t<T>::type_name();
    meta.check = [](const caf::config_value&) { return caf::error{}; };
    meta.parse = [](void*, caf::string_view text) {
      const auto typed = caf::detail::parse_impl_delegate<T>(nullptr, text);
      return typed ? typed : caf::config_value{std::string{text.begin(), text.end()}};
    };
#endif
    return meta;
  }();
  return &lenient;
}

inline void declare_options(const option_table& table, caf::actor_system_config& config) {
  const std::array types{lenient_type<bool>(), lenient_type<std::string>(), lenient_type<texts>(),
                         lenient_type<interval>(), lenient_type<std::size_t>()};
  for (auto& all = declared_in(config); const auto& row : table.rows)
    if (row.is_ours() && !all.qualified_name_lookup(row.key)) {
      const auto* type = types.at(static_cast<std::size_t>(row.kind));
      const auto name = row.key.substr(row.key.find('.') + 1);
      // The commas stand for no short name and no environment variable.
      all.add({"understudy", UNDERSTUDY_CAF_1 ? name + ",," : name, row.help, type});
      if (!UNDERSTUDY_CAF_1) // its --help shows only options with a `?`
        all.add({"?understudy", row.key, row.help, type});
    }
}

[[nodiscard]] inline std::string key_of(const caf::config_option& option) {
  const auto key
      = option.category().compare("global") == 0 ? option.long_name() : option.full_name();
  return {key.begin(), key.end()};
}

/// Puts the other options of `config` first, so that the application's flags win.
inline void add_declared(const caf::actor_system_config& config, option_table& to) {
  const auto text = [](auto view) { return std::string{view.begin(), view.end()}; };
  for (const auto& one : declared_in(config)) {
    const auto name = text(one.long_name()), key = key_of(one);
    if (key == "help" || key == "config-file" || name.starts_with(our_prefix)
        || (key.starts_with(our_prefix) && to.find(key)))
      continue;
    const bool is_shown = one.has_flat_cli_name() && key != "long-help" && key != "dump-config";
    to.rows.insert(to.rows.begin(),
                   {{one.has_flat_cli_name() ? name : key, {}, text(one.description())},
                    is_shown ? "Application" : "",
                    key,
                    one.is_flag() ? option_kind::flag : option_kind::text});
  }
}

[[nodiscard]] inline caf::config_value caf_value_of(const std::string& text) {
  const auto parsed = caf::config_value::parse(text);
  return parsed ? *parsed : caf::config_value{text};
}

/// Returns the value of a key, which it adds if necessary. `caf::put` would search each group from
/// its first key.
[[nodiscard]] inline caf::config_value& value_at(caf::settings& group, std::string_view key) {
  const auto dot = key.find('.');
  auto& value = group.container()[std::string{key.substr(0, dot)}];
  return dot == key.npos ? value : value_at(value.as_dictionary(), key.substr(dot + 1));
}

/// Sets a key, and the variable of its option. Returns false if the value has a wrong type.
inline bool set_in_caf(caf::actor_system_config& config, const std::string& key,
                       caf::config_value value) {
  if (const auto* option = declared_in(config).cli_long_name_lookup(key)) {
#if UNDERSTUDY_CAF_1
    if (option->sync(value) != caf::error{})
      return false;
#else
    if (const auto* text = caf::get_if<std::string>(&value); text && option->check(value))
      if (const auto parsed = option->parse(*text))
        value = *parsed;
    if (option->check(value))
      return false;
    option->store(value);
#endif
  }
  value_at(config.content, key) = std::move(value);
  return true;
}

/// Returns the content of the group `understudy`.
[[nodiscard]] inline std::vector<config_setting>
settings_in(const caf::actor_system_config& config) {
  const auto as_text = [](const caf::config_value& value) -> std::string {
    if (const auto real = caf::get_if<double>(&value))
      return real_as_option(*real);
    const auto time = caf::get_if<interval>(&value);
    const auto text = caf::get_if<std::string>(&value);
    return time ? time_as_option(*time) : text ? *text : caf::to_string(value);
  };
  std::vector<config_setting> all;
  if (const auto group = caf::get_if<caf::settings>(&config.content, "understudy"))
    for (const auto& [name, value] : *group) {
      auto& values = *all.emplace_back(config_setting{our_prefix + name, texts{}}).values;
      const auto* list = caf::get_if<caf::config_value::list>(&value);
      for (const auto& item : list ? *list : caf::config_value::list(1, value))
        values.push_back(as_text(item));
    }
  return all;
}

/// Lets CAF act on its options: it prints the text of `--long-help` or `--dump-config`, and CAF
/// 0.17 converts its older keys. The `parse` of CAF 1.x would also read a variable for each option.
inline void run_caf(caf::actor_system_config& config) {
#if UNDERSTUDY_CAF_1
  if (caf::get_or(config, "long-help", false))
    std::cout << declared_in(config).help_text(false) << '\n';
  else if (caf::get_or(config, "dump-config", false))
    config.print_content();
  std::cout.flush();
#else
  std::istringstream no_file;
  static_cast<void>(config.parse(texts{}, no_file));
#endif
}

/// Returns the file that CAF reads without `--config-file`; empty if there is none.
[[nodiscard]] inline std::string
usual_file_of([[maybe_unused]] const caf::actor_system_config& config) {
#if UNDERSTUDY_CAF_1
  const std::string path = "caf-application.conf";
#else
  const auto& path = config.config_file_path;
#endif
  std::error_code unknown;
  return std::filesystem::exists(path, unknown) ? path : "";
}

} // namespace understudy::detail
