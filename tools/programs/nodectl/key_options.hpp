// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The arguments of the commands of nodectl that read and write keys.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/service/http/port_checks.hpp>

#include <CLI/CLI.hpp>

#include "key_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace nodectl {

struct key_options {
  std::string key = {};                          ///< or the prefix
  std::optional<std::string> value = {};         ///< none: the standard input
  std::optional<double> ttl = {};                ///< in seconds
  std::optional<std::uint64_t> if_revision = {}; ///< 0: the key must not exist
  std::optional<std::uint64_t> from = {};        ///< the first index to watch
  bool is_escaped = false;                       ///< the arguments may contain `\xNN`
  bool is_prefix = false;                        ///< `delete` deletes all keys with the prefix
  bool is_local = false;                         ///< reads need no leader
  bool with_values = false;
  bool as_json = false;
  bool lists_first = false; ///< `watch` begins with the existing keys
};

/// Returns true if a command uses the HTTP ports of nodes, instead of their admin ports.
[[nodiscard]] inline bool is_key_command(std::string_view name) {
  constexpr std::array<std::string_view, 6> all{"get", "put", "delete", "list", "watch", "queues"};
  return std::ranges::contains(all, name);
}

namespace detail {

/// Refuses the value of an unset variable, where it would act like an omitted argument or like 0.
[[nodiscard]] inline std::string complaint_if_empty(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

/// Adds an option with a decimal number. CLI11 would also take negative and octal numbers.
inline CLI::Option* add_number(CLI::App& command, const char* name,
                               std::optional<std::uint64_t>& to, const char* help) {
  const auto set = [name, &to](const std::string& text) {
    const auto* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, to.emplace());
    if (read.ec != std::errc{} || read.ptr != end)
      throw CLI::ValidationError{name, "must be an unsigned 64-bit integer, but is "
                                           + understudy::web::in_quotes(text)};
  };
  return command.add_option_function<std::string>(name, set, help)->type_name("N");
}

/// `count` receives the number of changes after which `watch` ends.
inline void add_key_commands(CLI::App& app, key_options& o, std::uint32_t& count) {
  auto* get = app.add_subcommand("get", "print the value of a key, byte for byte");
  auto* put = app.add_subcommand("put", "set a key to VALUE, or to the standard input");
  auto* erase = app.add_subcommand("delete", "delete a key, or all keys with a prefix");
  auto* list = app.add_subcommand("list", "print the keys with a prefix, in order");
  auto* watch = app.add_subcommand("watch", "print the changes of keys until Ctrl-C");
  auto* queues = app.add_subcommand("queues", "print the job queues, with their counts");
  for (auto* command : {get, put, erase})
    command->add_option("KEY", o.key, "the key")->required();
  for (auto* command : {list, watch})
    command->add_option("PREFIX", o.key, "the beginning of the keys; default: all keys");
  for (auto* command : {list, watch, queues})
    command->add_flag("--json", o.as_json, "print a JSON object on each line");
  for (auto* command : {get, put, erase, list, watch})
    command->add_flag("--escaped", o.is_escaped, R"(read \xNN in the arguments as a byte)");
  for (auto* command : {get, list, queues})
    command->add_flag("--local", o.is_local, "read the node's own data, even without a leader");
  for (auto* command : {put, erase})
    add_number(*command, "--if-revision", o.if_revision,
               "only if the key has this revision; 0: if it does not exist");
  put->add_option_function<std::string>(
      "VALUE", [&o](const std::string& value) { o.value = value; }, "the value");
  put->add_option_function<double>(
         "--ttl", [&o](double seconds) { o.ttl = seconds; }, "time until the key is deleted")
      ->type_name("SECONDS")
      ->check(complaint_if_empty);
  erase->add_flag("--prefix", o.is_prefix, "delete all keys that begin with KEY")
      ->excludes("--if-revision");
  list->add_flag("--values", o.with_values, "also print the values");
  add_number(*watch, "--from", o.from, "index of the first entry; default: the next entry");
  watch->add_flag("--initial", o.lists_first, "first print a put for each existing key")
      ->excludes("--from");
  watch->add_option("--count", count, "end after this many changes; 0 is no limit")->type_name("N");
}

inline void unescape(std::string& text, std::vector<std::string>& found) {
  if (auto data = unescaped(text))
    text = std::move(*data);
  else
    found.push_back("--escaped: each backslash in " + understudy::web::in_quotes(text)
                    + R"( must begin \xNN)");
}

/// Replaces the escapes in the arguments, and adds a complaint for each invalid argument.
inline void read_key_arguments(std::string_view command, key_options& o,
                               std::vector<std::string>& found) {
  if (o.is_escaped)
    unescape(o.key, found);
  if (o.is_escaped && o.value)
    unescape(*o.value, found);
  // An unset variable in a script must not delete all keys.
  if (o.key.empty() && command != "list" && command != "watch" && command != "queues")
    found.emplace_back("KEY must not be empty");
  if (o.is_prefix && !understudy::detail::is_utf8(o.key))
    found.emplace_back("--prefix needs a KEY in UTF-8");
}

} // namespace detail

} // namespace nodectl
