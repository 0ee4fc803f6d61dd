// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Fills a table of options from the command line, from files and from CAF's configuration.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/command_line/option_group.hpp>
#include <understudy/detail/runtime/command_line/toml_settings.hpp>
#include <understudy/version.hpp>

#include <iostream>
#include <map>
#include <set>

namespace understudy::detail {

class option_reader {
public:
  /// A later source wins.
  enum class source : std::uint8_t { program, file, caf, command_line };

  struct written_option : config_setting {
    source from = {};
  };

  option_table table;
  std::map<const option_row*, written_option> written;
  texts errors;
  texts doubts;   ///< a service starts in spite of them
  texts warnings; ///< every program starts in spite of them
  std::string version = library_version();
  std::string summary, footer; ///< of `--help`

  /// Reads a configuration that CAF has parsed. It reads the file again, because CAF drops lines.
  /// Without `owns_file`, the keys outside the group belong to the application.
  void read(const caf::actor_system_config& config, bool owns_file) {
    add_declared(config, table);
    const auto path
        = caf::get_or(config, "config-file", UNDERSTUDY_CAF_1 ? "" : usual_file_of(config));
    if (std::error_code why; !path.empty() && !std::filesystem::is_other(path, why))
      read_file(path, true, owns_file);
    if (errors.empty())
      read_group(config, {});
  }

  /// Takes the place of CAF's `parse`. Fails with `stopped` if it has printed a text.
  [[nodiscard]] expected<void> read(caf::actor_system_config& config, int argc,
                                    const char* const* argv) {
    using enum option_kind;
    config_ = &config;
    declare_options(table, config);
    for (const auto& one :
         {program_option{"config", {}, "read options from this TOML file", "FILE"},
          {"config-file", {}, "read this file, which has CAF's syntax", "FILE"},
          {"print-option", {}, "print the value given for the named option", "NAME"},
          {"help", {}, "print the help; --long-help adds CAF's options"},
          {"version", {}, "print the version"}})
      table.rows.push_back({one, "The program", "", one.value_name.empty() ? flag : text});
    add_declared(config, table);
    const texts words(argv, argv + argc);
    for (std::size_t at = 1; at < words.size(); ++at)
      if (const auto shown = words[at] == "--" ? "" : read_argument(words, at); !shown.empty()) {
        std::cout << shown << std::flush;
        return fail(errc::stopped, "the program has only printed a text");
      }
    if (const auto usual = usual_file_of(config); files_.empty() && !usual.empty())
      files_.emplace_back(usual, true);
    const auto preset = settings_in(config);
    for (const auto& [path, is_for_caf] : files_)
      read_file(path, is_for_caf, true);
    run_caf(config);
    read_group(config, preset);
    for (const auto& one : for_caf_)
      pass_to_caf(one);
    if (!printed_.empty())
      return print_option();
    if (!caf::get_or(config, "long-help", false) && !caf::get_or(config, "dump-config", false))
      return {};
    if (apply(); !errors.empty())
      return one_failure(errors);
    run_caf(config);
    return fail(errc::stopped, "the program has only printed a text");
  }

  /// Sets the variables. CAF's configuration receives the values too, for the application.
  void apply() {
    for (const auto& [row, given] : written) {
      const auto& values = *given.values;
      const auto form = std::visit([&](auto* to) { return set_variable(to, values); }, row->value);
      if (!form.empty())
        refuse(given, formatted("{} must be {}, but is {}", given.key, form, in_quotes(values[0])));
      else if (config_ && row->is_ours())
        caf::put(config_->content, row->key,
                 row->kind == option_kind::list   ? caf::config_value{values}
                 : row->kind == option_kind::text ? caf::config_value{values[0]}
                                                  : caf_value_of(row->text()));
    }
  }

  /// Returns the source of one of the library's options.
  [[nodiscard]] source source_of(const std::string& name) const {
    const auto found = written.find(table.find(our_prefix + name));
    return found == written.end() ? source::program : found->second.from;
  }

