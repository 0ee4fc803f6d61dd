// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses a file of `--config-file`, because CAF drops a faulty line without an error.
///
/// It takes the syntax of both versions of CAF: `name = a` or `name: "a"`, nested lists and
/// `<URI>`. `#` and `;` begin a comment. `[group]` and `group { }` name groups.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <optional>
#include <vector>

namespace understudy::detail {

struct config_setting {
  std::string key = {}; ///< with its groups, such as `understudy.name`
  std::optional<std::vector<std::string>> values = {}; ///< null: the key has no `=`
  std::string place = {};                              ///< FILE:LINE
  std::string raw = {}; ///< the value in CAF's syntax, without comments
  /// The `values` of a TOML file for an option that takes text, so that `1_0` does not become `10`.
  std::vector<std::string> spellings = {};
  bool operator==(const config_setting&) const = default;
};

class config_parser {
public:
  /// An error begins with FILE:LINE.
  [[nodiscard]] static expected<std::vector<config_setting>> parse(std::string text,
                                                                   std::string path) {
    try {
      return config_parser{std::move(text), std::move(path)}.settings();
    } catch (const failure& why) {
      return std::unexpected{why};
    }
  }

private:
  static constexpr std::string_view no_break_space = "\u00a0"; // in text from web pages
  static constexpr std::size_t depth_max = 32, key_bytes_max = 255;

  config_parser(std::string text, std::string path)
      : text_{std::move(text)}, path_{std::move(path)} {}

  [[nodiscard]] std::string place() const { return formatted("{}:{}", path_, line_); }

  [[noreturn]] void reject(const std::string& why, const std::string& at = {}) const {
    throw failure{errc::invalid_option, (at.empty() ? place() : at) + ": " + why};
  }

  [[noreturn]] void reject_rest() const {
    reject("unexpected text " + in_quotes(left_.substr(0, left_.find('\n')))
           + "; write KEY = VALUE, with quotes around a value that is not a simple word");
  }

  [[nodiscard]] bool next_is(std::string_view characters) const {
    return !left_.empty() && characters.find(left_.front()) != std::string_view::npos;
  }

  bool take(std::string_view characters) {
    if (!next_is(characters))
      return false;
    line_ += left_.front() == '\n' ? 1 : 0;
    left_.remove_prefix(1);
    return true;
  }

  /// Skips space, comments and the characters of `more`. Returns false at the end of the text.
  bool skip(std::string_view more = {}) {
    do {
      const auto blanks = next_is("#;") ? std::min(left_.find('\n'), left_.size())
                          : left_.starts_with(no_break_space) ? no_break_space.size()
                                                              : 0;
      std::fill_n(text_.data() + (text_.size() - left_.size()), blanks, ' ');
    } while (take(" \t") || take(more));
    return !left_.empty();
  }

  [[nodiscard]] std::vector<config_setting> settings() {
    std::vector<config_setting> all, groups(1); // the section, and then the open braces
    while (skip(",\n")) {
      if (groups.size() > 1 && take("}")) {
        groups.pop_back();
      } else if (groups.size() == 1 && take("[")) {
        groups[0].key = skip() ? word("]") + '.' : "";
        if (!skip() || !take("]"))
          reject("the ']' of this section is missing");
      } else {
        const auto name = next_is("{") ? "" : word("={}:");
        config_setting next{groups.back().key + name, {}, place()};
        if (next.key.size() > key_bytes_max || groups.size() > depth_max)
          reject("the key " + in_quotes(next.key) + " is too long, or has too many groups");
        const bool has_value = skip() && take("=:");
        if (skip(has_value ? "" : ",") && take("{")) {
          groups.push_back({next.key + (name.empty() ? "" : "."), {}, next.place});
          continue;
        }
        if (has_value)
          add_values(next);
        if (skip() && !next_is(",\n}"))
          reject_rest();
        all.push_back(std::move(next));
      }
    }
    if (groups.size() > 1)
      reject("the '}' of this group is missing", groups.back().place);
    return all;
  }

  void add_values(config_setting& to) {
    const auto* first = left_.data();
    auto& values = to.values.emplace();
    if (left_.empty() || next_is("\n,}"))
      reject("a value is missing after '='");
    if (take("[")) {
      for (std::size_t depth = 1; depth > 0;)
        if (!skip(depth > 1 ? ",\n=:" : ",\n"))
          reject("the ']' of this list is missing", to.place);
        else if (take(depth > 1 ? "]}" : "]"))
          --depth;
        else if (depth < depth_max && take("[{"))
          ++depth;
        else
          values.push_back(word(depth > 1 ? "[]{}=:" : "[]{}"));
    } else {
      values.push_back(word("]}"));
    }
    to.raw = {first, left_.data()};
  }

  /// Takes a word, which may be in quotes. It ends at space or one of `ends`.
  [[nodiscard]] std::string word(std::string_view ends) {
    const auto is_over = [&] {
      return left_.empty() || next_is(" \t\n,#;") || next_is(ends)
             || left_.starts_with(no_break_space);
    };
    if (is_over())
      reject_rest();
    if (next_is("\"'<")) {
      auto text = quoted(next_is("<") ? '>' : left_.front());
      if (!is_over())
        reject("unexpected text after the quotes of " + in_quotes(text));
      return text;
    }
    std::string text;
    for (; !is_over(); left_.remove_prefix(1))
      text += left_.front();
    // Each of these characters may be part of the value, or a mistake.
    for (const auto* special : {"\"", "'", "\u2018", "\u2019", "\u201c", "\u201d", "\u201e"})
      if (text.find(special) != std::string::npos)
        reject(formatted("{} has the special character {}; write the value between \" and \"",
                         in_quotes(text), in_quotes(special)));
    return text;
  }

  [[nodiscard]] std::string quoted(char end) {
    std::string text;
    for (left_.remove_prefix(1); !take({&end, 1}); left_.remove_prefix(1)) {
      const bool is_escaped = end == '"' && take("\\");
      if (is_escaped && !next_is("\"\\nrt"))
        reject(
            R"(a backslash is only valid before ", \, n, r or t; write the text between ' and ')");
      if (left_.empty() || next_is("\n"))
        reject("the quotes of " + in_quotes(text) + " are not closed");
      text += is_escaped ? "\"\\\n\r\t"[std::string_view{"\"\\nrt"}.find(left_[0])] : left_[0];
    }
    return text;
  }

  std::string text_, path_;
  std::string_view left_ = text_;
  std::size_t line_ = 1;
};

} // namespace understudy::detail
