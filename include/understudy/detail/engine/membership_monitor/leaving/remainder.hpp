// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines whether the members that remain after a stop have a majority, or could get one.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>

#include <algorithm>
#include <cstddef>
#include <vector>

namespace understudy::detail {

/// Returns true if the voters without a mark that satisfy `runs(id)` are a majority of each half.
template <class Predicate>
[[nodiscard]] bool remainder_has_majority(const configuration& in, Predicate runs) {
  return quorum_of(in, [&](member_id id) {
    const auto& who = *find(in, id);
    return who.status == standing::present && !who.stopping && runs(id);
  });
}

/// Returns the smallest number of voters that a stop may leave.
[[nodiscard]] inline std::size_t floor_of_stops(const configuration& in) {
  return std::min(voter_floor(in), in.voters.size());
}

/// Returns true if the members in line that satisfy `may_run(id)` are enough for a majority of the
/// smallest group that a stop may leave.
template <class Predicate>
[[nodiscard]] bool remainder_suffices(const configuration& in, Predicate may_run) {
  const auto remain = std::ranges::count_if(
      in.members, [&](const member& m) { return in_line(m) && may_run(m.id); });
  return 2 * static_cast<std::size_t>(remain) > floor_of_stops(in);
}

} // namespace understudy::detail
