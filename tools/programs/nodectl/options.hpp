// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The command line of nodectl.

#include <understudy/core/setting_table.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/version.hpp>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin_address.hpp"
#include "data_options.hpp"
#include "exit_code.hpp"
#include "key_options.hpp"
#include "standard_streams.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <format>
#include <functional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace nodectl {

struct options {
  std::vector<std::string> addresses = {}; ///< of the nodes' ports that the command uses
  double timeout = 30;
  std::string authority = {}; ///< path of the certificates that are trusted for https
  std::string token_file = {};
  std::string command = {};
  std::vector<understudy::web::name_value> query = {}; ///< the arguments of an admin request
  std::string node = {};                      ///< name or id of the node to ask; may be empty
  std::string file = {};                      ///< of the commands that write or read a backup
  std::vector<std::string> paths = {};        ///< files and directories for `recover` and `rescue`
  std::uint64_t before = 0;                   ///< the first entry that a backup leaves out
  nlohmann::ordered_json settings = {};       ///< the settings to change; null: none
  bool replace = false;                       ///< `backup` may replace its file
  std::string program = {};                   ///< for `restore`; empty: search beside nodectl
  std::vector<std::string> node_options = {}; ///< for `restore`
  double interval = 1;                        ///< seconds between two tables of `top`
  std::uint32_t count = 0;                    ///< ends `top` and `watch`; 0: no limit
  key_options keys = {};
  data_options data = {};
  bool uses_http = false; ///< the command goes to the HTTP ports of the node program

  /// Returns true if the command sends no request.
  [[nodiscard]] bool needs_only_files() const {
    return command == "verify" || command == "restore" || command == "recover"
           || command == "rescue";
  }

  /// Returns the option that has `addresses`.
  [[nodiscard]] std::string address_option() const { return uses_http ? "--http" : "--admin"; }
};

[[nodiscard]] inline std::chrono::milliseconds as_duration(double seconds) {
  return std::chrono::ceil<std::chrono::milliseconds>(std::chrono::duration<double>{seconds});
}

/// Returns the value of an environment variable, or null.
using environment = std::function<const char*(const char*)>;

/// The parsed command line: options to run with, or a text to print before the program ends.
struct command_line {
  nodectl::options options = {};
  bool over = false;
  exit_code status = exit_code::done;
  std::string text = {};
};

namespace detail {

using understudy::web::in_quotes;

inline constexpr double timeout_max = 60; // the maximum that a node accepts

inline constexpr std::string_view footer = R"(
NAME is the name of a member, or its id if several members have the name.
FILE can be - for the standard output of backup, save and rescue, or the standard input of verify.

ENVIRONMENT
  NODECTL_ADMIN, NODECTL_HTTP, NODECTL_TOKEN_FILE and NODECTL_AUTHORITY are the defaults of the
  options with these names.

EXAMPLES
  nodectl --admin 127.0.0.1:9081,127.0.0.1:9082,127.0.0.1:9083 status
  nodectl --admin 127.0.0.1:9081 leave
  nodectl --admin 127.0.0.1:9081,127.0.0.1:9082 plan --dies a --leaves b
  nodectl --admin 127.0.0.1:9081 settings max_voters=7 evict_after_ms=20000
  nodectl --admin 127.0.0.1:9081,127.0.0.1:9082 safe-to-stop a && systemctl stop node@a
  nodectl --admin 127.0.0.1:9081 use-version 2
  nodectl --admin https://a.example:9080 --authority ca.pem --token-file admin.token top
  nodectl --admin 127.0.0.1:9081,127.0.0.1:9082 events --follow
  nodectl --admin 127.0.0.1:9081,127.0.0.1:9082 backup monday.backup
  nodectl --admin 127.0.0.1:9081 history --actor order/acme/
  nodectl --admin 127.0.0.1:9081 backup --before 1742 earlier.backup
  nodectl --admin 127.0.0.1:9081 backup - | gzip > monday.backup.gz
  nodectl verify monday.backup
  nodectl restore monday.backup --name a --data /var/lib/a --listen 127.0.0.1:7001
  nodectl --admin 127.0.0.1:9084 save d.left
  nodectl recover d.left /var/lib/a /var/lib/b
  nodectl rescue --before 1742 rescued.backup /var/lib/a /var/lib/b
  nodectl --admin 127.0.0.1:9081 call mails.count key=mail
  nodectl --admin 127.0.0.1:9081 actor order acme/42
  nodectl --admin 127.0.0.1:9081 --token-file admin.token revive --all
  nodectl --admin 127.0.0.1:9081 --token-file admin.token pause order --prefix acme/
  nodectl --admin 127.0.0.1:9081 actors order --state --json | jq .state
  nodectl --http 127.0.0.1:8081,127.0.0.1:8082 put colors/apple red
  nodectl --http 127.0.0.1:8081 get logo > logo.png
  nodectl --http 127.0.0.1:8081,127.0.0.1:8082 watch --initial colors/

EXIT STATUS
  0   Done. For safe-to-stop: yes.
  1   Rejected, and nothing changed. For safe-to-stop: no. For verify: the file is unusable.
  2   The options are invalid. No request was sent.
  3   No node replied, or the outcome is unknown. Admin requests can be repeated safely,
      except for call and send. For pause, purge and erase-actors: the work is incomplete.
  4   The key, actor, message or pause does not exist, or --if-revision or --if-digest
      does not hold.
  5   For health: the cluster has a leader, but a member is silent or not ready, or
      over 80 % of the sessions are open. For backup: it is saved, but may not restore.
      For compare: the states differ.
  6   For health: the cluster has no leader.
  7   For bootstrap: a cluster exists already, and nothing changed.

docs/README.md is the complete manual.
)";

