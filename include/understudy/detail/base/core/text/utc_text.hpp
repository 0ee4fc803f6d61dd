// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints a time. Only the engine compiles chrono's formats.

#include <understudy/detail/base/core/tools/seam.hpp>

#include <chrono>
#include <string>

namespace understudy::detail {

/// Returns a time such as `2025-01-31T12:00:00.123Z`.
[[nodiscard]] UNDERSTUDY_SEAM std::string as_utc(std::chrono::system_clock::time_point when);

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/text/utc_text.ipp>
#endif
