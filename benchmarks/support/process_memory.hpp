// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the resident memory of a child process.

#include <sys/types.h>

#include <fstream>
#include <stdexcept>
#include <string>

namespace benchmarks {

/// Returns the bytes of a field in the status of a process, or 0 if the process has ended.
[[nodiscard]] inline double status_bytes(pid_t process, const std::string& field) {
  std::ifstream status{"/proc/" + std::to_string(process) + "/status"};
  for (std::string line; std::getline(status, line);)
    if (line.starts_with(field))
      return std::stod(line.substr(field.size())) * 1'024;
  return 0;
}

[[nodiscard]] inline double resident_bytes(pid_t process) {
  return status_bytes(process, "VmRSS:");
}

/// Returns the highest memory since the start of the program, or since `forget_peak`.
[[nodiscard]] inline double peak_bytes(pid_t process) {
  return status_bytes(process, "VmHWM:");
}

inline void forget_peak(pid_t process) {
  const auto path = "/proc/" + std::to_string(process) + "/clear_refs";
  if (!(std::ofstream{path} << '5' << std::flush))
    throw std::runtime_error{"cannot reset the highest memory through " + path};
}

} // namespace benchmarks
