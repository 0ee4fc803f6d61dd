// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/formatted.hpp>

namespace understudy::detail {

UNDERSTUDY_SEAM std::string format_values(std::string_view pattern, std::format_args values) {
  return std::vformat(pattern, values);
}

} // namespace understudy::detail
