// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An option of the command line and of the configuration file.

#include <chrono>
#include <string>
#include <variant>
#include <vector>

namespace understudy {

/// `{"greeting", &text, "first line for guests"}` adds `--greeting TEXT` and the key `greeting`.
struct program_option {
  std::string name = {};
  /// The variable, which holds the default. A function makes a flag that only prints its result.
  std::variant<bool*, std::string*, std::vector<std::string>*, int*, long*, long long*,
               unsigned short*, unsigned*, unsigned long*, unsigned long long*, double*,
               std::chrono::nanoseconds*, std::chrono::milliseconds*, std::chrono::seconds*,
               std::string (*)()>
      value = {};
  std::string help = {};
  std::string value_name = {}; ///< in `--help`, such as `FILE`; empty: derived from the type
};

} // namespace understudy