  /// Gives each `--name` a spelling that this program takes, and adds the place of the first name.
  [[nodiscard]] std::string spelled(std::string text) const {
    std::string place;
    for (auto at = text.find("--"); at != text.npos; at = text.find("--", at + 2)) {
      const auto flag = text.substr(at, text.find_first_of(" ,:;)", at) - at);
      const auto* row = table.find(our_prefix + flag.substr(2));
      if (at == 0 && source_of(flag.substr(2)) == source::file)
        place = written.at(row).place + ": ";
      if (row && (!config_ || table.find(row->name) != row))
        text.replace(at, flag.size(), row->key);
    }
    return place + text;
  }

private:
  static constexpr std::size_t file_bytes_max = 1 << 20, errors_max = 20;
  /// Maximum number of undeclared keys for which the reader searches a similar option.
  static constexpr std::size_t hints_max = 1'000;

  void refuse(const config_setting& what, const std::string& why) {
    if (errors.size() < errors_max)
      errors.push_back(what.place.empty() ? why : what.place + ": " + why);
  }

  void refuse_type(const config_setting& what) {
    refuse(what, what.key + " has a value of the wrong type; --long-help shows the type");
  }

  static void note(texts& in, const config_setting& what, const std::string& text) {
    if (in.size() < errors_max)
      in.push_back(what.place + ": " + text);
  }

  /// Prints one line for each value that the command line or a file gives to the option.
  [[nodiscard]] expected<void> print_option() {
    const auto* row = table.find(printed_);
    if (!row)
      refuse({}, formatted("--print-option: unknown option {}{}", in_quotes(printed_),
                           table.hint(printed_)));
    if (!errors.empty())
      return one_failure(errors);
    if (const auto found = written.find(row); found != written.end())
      for (const auto& value : found->second.values.value_or(texts{}))
        std::cout << value << '\n' << std::flush;
    return fail(errc::stopped, "the program has only printed a text");
  }

  /// Tries the syntax of CAF's files, and then that of its command line.
  void pass_to_caf(const config_setting& what) {
    const auto values
        = what.spellings.empty() ? what.values.value_or(texts{"true"}) : what.spellings;
    if (config_ && (what.raw.empty() || !set_in_caf(*config_, what.key, caf_value_of(what.raw)))
        && (values.size() != 1 || !set_in_caf(*config_, what.key, caf::config_value{values[0]})))
      refuse_type(what);
  }

  void record(const option_row& row, config_setting what, source from) {
    const bool is_list = row.kind == option_kind::list;
    if (!what.values && row.kind != option_kind::flag)
      return refuse(what, in_quotes(what.key) + " has no value");
    if ((is_list || row.kind == option_kind::text) && !what.spellings.empty())
      what.values = what.spellings;
    auto values = what.values.value_or(texts{"true"});
    if (!is_list && values.size() != 1)
      return refuse(
          what,
          formatted(
              "{} needs one value, but has {}; put quotes around a value with spaces or commas",
              in_quotes(what.key), values.size()));
    if (is_list && row.is_ours())
      values = split_lists(values);
    else if (is_list && from == source::command_line) // the parser has split a list in a file
      values = split_at_commas(values);
    what.values = values;
    auto& earlier = written[&row];
    const bool is_repeated = earlier.values && earlier.from == from;
    if (is_repeated && is_list && config_)
      earlier.values->insert(earlier.values->end(), values.begin(), values.end());
    else if (is_repeated && from == source::file)
      refuse(what, formatted("{} is already set at {}", in_quotes(what.key), earlier.place));
    else if (row.value_name == "DIR" && earlier.values == texts{""} && from == source::file
             && earlier.from > from && !values[0].empty())
      refuse(what, formatted("{} is set here, but {} is empty", in_quotes(what.key), earlier.key));
    else if (from >= earlier.from && values != earlier.values)
      earlier = {what, from};
    if (is_repeated && from == source::command_line && !is_list && row.kind != option_kind::flag)
      doubts.push_back(what.key + " is set twice");
  }

