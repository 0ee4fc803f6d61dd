// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/utc_text.hpp>

namespace understudy::detail {

UNDERSTUDY_SEAM std::string as_utc(std::chrono::system_clock::time_point when) {
  return formatted("{:%FT%TZ}", std::chrono::floor<std::chrono::milliseconds>(when));
}

} // namespace understudy::detail
