// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/observe/stderr_lines.hpp>
#include <understudy/status/events.hpp>

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

namespace understudy {

UNDERSTUDY_SEAM std::ostream& operator<<(std::ostream& out, const node_event& e) {
  out << e.what;
  if (e.who)
    out << ' ' << display_name(e.who, e.who_name);
  if (e.index != log_index{})
    out << " at " << e.index;
  if (e.code != errc::none)
    out << ' ' << e.code;
  return e.detail.empty() ? out : out << ": " << e.detail;
}

UNDERSTUDY_SEAM void log_to_stderr(std::string_view line) {
  stderr_lines().write(std::string{line} += '\n', [](std::uint64_t count) {
    return formatted(
        "understudy: dropped {} log lines, because standard error was not being read\n", count);
  });
}

} // namespace understudy