  /// Returns true if CAF has taken a text of the file for another type, as in `name = 01`.
  [[nodiscard]] bool is_misread(const caf::actor_system_config& config,
                                const option_row& row) const {
    return row.kind == option_kind::text && written.contains(&row)
           && !caf::get_if<std::string>(&config.content, row.key);
  }

  void read_group(const caf::actor_system_config& config,
                  const std::vector<config_setting>& preset) {
    for (const auto& one : settings_in(config))
      if (const auto* row = table.find(one.key); !row)
        refuse(one, formatted("{} is not an option{}", one.key, table.hint(one.key)));
      else if (row->is_ours() && !is_misread(config, *row))
        record(*row, one, std::ranges::count(preset, one) ? source::program : source::caf);
  }

  /// Reads the option at `at`, and moves `at` to its last word. Returns the text that it prints.
  [[nodiscard]] std::string read_argument(const texts& words, std::size_t& at) {
    auto word = words[at];
    if (word.size() > 1 && word[0] == '-')
      if (const auto* option = declared_in(*config_).cli_short_name_lookup(word[1]))
        word = "--" + key_of(*option) + (word.size() > 2 ? '=' + word.substr(2) : "");
    config_setting given{word.substr(0, word.find('='))};
    const auto name = given.key.substr(std::min(word.find_first_not_of('-'), given.key.size()));
    const auto* row = word.starts_with("--") ? table.find(name) : nullptr;
    const auto value_follows
        = [&] { return at + 1 < words.size() && !words[at + 1].starts_with("--"); };
    if (given.key != word)
      given.values = {word.substr(given.key.size() + 1)};
    else if ((!row || row->kind != option_kind::flag) && value_follows())
      given.values = {words[++at]};
    while (row && row->kind == option_kind::list && value_follows()
           && !words[at + 1].starts_with('-'))
      given.values->push_back(words[++at]);
    if (given.raw = given.values ? given.values->front() : "true"; // CAF's spelling allows quotes
        name.starts_with(our_prefix) && given.raw.starts_with('"')
        && given.raw.find('"', 1) + 1 == given.raw.size())
      given.values->front() = given.raw.substr(1, given.raw.size() - 2);

    if (!row)
      refuse({}, word.starts_with('-') ? formatted("unknown option {}{}", in_quotes(given.key),
                                                   table.hint(name, "--"))
                                       : "unexpected argument " + in_quotes(word));
    else if ((!given.values && row->kind != option_kind::flag) // or a script has an unset variable
             || (word == given.key + '='
                 && std::ranges::count(texts{"DIR", "FILE", "PATH"}, row->value_name)))
      refuse({}, in_quotes(given.key) + " has no value");
    else if (const auto* print = std::get_if<std::string (*)()>(&row->value))
      return (*print)();
    else if (row->is_of_caf())
      for_caf_.push_back({row->key, texts{given.raw}});
    else if (row->has_variable())
      record(*row, given, source::command_line);
    else if (name == "print-option")
      printed_ = given.raw;
    else if (name == "version")
      return version + '\n';
    else if (const auto program = words[0].substr(words[0].rfind('/') + 1); name == "help")
      return summary + "\nUsage: " + program + " [OPTIONS]\n" + table.help() + footer;
    else if (!given.raw.empty())
      files_.emplace_back(given.raw, name != "config");
    return {};
  }

  void read_file(const std::string& path, bool is_for_caf, bool owns_file) {
    auto all = read_text_file(path, file_bytes_max).and_then([&](std::string text) {
      return is_for_caf ? config_parser::parse(std::move(text), path) : toml_settings(text, path);
    });
    if (!all)
      return refuse({}, all.error().detail);
    for (auto& one : *all)
      while (one.key.starts_with("global."))
        one.key.erase(0, one.key.find('.') + 1);
    std::erase_if(*all,
                  [&](const auto& one) { return !owns_file && !one.key.starts_with(our_prefix); });
    read_settings(*all, is_for_caf);
  }

