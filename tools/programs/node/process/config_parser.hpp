// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses the text of a configuration file.
///
/// Each line sets an option, such as `name = "a"` in TOML or `name = a` in INI. A list may have
/// brackets and several lines. `#` and `;` begin a comment. There are no sections.

#include "program_options.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// A key of a configuration file with its values.
struct config_setting {
  std::string key = {};
  std::optional<std::vector<std::string>> values = {}; ///< null: the key has no `=`
  std::size_t line = 0;                                ///< counted from 1
};

/// The text of a configuration file is invalid. The error text begins with the line.
class bad_config : public std::runtime_error {
public:
  bad_config(std::size_t line, const std::string& why)
      : std::runtime_error{std::to_string(line) + ": " + why} {}
};

/// Splits the text of a configuration file into settings. The text must outlive the parser.
class config_parser {
public:
  explicit config_parser(std::string_view text) : left_{text} {}

  /// Returns the next setting, or nothing at the end. Throws `bad_config`.
  [[nodiscard]] std::optional<config_setting> next() {
    skip_space(true);
    if (left_.empty())
      return std::nullopt;
    if (left_.front() == '[')
      reject("unknown section " + shown(left_.substr(1, left_.find_first_of("]\n") - 1))
             + "; remove the section header");
    config_setting found{{}, {}, line_};
    found.key = word("=");
    skip_space(false);
    if (left_.starts_with('=')) {
      left_.remove_prefix(1);
      found.values = values();
    }
    if (!left_.empty() && left_.front() != '\n')
      reject("unexpected text " + shown(left_.substr(0, left_.find('\n')))
             + "; write KEY = VALUE, with quotes around a value that is not a simple word");
    return found;
  }

private:
  static constexpr std::string_view no_break_space = "\u00a0"; // in text from web pages

  [[noreturn]] void reject(const std::string& why) const { throw bad_config{line_, why}; }

  static std::string shown(std::string_view text) { return in_quotes(text); }

  [[nodiscard]] bool next_is_one_of(std::string_view characters) const {
    return !left_.empty() && characters.find(left_.front()) != std::string_view::npos;
  }

  /// Skips space, commas and comments, and with `over_lines` also the ends of lines.
  void skip_space(bool over_lines) {
    while (true) {
      if (next_is_one_of("#;"))
        left_.remove_prefix(std::min(left_.find('\n'), left_.size()));
      else if (left_.starts_with(no_break_space))
        left_.remove_prefix(no_break_space.size());
      else if (next_is_one_of(over_lines ? " \t,\n" : " \t,")) {
        line_ += left_.front() == '\n' ? 1 : 0;
        left_.remove_prefix(1);
      } else
        return;
    }
  }

  [[nodiscard]] std::vector<std::string> values() {
    std::vector<std::string> all;
    skip_space(false);
    const auto first_line = line_;
    const bool has_brackets = left_.starts_with('[');
    if (has_brackets)
      left_.remove_prefix(1);
    for (skip_space(has_brackets); !left_.empty() && !next_is_one_of("\n]");
         skip_space(has_brackets))
      all.push_back(word("]"));
    if (has_brackets && left_.empty())
      throw bad_config{first_line, "the ']' of this list is missing"};
    if (has_brackets)
      left_.remove_prefix(1);
    else if (all.empty())
      reject("a value is missing after '='");
    skip_space(false);
    return all;
  }

  /// Takes a word, which may be in quotes. It ends at space or one of `ends`.
  [[nodiscard]] std::string word(std::string_view ends) {
    const auto is_over = [&] {
      return left_.empty() || next_is_one_of(" \t\n,") || next_is_one_of(ends)
             || left_.starts_with(no_break_space);
    };
    if (next_is_one_of("\"'")) {
      auto text = quoted();
      if (!is_over() && !next_is_one_of("#;"))
        reject("unexpected text after the quotes of " + shown(text));
      return text;
    }
    std::string text;
    for (; !is_over(); left_.remove_prefix(1))
      text += left_.front();
    // Each of these characters may be part of the value, or a mistake.
    for (const std::string_view special :
         {"#", ";", "\"", "'", "\u2018", "\u2019", "\u201c", "\u201d", "\u201e"})
      if (text.find(special) != std::string::npos)
        reject(shown(text) + " has the special character " + shown(special)
               + "; write the value between \" and \"");
    return text;
  }

  [[nodiscard]] std::string quoted() {
    const char quote = left_.front();
    std::string text;
    for (left_.remove_prefix(1); !left_.starts_with(quote); left_.remove_prefix(1)) {
      if (quote == '"' && left_.starts_with('\\')) {
        left_.remove_prefix(1);
        if (!next_is_one_of("\"\\"))
          reject("a backslash is only valid before \" or \\; write a text with backslashes "
                 "between ' and '");
      }
      if (left_.empty() || left_.front() == '\n')
        reject("the quotes of " + shown(text) + " are not closed");
      text += left_.front();
    }
    left_.remove_prefix(1);
    return text;
  }

  std::string_view left_;
  std::size_t line_ = 1;
};

} // namespace node_program
