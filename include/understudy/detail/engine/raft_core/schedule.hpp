// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines the order in which nodes campaign after losing the leader (S5).
///
/// All nodes derive one schedule from the roster. So they campaign in turn, and the first usually
/// wins. The listener that would get the lost leader's seat campaigns immediately. If it holds all
/// committed entries, it can lead and take the seat, which restores the group. Voters with a newer
/// log refuse it and continue without it.
///
/// The k-th voter in join order, excluding the leader, waits k steps, or k - 1 without that
/// listener. Candidates that lose campaign again in this order, with a random delay. The randomised
/// election timeout (§5.2) remains as the fallback.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>

namespace understudy {

/// Returns the number of steps that `self` waits after losing `leader`; none if it has no vote in
/// `in_force`. The `first` steps are reserved for other nodes.
///
/// The roster of `in_force` gives the join order. A voter that was dropped from it comes last.
[[nodiscard]] inline std::optional<std::size_t> campaign_position(const configuration& in_force,
                                                                  member_id self, member_id leader,
                                                                  std::size_t first = 0) {
  if (!has_vote(in_force, self))
    return std::nullopt;
  std::size_t before = first;
  for (const auto& m : in_force.members) {
    if (m.id == self)
      return before;
    if (m.id != leader && has_vote(in_force, m.id))
      ++before;
  }
  return before;
}

} // namespace understudy
