// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The metrics that each service adds to those of its node.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/runtime/observe/stderr_lines.hpp>
#include <understudy/status/metric.hpp>

#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <locale>
#include <sstream>
#include <vector>

namespace understudy::web {

struct process_measures {
  double uptime_seconds = 0;
  double resident_bytes = 0;
  std::uint64_t log_lines_dropped = 0;
};

[[nodiscard]] inline double resident_bytes() {
  std::istringstream pages{read_text_file("/proc/self/statm").value_or("")};
  pages.imbue(std::locale::classic());
  double size = 0;
  double resident = 0;
  return pages >> size >> resident ? resident * static_cast<double>(::sysconf(_SC_PAGESIZE)) : 0;
}

[[nodiscard]] inline process_measures measure_process(std::chrono::steady_clock::time_point begun) {
  const std::chrono::duration<double> uptime = std::chrono::steady_clock::now() - begun;
  return {uptime.count(), resident_bytes(), stderr_lines().dropped()};
}

[[nodiscard]] inline std::vector<metric> process_metrics(const process_measures& v) {
  using enum metric_kind;
  return {
      {"understudy_uptime_seconds", gauge, "seconds", "time since the process started to serve",
       v.uptime_seconds},
      {"process_resident_memory_bytes", gauge, "bytes", "resident memory of the process",
       v.resident_bytes},
      {"understudy_log_lines_dropped_total", counter, "lines",
       "log lines dropped because standard error was not being read", v.log_lines_dropped},
  };
}

} // namespace understudy::web