/// Returns the list for `settings --help`. The node validates changes, because it may be of a newer
/// release with more settings.
[[nodiscard]] inline std::string settings_help() {
  std::string text = "KEYS\n";
  for (const auto& row : understudy::setting_table)
    text += "  " + std::string{row.name} + " (" + range_of(row) + ")\n      "
            + std::string{row.help} + '\n';
  return text;
}

/// Returns the value of a setting as JSON, or null if the text is not a valid value.
[[nodiscard]] inline nlohmann::ordered_json setting_value(const std::string& text) {
  if (text == "true" || text == "false")
    return text == "true";
  std::int64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (text.empty() || read.ec != std::errc{} || read.ptr != end)
    return nullptr;
  return number;
}

/// Adds the setting `KEY=VALUE` to `to`, or a complaint to `found`.
inline void read_setting(const std::string& text, nlohmann::ordered_json& to,
                         std::vector<std::string>& found) {
  const auto at = text.find('=');
  const auto key = text.substr(0, at);
  const auto value = setting_value(at == std::string::npos ? std::string{} : text.substr(at + 1));
  if (key.empty() || at == std::string::npos || value.is_null())
    found.push_back(in_quotes(text)
                    + " must be KEY=VALUE, with a number, true or false as the value");
  else if (to.contains(key))
    found.push_back("the setting " + in_quotes(key) + " is given twice");
  else
    to[key] = value;
}

/// Checks one address. A forgotten `https://` must not skip TLS or expose the token.
inline void check_address(const std::string& text, const options& o,
                          std::vector<std::string>& found) {
  const auto complain = [&](const std::string& why) {
    found.push_back(o.address_option() + ' ' + in_quotes(text) + ": " + why);
  };
  const auto address = parse_admin_address(text);
  if (!address)
    return complain(address.error().detail);
  const bool exposes_token
      = !o.token_file.empty() && !understudy::protocol::is_loopback(address->at.host);
  if (address->scheme.empty() && (exposes_token || !o.authority.empty()))
    complain("begin the address with https://, or with http:// for an unencrypted connection");
}

/// Checks the files of a backup or a recovery.
inline void check_files(const options& o, std::vector<std::string>& found) {
  if ((o.command == "restore" && o.file == standard_stream)
      || std::ranges::contains(o.paths, standard_stream))
    found.push_back(o.command + " cannot read the standard input; write ./- for a file named -");
  for (std::size_t i = 1; i < o.node_options.size(); ++i)
    if (const auto& name = o.node_options[i - 1];
        o.node_options[i].empty()
        && (name == "--data" || name == "--understudy.directory" || name.starts_with("--config")))
      found.push_back(name + " must not be empty, or the restored data would end with the process");
}

/// Refuses `--name=`. CLI11 would set a flag such as `--force`, or take the next word as the value.
inline void check_words(const std::vector<std::string>& words, std::vector<std::string>& found) {
  for (const auto& word : words) {
    if (word == "--")
      return;
    if (word.starts_with("--") && word.find('=') + 1 == word.size())
      found.push_back("the value of " + word + " must not be empty");
  }
}

