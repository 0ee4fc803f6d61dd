// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses scenario scripts, which contain commands for a simulated cluster and expected results.
///
/// \code
/// # E6: a voter that was removed while it was cut off does not disrupt the cluster.
/// options max_voters=3
/// nodes 4
/// partition c | a b d
/// evict c at a
/// wait voters a b d
/// heal
/// run 5s while a leads
/// show voters
///   a
///   a>a,b,c
///   a,b,c
///   a,b,c>a,b,d
///   a,b,d
/// \endcode
///
/// Each line has one command, and `#` begins a comment. The indented lines below a `show` are its
/// recorded result. script_commands.hpp lists the commands, and play.hpp plays scripts.

#include <algorithm>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Thrown for an invalid script, with the reason. A caller that knows the line number adds it.
class bad_script : public std::runtime_error {
public:
  explicit bad_script(const std::string& what, std::size_t line = 0)
      : std::runtime_error{what}, line_{line} {}

  /// Returns the line number, counted from 1, or 0 if it is unknown.
  [[nodiscard]] std::size_t line() const { return line_; }

private:
  std::size_t line_;
};

/// One line of a script.
struct script_line {
  std::size_t number = 0;                ///< counted from 1
  std::string text = {};                 ///< as written
  std::vector<std::string> words = {};   ///< empty for a comment or a blank line
  std::vector<std::string> outcome = {}; ///< the recorded lines below it, without their indent
};

namespace detail {

/// Splits a line into words. Quoted text is one word.
[[nodiscard]] inline std::vector<std::string> words_of(std::string_view text) {
  constexpr std::string_view blank = " \t\r";
  std::vector<std::string> words;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(blank), text.size()));
    if (text.empty() || text.front() == '#')
      return words;
    const bool quoted = text.front() == '"';
    if (quoted)
      text.remove_prefix(1);
    const auto end = quoted ? text.find('"') : std::min(text.find_first_of(blank), text.size());
    if (end == std::string_view::npos)
      throw bad_script{"a quote is not closed"};
    words.emplace_back(text.substr(0, end));
    text.remove_prefix(end + (quoted ? 1 : 0));
  }
}

} // namespace detail

/// The lines of a script, each command with its outcome.
class script {
public:
  /// The indentation of an outcome's lines.
  static constexpr std::string_view indent = "  ";

  /// Throws `bad_script` if the text is not a valid script.
  [[nodiscard]] static script parse(std::string_view text) {
    script result;
    bool expects = false;
    for (std::size_t number = 1; !text.empty(); ++number) {
      const auto end = std::min(text.find('\n'), text.size());
      result.add(number, std::string{text.substr(0, end)});
      text.remove_prefix(std::min(end + 1, text.size()));
      const auto& words = result.lines_.back().words;
      expects = expects
                || (!words.empty()
                    && (words.front() == "expect" || words.front() == "show"
                        || std::ranges::find(words, "while") != words.end()));
    }
    if (!expects)
      throw bad_script{"the script checks nothing; add a line with expect, show or while",
                       result.lines_.empty() ? 1 : result.lines_.back().number};
    return result;
  }

  [[nodiscard]] const std::vector<script_line>& lines() const { return lines_; }

  /// Records the result of the command in `lines()[at]`.
  void record(std::size_t at, std::vector<std::string> outcome) {
    lines_.at(at).outcome = std::move(outcome);
  }

  /// Returns the script as text.
  [[nodiscard]] std::string text() const {
    std::string all;
    for (const auto& line : lines_) {
      all += line.text + "\n";
      for (const auto& row : line.outcome)
        all += std::string{indent} + row + "\n";
    }
    return all;
  }

private:
  void add(std::size_t number, std::string text) {
    text.erase(text.find_last_not_of(" \t\r") + 1);
    if (!text.starts_with(' ') && !text.starts_with('\t')) {
      try {
        lines_.push_back({.number = number, .text = text, .words = detail::words_of(text)});
      } catch (const bad_script& bad) {
        throw bad_script{bad.what(), number};
      }
      return;
    }
    if (!text.starts_with(indent))
      throw bad_script{"a recorded result must be indented by two spaces", number};
    if (lines_.empty() || lines_.back().words.empty() || lines_.back().words.front() != "show")
      throw bad_script{"a recorded result must follow a show", number};
    lines_.back().outcome.push_back(text.substr(indent.size()));
  }

  std::vector<script_line> lines_;
};

} // namespace understudy::testing
