// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the time and the random numbers for an actor that holds leases.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/coordination/lease_clock.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <random>

namespace understudy::structures::detail {

/// Wakes an actor by the lease clock. The actor must own the timer, and run each `actor_task`.
class lease_timer {
public:
  /// Calls `target.on_time` in `self` at `wake`, or earlier. `self` must own `target`.
  template <class Self, class Target> void set(Self& self, Target& target, instant wake) {
    const auto now = lease_clock_now();
    const auto at = std::clamp(wake, now, now + sleep_max);
    if (earliest_ && *earliest_ <= at)
      return;
    earliest_ = at;
    post_to_self_at(self, self.clock().now() + (at - now), actor_task{[this, &target, at] {
                      if (earliest_ == at)
                        earliest_.reset();
                      target.on_time(lease_clock_now());
                    }});
  }

private:
  /// CAF's clock pauses while the host sleeps. So this is the longest delay after it has resumed.
  static constexpr interval sleep_max = std::chrono::seconds{1};

  std::optional<instant> earliest_;
};

/// Returns a seed for the ids of holders, which must differ between all processes.
[[nodiscard]] inline std::uint64_t draw_holder_seed() {
  std::random_device source;
  return std::uint64_t{source()} << 32 | source();
}

} // namespace understudy::structures::detail
