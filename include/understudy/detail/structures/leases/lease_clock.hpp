// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the clock by which a holder counts its lease.

#include <understudy/core/time.hpp>

#include <chrono>
#include <ctime>

namespace understudy::structures::detail {

/// Returns the time on a monotonic clock that includes suspension. The cluster's time continues
/// while this host sleeps, but `steady_clock` does not on Linux. Never compare the two clocks.
[[nodiscard]] inline instant lease_clock_now() {
#ifdef CLOCK_BOOTTIME
  constexpr clockid_t clock = CLOCK_BOOTTIME;
#else
  constexpr clockid_t clock = CLOCK_MONOTONIC; // includes suspension on macOS
#endif
  timespec now{};
  ::clock_gettime(clock, &now);
  return instant{std::chrono::seconds{now.tv_sec} + interval{now.tv_nsec}};
}

} // namespace understudy::structures::detail