/// Adds a complaint for each invalid option.
inline void check_options(const options& o, std::vector<std::string>& found) {
  const auto* row = understudy::web::find_admin_request(o.command);
  if (o.addresses.empty() && !o.uses_http && !o.needs_only_files())
    found.emplace_back("--admin is missing; set it to the HOST:PORT of a node's admin API");
  if (o.addresses.empty() && o.uses_http)
    found.emplace_back("--http is missing; set it to the HOST:PORT of a node's HTTP API");
  for (const auto& at : o.addresses)
    check_address(at, o, found);
  understudy::web::check_file("--authority", o.authority, found);
  check_files(o, found);
  if (!(o.interval >= 0.1 && o.interval <= 3'600))
    found.push_back(
        std::format("--interval must be from 0.1 to 3600 seconds, but is {}", o.interval));
  if (!(o.timeout > 0 && o.timeout <= timeout_max))
    found.push_back(
        std::format("--timeout must be above 0 and at most 60 seconds, but is {}", o.timeout));
  if (row && row->command.at_one_node && o.node.empty() && o.addresses.size() > 1)
    found.push_back(o.command + " needs the NAME of a node, because --admin has several addresses");
}

[[nodiscard]] inline std::vector<std::string> commands_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const auto* sub : app.get_subcommands([](const CLI::App*) { return true; }))
    names.push_back(sub->get_name());
  return names;
}

/// Returns the text for a parse error, with the nearest valid name if a name is wrong.
[[nodiscard]] inline std::string explain(const CLI::App& app, const CLI::ParseError& e) {
  const auto taken = app.get_subcommands();
  const auto rest = app.remaining(true);
  for (const auto& extra : rest)
    if (extra.starts_with('-')) {
      std::vector<std::string> known;
      for (const auto* part : {&app, taken.empty() ? &app : taken.front()})
        for (const auto* option : part->get_options())
          for (const auto& one : option->get_lnames())
            known.push_back("--" + one);
      const auto name = extra.substr(0, extra.find('='));
      if (!taken.empty() && taken.front()->get_option_no_throw(name))
        return std::format("{} must follow the command: {} {}", name, taken.front()->get_name(),
                           extra);
      return std::format("unknown option {}{}", in_quotes(name), understudy::hint_at(name, known));
    }
  if (!rest.empty() && taken.empty())
    return std::format("unknown command {}{}", in_quotes(rest.front()),
                       understudy::hint_at(rest.front(), commands_of(app)));
  if (taken.empty() && dynamic_cast<const CLI::RequiredError*>(&e))
    return "a command is missing";
  if (!rest.empty())
    return std::format("{} has the unexpected argument {}", taken.front()->get_name(),
                       in_quotes(rest.front()));
  return e.what();
}

/// Returns why the text is not a positive whole number; empty if it is.
[[nodiscard]] inline std::string complaint_about_number(const std::string& text) {
  const auto number = setting_value(text);
  if (number.is_number() && number > 0)
    return {};
  return "must be a whole number of at least 1, but is " + in_quotes(text);
}

/// Adds the argument for a parameter of an admin request. Its values go to `o.query`.
inline void add_parameter(CLI::App& command, const understudy::web::admin_parameter& p,
                          options& o) {
  using understudy::web::parameter_kind;
  const auto add = [&](const std::string& value) { o.query.emplace_back(p.name, value); };
  const auto add_names = [add](const auto& names) { std::ranges::for_each(names, add); };
  const auto add_number = [add](std::uint32_t number) { add(std::to_string(number)); };
  switch (p.kind) {
  case parameter_kind::member:
  case parameter_kind::successor:
  case parameter_kind::text:
    command.add_option_function<std::string>(p.option, add, p.help)->check(complaint_if_empty);
    break;
  case parameter_kind::members:
    command.add_option_function<std::vector<std::string>>(p.option, add_names, p.help)
        ->type_name("NAME")
        ->check(complaint_if_empty)
        ->allow_extra_args(false);
    break;
  case parameter_kind::number:
    command.add_option_function<std::uint32_t>(p.option, add_number, p.help)
        ->check(complaint_about_number);
    break;
  case parameter_kind::flag:
    command.add_flag_callback(p.option, [add] { add("true"); }, p.help);
    break;
  }
  command.get_option(p.option)->required(p.is_required());
}

inline void add_file(CLI::App& command, const char* help, options& o) {
  command.add_option("FILE", o.file, help)->required()->check(complaint_if_empty);
}

