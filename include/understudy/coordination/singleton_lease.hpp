// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a singleton actor guard its commands and its outside effects.

#include <understudy/core/time.hpp>
#include <understudy/detail/structures/leases/lease_clock.hpp>
#include <understudy/structures/lease.hpp>

#include <atomic>
#include <memory>
#include <utility>

namespace understudy::structures {

/// The lease of one run of a singleton actor. Thread-safe. It is not a handle of the node.
class singleton_lease {
public:
  /// Made by `spawn_singleton`. `held_until` is on the clock of `detail::lease_clock_now`.
  singleton_lease(fencing_token token, std::shared_ptr<const std::atomic<instant>> held_until)
      : token_{token}, held_until_{std::move(held_until)} {}

  /// Returns the token for `locks::holds`, and for outside resources that refuse a lower token than
  /// they have seen. It is higher in each run, and needs no clock.
  [[nodiscard]] fencing_token token() const { return token_; }

  /// Returns the time in which no other run can begin, while no clock is more than 5 % fast or
  /// slow. It reads the clock, so it is also correct after a pause of this process.
  [[nodiscard]] interval time_left() const {
    const instant until = *held_until_;
    const auto now = detail::lease_clock_now();
    return until <= now ? interval{0} : until - now;
  }

  /// Returns false if another run may have begun. Call it before each effect that no token guards.
  [[nodiscard]] bool is_held() const { return time_left() > interval{0}; }

private:
  fencing_token token_;
  std::shared_ptr<const std::atomic<instant>> held_until_;
};

} // namespace understudy::structures
