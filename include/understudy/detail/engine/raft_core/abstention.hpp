// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// With read leases, a voter withholds its vote until the leader's lease has expired.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/options/core_options.hpp>

#include <algorithm>
#include <chrono>

namespace understudy {

/// Returns the time for which a leader may serve reads after a round that a quorum has echoed.
/// Zero, the default, turns leases off.
[[nodiscard]] inline interval lease_of(const placed_configuration& in) {
  return in.content ? std::chrono::milliseconds{in.content->rules.lease_ms} : interval{0};
}

/// Returns the time for which a node withholds its vote after the last message of a leader. Without
/// a lease it is zero: the node may vote as soon as it has lost the leader.
///
/// The time is twice the lease, so one clock may run twice as fast as another. The slowest leader
/// still stops reading before the fastest voter votes. Two more heartbeats allow for one jump of
/// the voter's clock, of any length (see `abstention`). The minimum is `election_timeout_min`.
[[nodiscard]] inline interval abstention_for(interval lease, const core_options& options) {
  if (lease <= interval{0})
    return interval{0};
  return std::max(options.election_timeout_min, 2 * (lease + options.heartbeat));
}

/// Measures the time since the last contact with any leader. Changes of role or term do not reset
/// it, because they do not end that leader's lease. The node's start counts as contact, because the
/// contacts of a previous incarnation are unknown.
///
/// Each step of this clock counts as at most two heartbeats. The core wakes at each heartbeat, so a
/// longer step means that the process was paused or the clock jumped.
class abstention {
public:
  explicit abstention(interval heartbeat) : step_max_{2 * heartbeat} {}

  /// Records a message from a leader.
  void heard(instant now) {
    begun_ = true;
    passed_ = interval{0};
    last_ = now;
  }

  /// Advances the clock, and must be called often. The first call marks the start of the process.
  void pass(instant now) {
    if (!begun_)
      return heard(now);
    passed_ = passed(now);
    last_ = now;
  }

  /// Returns a lower bound of the time since the last contact.
  [[nodiscard]] interval passed(instant now) const {
    return begun_ ? passed_ + std::min<interval>(now - last_, step_max_) : interval{0};
  }

private:
  interval step_max_;
  interval passed_{0};
  instant last_ = {};
  bool begun_ = false;
};

} // namespace understudy