/// Adds a command for each row of the table. A row with settings extends an earlier row's command.
inline void add_admin_requests(CLI::App& app, options& o, std::vector<std::string>& settings) {
  using understudy::web::reply_view;
  for (const auto& row : understudy::web::admin_table()) {
    auto& command = row.takes_settings ? *app.get_subcommand(row.command_name())
                                       : *app.add_subcommand(row.command_name(), row.command.help);
    for (const auto& parameter : row.parameters)
      add_parameter(command, parameter, o);
    if (row.takes_settings)
      command.footer(settings_help())->add_option("CHANGE", settings, "KEY=VALUE");
    if (row.command.view == reply_view::backup) {
      add_file(command, "the new file", o);
      command.add_flag("--replace", o.replace,
                       "replace an existing FILE when the new backup is complete;\n"
                       "a newer backup, or that of another cluster, is renamed");
      command.add_option("--before", o.before, "go back to before this entry of the history")
          ->type_name("ENTRY")
          ->check(complaint_about_number)
          ->excludes("--before-failure");
    }
    if (row.command.view == reply_view::remains)
      add_file(command, "the new file, which must not exist", o);
    if (row.command.at_one_node)
      command.add_option("NAME", o.node, "name or id of the member")->check(complaint_if_empty);
    if (row.command.view == reply_view::members)
      command.add_flag("--json", o.keys.as_json, "print the most current status as a JSON object");
  }
}

inline void add_addresses(CLI::App& app, const char* name, std::vector<std::string>& to,
                          const char* help) {
  app.add_option(name, to, help)->type_name("HOST:PORT")->allow_extra_args(false);
}

/// Splits the values of `--admin` or `--http` at their commas, and keeps the empty parts.
[[nodiscard]] inline std::vector<std::string>
split_addresses(const std::vector<std::string>& lists) {
  std::vector<std::string> all;
  for (const auto& list : lists) {
    all.emplace_back();
    for (const char c : list)
      if (c == ',')
        all.emplace_back();
      else
        all.back() += c;
  }
  return all;
}

/// Chooses the port of the command, and takes the missing options from the environment. Returns the
/// names of the variables that it has used.
[[nodiscard]] inline std::string choose_nodes(const CLI::App& app, const environment& variable,
                                              std::vector<std::string> http_addresses, options& o,
                                              std::vector<std::string>& found) {
  const auto value_of = [&](const char* name) -> std::string {
    const char* value = variable && !o.needs_only_files() ? variable(name) : nullptr;
    return value ? value : "";
  };
  std::string used;
  const auto take = [&](const std::string& option, const char* name, std::string& to) {
    if (app.count(option) > 0 || value_of(name).empty())
      return;
    to = value_of(name);
    used += (used.empty() ? "" : ", ") + std::string{name};
  };
  const bool has_only_http = app.count("--admin") == 0 && value_of("NODECTL_ADMIN").empty()
                             && !value_of("NODECTL_HTTP").empty();
  o.uses_http = is_key_command(o.command)
                && (!is_data_command(o.command) || !http_addresses.empty() || has_only_http);
  auto lists = o.uses_http ? std::move(http_addresses) : o.addresses;
  if (lists.empty())
    take(o.address_option(), o.uses_http ? "NODECTL_HTTP" : "NODECTL_ADMIN", lists.emplace_back());
  const bool is_implied = !used.empty();
  o.addresses = split_addresses(lists);
  // The only address that is left may not be the one that the operator has in mind.
  const bool has_gap = std::erase(o.addresses, "") > 0;
  if (o.command == "leave" && o.node.empty() && o.addresses.size() == 1 && (has_gap || is_implied))
    found.push_back(std::string{"leave needs the NAME of a node, because --admin "}
                    + (has_gap ? "has an empty address" : "is not on the command line"));
  take("--token-file", "NODECTL_TOKEN_FILE", o.token_file);
  take("--authority", "NODECTL_AUTHORITY", o.authority);
  return used;
}

inline void add_connection_options(CLI::App& app, options& o) {
  app.add_option("--authority", o.authority,
                 "PEM certificates of the authorities to trust for https;\n"
                 "default: those of the system")
      ->type_name("FILE");
  app.add_option("--token-file", o.token_file,
                 "file with the token of these APIs on its first line")
      ->type_name("FILE");
  app.add_option("--timeout", o.timeout, "maximum time to wait for a silent node")
      ->type_name("SECONDS")
      ->capture_default_str();
}

inline void add_top(CLI::App& app, options& o) {
  auto* top = app.add_subcommand("top", "show the members and refresh the table until Ctrl-C");
  top->add_option("--interval", o.interval, "time between two tables, from 0.1 to 3600")
      ->type_name("SECONDS")
      ->capture_default_str();
  top->add_option("--count", o.count, "end after this many tables; 0 is no limit")->type_name("N");
}

