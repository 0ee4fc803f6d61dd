// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::testing {

/// Counts the interventions for nodes that could not recover after all faults ended, by cause.
struct intervention_counters {
  std::uint64_t machine_stopped = 0; ///< restarted because the state machine had stopped
  std::uint64_t sent_away = 0;       ///< restarted after an eviction
  std::uint64_t left_alone = 0;      ///< restarted because all their known peers were gone
  std::uint64_t outdated = 0;        ///< restarted as a newer build
  std::uint64_t leave_cut_off = 0;   ///< evicted because leaving timed out
  std::uint64_t helpers = 0;         ///< nodes that entered so that another node could leave

  intervention_counters& operator+=(const intervention_counters& other) {
    machine_stopped += other.machine_stopped;
    sent_away += other.sent_away;
    left_alone += other.left_alone;
    outdated += other.outdated;
    leave_cut_off += other.leave_cut_off;
    helpers += other.helpers;
    return *this;
  }
};

} // namespace understudy::testing
