// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes the commands of a script in order, and compares their results with the recorded ones.
/// The simulator checks all its rules after every event.

#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <string>
#include <string_view>

namespace understudy::testing {

/// The verdict on a played script. The numbers are exit codes.
enum class play_verdict : std::uint8_t {
  ok = 0,
  differs = 1, ///< a result differs from the script, or a rule was broken
  bad = 2,     ///< the script is invalid
};

/// The result of playing a script.
struct played {
  play_verdict verdict = play_verdict::ok;
  std::size_t line = 0;    ///< line of the first error
  std::string report = {}; ///< description of the first error
  std::string text = {};   ///< the updated script, if it was played to its end
};

/// Plays a script to its end, or to the first invalid line, failed check or broken rule. With
/// `segment_bytes`, durable nodes use the durable store: see `simulation_options`.
[[nodiscard]] UNDERSTUDY_SEAM played play(std::string_view text, std::uint64_t segment_bytes = 0);

/// Plays the script in a file, reports on `out`, and returns an exit code. `rewrite` replaces the
/// recorded results in the file with the actual results. For `segment_bytes` see
/// `simulation_options`.
[[nodiscard]] UNDERSTUDY_SEAM int play_file(const std::string& path, bool rewrite,
                                            std::ostream& out, std::uint64_t segment_bytes = 0);

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include "drivers/scripts/play.ipp"
#endif