/// Adds the commands that need only files.
inline void add_file_commands(CLI::App& app, options& o) {
  auto* verify = app.add_subcommand("verify", "check a backup completely and show its contents");
  auto* restore = app.add_subcommand(
      "restore", "verify a backup and run the first node of a new cluster with it");
  for (auto* command : {verify, restore})
    add_file(*command, "a file from backup or save", o);
  restore
      ->add_option("--program", o.program,
                   "your service; default: the node program in nodectl's directory")
      ->type_name("FILE")
      ->check(complaint_if_empty);
  restore->add_option("NODE_OPTION", o.node_options, "options of the program, such as --data DIR");
  restore->positionals_at_end()->footer(
      "Runs the program with --recover FILE and all arguments after FILE, in place of nodectl.\n"
      "Only a --config file may have found, expect and seed. Stop the old cluster first.");
  auto* recover = app.add_subcommand(
      "recover", "find the newest copy of the data and the possible losses, when a\n"
                 "majority of the voters is permanently lost; changes nothing");
  auto* rescue = app.add_subcommand(
      "rescue", "write a backup from the data of nodes whose state machine has stopped");
  rescue->add_option("--before", o.before, "the entry at which the state machine has stopped")
      ->type_name("ENTRY")
      ->check(complaint_about_number)
      ->required();
  add_file(*rescue, "the new file, which must not exist", o);
  for (auto* command : {recover, rescue})
    command->add_option("PATH", o.paths, "files from save, or directories of nodes")
        ->required()
        ->check(complaint_if_empty);
}

} // namespace detail

[[nodiscard]] inline command_line read_command_line(int argc, const char* const* argv,
                                                    const environment& variable = {}) {
  command_line result;
  auto& o = result.options;
  std::vector<std::string> settings;
  std::vector<std::string> http_addresses;
  CLI::App app{"Manages the nodes of a cluster, and reads and writes its data.", "nodectl"};
  app.get_formatter()->column_width(33);
  app.set_help_flag("--help", "print this help");
  app.set_version_flag("--version", understudy::library_version(), "print the version");
  app.fallthrough();
  app.require_subcommand(0, 1); // `explain` reports a missing or misspelt command
  detail::add_addresses(app, "--admin", o.addresses,
                        "admin APIs of one or more nodes, separated by commas;\n"
                        "nodectl skips a node that is silent for a second;\n"
                        "use https://HOST:PORT for a port with TLS");
  detail::add_addresses(app, "--http", http_addresses,
                        "HTTP APIs of nodes, in the form of --admin; for get,\n"
                        "put, delete, list and watch");
  detail::add_connection_options(app, o);
  detail::add_top(app, o);
  app.add_subcommand("health", "report by the exit status whether the cluster is healthy");
  detail::add_admin_requests(app, o, settings);
  detail::add_file_commands(app, o);
  detail::add_key_commands(app, o.keys, o.count);
  detail::add_data_commands(app, o.data, o.keys);
  detail::add_repair_commands(app, o.data, o.keys);
  detail::add_history(app, o.data, o.keys);
  detail::add_topic_commands(app, o.data, o.keys);
  app.footer(std::string{detail::footer});

  const auto end = [&](exit_code status, std::string text) {
    result.over = true;
    result.status = status;
    result.text = std::move(text);
  };
  try {
    app.parse(argc, argv);
    if (app.get_subcommands().empty())
      throw CLI::RequiredError{"a command"};
  } catch (const CLI::CallForHelp&) {
    end(exit_code::done, app.help());
  } catch (const CLI::CallForVersion&) {
    end(exit_code::done, understudy::library_version() + '\n');
  } catch (const CLI::ParseError& e) {
    end(exit_code::bad_options, "nodectl: " + detail::explain(app, e) + "\nnodectl: see --help\n");
  }
  if (result.over)
    return result;
  o.command = app.get_subcommands().front()->get_name();
  std::erase(o.node_options, "--"); // a customary separator, which CLI11 keeps after FILE
  std::vector<std::string> found;
  const auto variables = detail::choose_nodes(app, variable, std::move(http_addresses), o, found);
  if (o.command != "restore") // its program checks the words after FILE
    detail::check_words({argv + 1, argv + argc}, found);
  detail::check_options(o, found);
  detail::read_data_arguments(o.command, o.data, o.keys.is_escaped, found);
  if (o.uses_http)
    detail::read_key_arguments(o.command, o.keys, found);
  for (const auto& one : settings)
    detail::read_setting(one, o.settings, found);
  if (!found.empty() && !variables.empty())
    found.push_back("the environment sets " + variables);
  std::string text;
  for (const auto& complaint : found)
    text += "nodectl: " + complaint + '\n';
  if (!text.empty())
    end(exit_code::bad_options, text + "nodectl: see --help\n");
  return result;
}

} // namespace nodectl
