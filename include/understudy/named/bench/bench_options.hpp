// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Selects the failures that an `actor_bench` adds.

#include <understudy/core/time.hpp>

#include <chrono>
#include <cstdint>

namespace understudy::testing {

struct bench_options {
  /// Kills an actor after each message, so its next message finds only the stored state.
  bool restarts = true;
  /// Discards the first result of each handler, as a failover does. A new actor then gets the same
  /// message, with the same `message_id` and a higher `token`.
  bool runs_twice = false;
  /// Virtual time after which a request fails with `outcome_unknown`.
  interval timeout = std::chrono::minutes{2};
  /// Maximum number of steps while time stands still, which ends an endless exchange of messages.
  /// A message takes about 15 steps.
  std::uint64_t steps_max = 1'000'000;
  /// The calendar time at which the bench begins.
  calendar_time date = std::chrono::sys_days{std::chrono::year{2030} / 1 / 1};
};

} // namespace understudy::testing
