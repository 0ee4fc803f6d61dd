// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/testing/simulator/run_failed.hpp>

#include "drivers/play.hpp"
#include "drivers/scripts/script.hpp"
#include "drivers/scripts/script_commands.hpp"
#include "drivers/scripts/script_shows.hpp"
#include "drivers/scripts/script_state.hpp"
#include "drivers/scripts/script_words.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <ostream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

namespace detail {

/// Returns a diff of the recorded and the actual lines: `-` is missing, `+` is unexpected.
[[nodiscard]] inline std::string difference(const std::vector<std::string>& recorded,
                                            const std::vector<std::string>& came) {
  std::string text = "the result differs from the recorded one";
  for (std::size_t i = 0; i < std::max(recorded.size(), came.size()); ++i) {
    const auto* old = i < recorded.size() ? &recorded[i] : nullptr;
    const auto* now = i < came.size() ? &came[i] : nullptr;
    if (old && now && *old == *now)
      text += "\n    " + *old;
    else {
      text += old ? "\n  - " + *old : "";
      text += now ? "\n  + " + *now : "";
    }
  }
  return text;
}

/// Rejects unknown commands before the first command is executed.
inline void check_commands(const script& what) {
  for (const auto& line : what.lines())
    if (!line.words.empty() && line.words.front() != "show" && !is_command(line.words.front()))
      throw bad_script{"unknown command " + line.words.front()
                           + hint_at(line.words.front(), names_in(command_rows)),
                       line.number};
}

/// Plays one line. If a `show` differs, the play continues and `result` keeps the first difference.
inline void play_line(script& what, std::size_t at, script_state& on, played& result) {
  const auto& line = what.lines()[at];
  if (line.words.empty())
    return;
  script_words words{line.words};
  const auto name = words.take("a command");
  if (name != "show")
    return carry_out(name, words, on);
  auto came = show(words, on);
  if (came == line.outcome)
    return;
  if (result.verdict == play_verdict::ok)
    result = {play_verdict::differs, line.number, difference(line.outcome, came), {}};
  what.record(at, std::move(came));
}

/// Plays all lines and keeps the current line number in `line`. Throws if the play ends early.
inline void play_lines(script& what, script_state& on, std::size_t& line, played& result) {
  check_commands(what);
  for (std::size_t at = 0; at < what.lines().size(); ++at) {
    line = what.lines()[at].number;
    play_line(what, at, on, result);
  }
  result.text = what.text();
}

/// Returns the result of a play that ended at `line`. An earlier difference is reported first.
[[nodiscard]] inline played ended_at(std::size_t line, const std::string& report,
                                     const played& before) {
  if (before.verdict == play_verdict::ok)
    return {play_verdict::differs, line, report, {}};
  return {before.verdict,
          before.line,
          before.report + "\nand in line " + std::to_string(line) + " " + report,
          {}};
}

} // namespace detail

UNDERSTUDY_SEAM played play(std::string_view text, std::uint64_t segment_bytes) {
  played result;
  std::size_t line = 0;
  script_state on;
  on.setup().options.segment_bytes = segment_bytes;
  try {
    auto what = script::parse(text);
    detail::play_lines(what, on, line, result);
    return result;
  } catch (const bad_script& wrong) {
    return {play_verdict::bad, wrong.line() != 0 ? wrong.line() : line, wrong.what(), {}};
  } catch (const expectation_failed& wrong) {
    return detail::ended_at(line, wrong.what() + on.standing_of_all(), result);
  } catch (const run_failed& broken) {
    return detail::ended_at(line, "rule " + broken.rule() + " is broken\n" + broken.what(), result);
  }
}

UNDERSTUDY_SEAM int play_file(const std::string& path, bool rewrite, std::ostream& out,
                              std::uint64_t segment_bytes) {
  const auto text = read_text_file(path);
  if (!text) {
    out << text.error().detail << "\n";
    return static_cast<int>(play_verdict::bad);
  }
  const auto result = play(*text, segment_bytes);
  if (result.verdict == play_verdict::ok) {
    out << path << ": ok\n";
    return 0;
  }
  if (rewrite && !result.text.empty()) {
    std::ofstream rewritten{path};
    rewritten << result.text << std::flush;
    out << path << (rewritten ? ": rewritten\n" : ": cannot write the file\n");
    return rewritten ? 0 : static_cast<int>(play_verdict::bad);
  }
  out << path << ":" << result.line << ": " << result.report << "\n";
  return static_cast<int>(result.verdict);
}

} // namespace understudy::testing