  void read_settings(const std::vector<config_setting>& all, bool is_for_caf) {
    std::set<const option_row*> in_our_group;
    for (const auto& one : all)
      if (one.key.starts_with(our_prefix))
        in_our_group.insert(table.find(one.key));
    std::map<const option_row*, std::vector<config_setting>> maps;
    for (const auto& one : all) {
      const auto* row = table.find(one.key);
      if (row && row->is_ours() && is_for_caf && !one.key.starts_with(our_prefix))
        read_ambiguous(*row, one, in_our_group.contains(row));
      else if (row && row->has_variable())
        record(*row, one, source::file);
      else if (row && row->is_of_caf())
        pass_to_caf({row->key, one.values, one.place, one.raw, one.spellings});
      else if (const auto* map = table.find(group_of(one)); map && map->is_of_caf())
        maps[map].push_back(one);
      else
        read_unknown(one, is_for_caf);
    }
    for (const auto& [map, items] : maps)
      pass_map_to_caf(map->key, items);
  }

  [[nodiscard]] static std::string name_of(const config_setting& one) {
    return one.key.substr(one.key.rfind('.') + 1);
  }

  [[nodiscard]] static std::string group_of(const config_setting& one) {
    const auto dot = one.key.rfind('.');
    return one.key.substr(0, dot == std::string::npos ? 0 : dot);
  }

  /// Reads one of our keys outside any group of CAF's file. It may be the application's key too.
  void read_ambiguous(const option_row& row, const config_setting& one, bool is_in_our_group) {
    pass_to_caf(one);
    if (is_in_our_group && (row.kind != option_kind::list || !config_))
      return note(doubts, one,
                  formatted("{} has no effect on the node, because the file also sets {}",
                            in_quotes(one.key), row.key));
    note(warnings, one,
         formatted("{} sets the node's option {}; move it into the group 'understudy', or declare "
                   "it as the application's option",
                   in_quotes(one.key), row.key));
    record(row, one, source::file);
  }

  /// Sets an option whose value is a group.
  void pass_map_to_caf(const std::string& key, const std::vector<config_setting>& items) {
    if (!config_)
      return;
    for (const auto& one : items)
      value_at(config_->content, key + '.' + name_of(one)) = caf_value_of(one.raw);
    if (set_in_caf(*config_, key, value_at(config_->content, key)))
      return;
    const auto wrong = std::ranges::find_if(items, [&](const config_setting& one) {
      caf::config_value alone;
      value_at(alone.as_dictionary(), name_of(one)) = caf_value_of(one.raw);
      return !set_in_caf(*config_, key, std::move(alone));
    });
    refuse_type(wrong == items.end() ? items.front() : *wrong);
  }

  /// An application can read keys from CAF's file without declaring them.
  void read_unknown(const config_setting& one, bool is_for_caf) {
    const auto name = name_of(one), group = group_of(one);
    const auto hint = table.find(one.key) || ++hints_ > hints_max ? "" : table.hint(one.key);
    const bool is_ours = !group.empty() && table.find(our_prefix + name);
    const auto complaint
        = is_ours
              ? formatted("{} has no effect in the group {}{}", in_quotes(name), in_quotes(group),
                          is_for_caf
                              ? "; if it is for the node, move it into the group 'understudy'"
                              : "; move it to the top of the file")
              : formatted("unknown key {}{}", in_quotes(one.key), hint);
    if (!is_for_caf || !one.values || one.key.starts_with(our_prefix) || one.key == "global"
        || (is_ours && edit_distance(group, "understudy") < 4))
      return refuse(one, complaint);
    if (group.empty() || !hint.empty() || is_ours)
      note(doubts, one, complaint);
    pass_to_caf(one);
  }

  caf::actor_system_config* config_ = nullptr;      ///< null: CAF has parsed the command line
  std::vector<std::pair<std::string, bool>> files_; ///< each with true if it has CAF's syntax
  std::vector<config_setting> for_caf_;
  std::string printed_; ///< the value of `--print-option`
  std::size_t hints_ = 0;
};

} // namespace understudy::detail
