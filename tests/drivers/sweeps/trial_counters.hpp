// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <algorithm>
#include <cstdint>

namespace understudy::testing {

/// Counts the trials of clusters at rest, and their effects.
struct trial_counters {
  std::uint64_t meshes = 0;         ///< trials in which only a majority stayed connected
  std::uint64_t leader_changes = 0; ///< leader changes during `meshes`
  std::uint64_t relayed = 0; ///< nodes in `meshes` that reached the leader only through a voter
  std::uint64_t voters_replaced = 0;      ///< crashed voters whose seat a listener took
  std::uint64_t leaders_replaced = 0;     ///< replaced voters that were leaders
  std::uint64_t majorities_held = 0;      ///< majorities that were paused or switched off
  std::uint64_t majorities_restarted = 0; ///< majorities that were switched off and restarted
  std::uint64_t strangers = 0;            ///< second clusters in the same network
  std::uint64_t founders_refused = 0;     ///< founders that entered the existing cluster instead
  std::uint64_t switched_off = 0; ///< nodes that were evicted, or one voter of three or more
  /// Time that the slowest replacement took beyond `evict_after`, in thousandths of the longest
  /// election timeout.
  std::uint64_t slowest_step_in = 0;
  std::uint64_t zones_lost = 0; ///< zones without which the other nodes kept serving

  trial_counters& operator+=(const trial_counters& other) {
    meshes += other.meshes;
    leader_changes += other.leader_changes;
    relayed += other.relayed;
    voters_replaced += other.voters_replaced;
    leaders_replaced += other.leaders_replaced;
    majorities_held += other.majorities_held;
    majorities_restarted += other.majorities_restarted;
    strangers += other.strangers;
    founders_refused += other.founders_refused;
    switched_off += other.switched_off;
    zones_lost += other.zones_lost;
    slowest_step_in = std::max(slowest_step_in, other.slowest_step_in);
    return *this;
  }
};

} // namespace understudy::testing
