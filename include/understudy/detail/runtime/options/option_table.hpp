// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options of a program with their two spellings, and their text for `--help`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/runtime/options/option_values.hpp>

#include <sstream>

namespace understudy::detail {

/// Begins the keys of the library's options in CAF's configuration.
inline constexpr char our_prefix[] = "understudy.";

struct option_row : program_option {
  std::string group = {}; ///< the heading in `--help`; empty: not shown
  std::string key = {};   ///< in CAF's configuration; empty: none
  option_kind kind = std::visit([]<class T>(T*) { return kind_of_type<T>; }, value);

  [[nodiscard]] bool has_variable() const {
    return value != decltype(value){} && !std::holds_alternative<std::string (*)()>(value);
  }
  [[nodiscard]] bool is_ours() const { return !key.empty() && has_variable(); }
  [[nodiscard]] bool is_of_caf() const { return !key.empty() && !has_variable(); }
  [[nodiscard]] std::string text() const {
    return std::visit([](auto* of) { return of ? variable_as_text(of) : ""; }, value);
  }
};

/// A row hides later rows with its name.
struct option_table {
  std::vector<option_row> rows;

  /// Adds options of the library.
  void add(const std::string& group, const std::vector<program_option>& options) {
    for (const auto& one : options) {
      const auto key = one.name == "data"             ? "directory"
                       : one.name == "seed"           ? "seeds"
                       : one.name.starts_with("http") ? "probes" + one.name.substr(4)
                                                      : one.name;
      rows.push_back({one, group, our_prefix + key});
    }
  }

  [[nodiscard]] const option_row* find(const std::string& name) const {
    for (const auto& row : rows)
      if (name == row.name || (name == row.key && !name.empty())
          || (row.is_ours() && (name == our_prefix + row.name || our_prefix + name == row.key)))
        return &row;
    return nullptr;
  }

  /// Returns `; did you mean NAME?` with `lead` before the name, or an empty text.
  [[nodiscard]] std::string hint(const std::string& wrong, const std::string& lead = {}) const {
    const std::string prefix = wrong.starts_with(our_prefix) ? our_prefix : "";
    texts names;
    for (const auto& row : rows)
      if (row.key.starts_with(prefix))
        names.push_back(prefix.empty() ? row.name : row.key.substr(prefix.size()));
    const auto name = nearest_name(wrong.substr(prefix.size()), names);
    return name.empty() ? name : formatted("; did you mean {}{}{}?", lead, prefix, name);
  }

  [[nodiscard]] std::string help() const {
    constexpr std::size_t indent = 33, width = 100;
    constexpr const char* value_names[]{"", "TEXT", "TEXT", "TIME", "N"};
    std::string all, group;
    for (const auto& row : rows) {
      if (row.group.empty() || find(row.name) != &row)
        continue;
      if (std::exchange(group, row.group) != row.group)
        all += '\n' + group + ":\n";
      auto line
          = "  --" + row.name + ' '
            + (row.value_name.empty() ? value_names[static_cast<int>(row.kind)] : row.value_name);
      if (const auto usual = row.text(); // the default name depends on the host
          row.kind != option_kind::flag && !usual.empty() && usual != "0" && row.name != "name")
        line += '=' + usual;
      line.resize(std::max(indent, line.size() + 1), ' ');
      std::istringstream words{row.help
                               + (row.kind == option_kind::list ? "; can be repeated" : "")};
      for (std::string word; words >> word; line += ' ' + word)
        if (line.size() + word.size() >= width)
          all += std::exchange(line, std::string(indent, ' ')) + '\n';
      all += line + '\n';
    }
    return all;
  }
};

} // namespace understudy::detail
