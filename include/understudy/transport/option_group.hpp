// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares and reads the options of the group `understudy`, on either version of CAF.

#include <understudy/api/caf_version.hpp>

#include <caf/string_algorithms.hpp>

#include <concepts>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::detail {

inline constexpr char option_group[] = "understudy";

[[nodiscard]] inline std::string option_name(std::string_view name) {
  return std::string{option_group}.append(".").append(name);
}

struct open_config : caf::actor_system_config {
  using caf::actor_system_config::custom_options_;
};

/// Returns the options that the program has declared.
template <class Config> [[nodiscard]] auto& declared_in(Config& config) {
  return config.*&open_config::custom_options_;
}

/// Adds each option that it is called with to a configuration.
class option_declarer {
public:
  explicit option_declarer(caf::actor_system_config& config) : all_{declared_in(config)} {}

#if UNDERSTUDY_CAF_1
  /// CAF 1.x reads `a:1,b:2` as a dictionary. So the option keeps any value as it is, and
  /// `option_reader` converts it.
  template <class T> void operator()(const std::string& name, const T&, const std::string& help) {
    static const auto lenient = [] {
      auto meta = *caf::detail::option_meta_state_instance<T>();
      meta.sync = [](void*, caf::config_value&) { return caf::error{}; };
      return meta;
    }();
    all_.add(caf::config_option{option_group, name, help, &lenient});
  }
#else
  /// CAF 0.17 drops a value of the wrong type from a file without an error. So the option takes any
  /// value, and `option_reader` checks it. `--help` shows only options with a `?`, hence the
  /// second.
  template <class T> void operator()(const std::string& name, const T&, const std::string& help) {
    static const auto lenient = [] {
      auto meta = *caf::detail::option_meta_state_instance<T>();
      meta.check = [](const caf::config_value&) { return caf::error{}; };
      return meta;
    }();
    all_.add(caf::config_option{option_group, name, help, &lenient});
    all_.add(
        caf::config_option{std::string{'?'} + option_group, option_name(name), help, &lenient});
  }
#endif

private:
  caf::config_option_set& all_;
};

/// Overwrites each value that it is called with, if the configuration sets its option.
class option_reader {
public:
  explicit option_reader(const caf::actor_system_config& config) : declared_{declared_in(config)} {
    if (const auto found = config.content.find(option_group); found != config.content.end())
      if (const auto* group = caf::get_if<caf::settings>(&found->second))
        unread_ = *group;
  }

  template <class T> void operator()(const std::string& name, T& value, const char*) {
    const auto found = unread_.find(name);
    if (found == unread_.end())
      return;
#if UNDERSTUDY_CAF_1
    if constexpr (std::same_as<T, std::vector<std::string>>)
      split_at_commas(found->second);
    const auto typed = caf::get_as<T>(found->second);
#else
    const auto typed = caf::get_if<T>(&std::as_const(found->second));
#endif
    if (typed)
      value = *typed;
    else
      wrong_.push_back(option_name(name) + " must be " + kind_of<T>() + ", and is "
                       + caf::to_string(found->second));
    unread_.container().erase(found);
  }

  /// Returns the errors, once all options are read. A declared option may be for another reader.
  [[nodiscard]] std::vector<std::string> complaints() const {
    auto found = wrong_;
    for (const auto& [name, value] : unread_)
      if (!declared_.qualified_name_lookup(option_name(name)))
        found.push_back(option_name(name) + " is not an option");
    return found;
  }

private:
#if UNDERSTUDY_CAF_1
  /// Makes a list of a text from the command line, unless it has CAF's syntax `["a", "b"]`.
  static void split_at_commas(caf::config_value& value) {
    const auto* text = caf::get_if<std::string>(&value);
    if (!text || text->starts_with("[\""))
      return;
    std::vector<std::string> items;
    caf::split(items, *text, ',', false);
    value = items;
  }
#endif

  template <class T> [[nodiscard]] static const char* kind_of() {
    if constexpr (std::same_as<T, bool>)
      return "true or false";
    else if constexpr (std::integral<T>)
      return "a whole number from 0 on";
    else if constexpr (std::same_as<T, caf::timespan>)
      return "a time such as 50ms";
    else if constexpr (std::same_as<T, std::string>)
      return "a text";
    else
      return "a list of texts";
  }

  const caf::config_option_set& declared_;
  caf::settings unread_;
  std::vector<std::string> wrong_;
};

} // namespace understudy::detail
