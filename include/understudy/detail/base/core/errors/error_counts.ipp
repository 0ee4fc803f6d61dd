// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/errors/error_counts.hpp>

#include <algorithm>
#include <cstdint>

namespace understudy {

UNDERSTUDY_SEAM void error_counts::add(errc code, std::uint64_t times) {
  if (const auto found = std::ranges::find(rows_, code, &row::code); found != rows_.end())
    found->count += times;
  else
    rows_.push_back({code, times});
}

UNDERSTUDY_SEAM std::uint64_t error_counts::of(errc code) const {
  const auto found = std::ranges::find(rows_, code, &row::code);
  return found == rows_.end() ? 0 : found->count;
}

} // namespace understudy
