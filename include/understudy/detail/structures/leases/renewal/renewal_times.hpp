// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses when a holder renews its lease, and how long it waits for the reply. The `contender` of
/// structures/contender.hpp follows these times, even while it waits in line.

#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>

namespace understudy::structures::detail {

/// Returns the time from one call to the next. It leaves time to repeat a failed renewal.
[[nodiscard]] constexpr interval renewal_period(interval lease) {
  return lease / 3;
}

/// Returns the deadline of a call. A later reply would be too old to count.
[[nodiscard]] constexpr interval renewal_deadline(interval lease) {
  return std::min<interval>(lease / 2, std::chrono::seconds{30});
}

/// Returns the maximum time between a failed call and the next one.
[[nodiscard]] constexpr interval renewal_pause_max(interval lease) {
  return lease / 10;
}

} // namespace understudy::structures::detail
