// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Selects the listeners that may take the seat of an absent voter before its eviction.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/spread.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/survival.hpp>

#include <algorithm>
#include <vector>

namespace understudy::detail {

/// Returns true if absent voters lose their seats before `evict_after_ms`.
[[nodiscard]] inline bool has_quick_seats(const configuration& in) {
  return in.rules.keep_seats == 0;
}

/// Returns the voters with `successor` in place of `voter`, in join order.
[[nodiscard]] inline std::vector<member_id> swapped(const configuration& in, member_id voter,
                                                    member_id successor) {
  std::vector<member_id> all;
  for (const auto& m : in.members)
    if (m.id == successor || (m.id != voter && std::ranges::contains(in.voters, m.id)))
      all.push_back(m.id);
  return all;
}

/// Returns the listeners that can replace `voter` without weakening the group. The zones with the
/// fewest other voters come first, and then the rank decides. Returns none while the plan has to
/// remove a voter, because it needs the listeners first.
[[nodiscard]] inline std::vector<member_id> stand_ins_for(const configuration& in,
                                                          member_id voter) {
  if (sitting(in).size() < in.voters.size() || in.voters.size() > seats_max(in))
    return {};
  const auto& absent = *find(in, voter);
  std::vector<member_id> all;
  for (const auto* m : line_of(in.members)) {
    if (has_vote(in, m->id) || (absent.durable && !m->durable))
      continue;
    if (m->zone == absent.zone || survive_any_zone(in, swapped(in, voter, m->id)))
      all.push_back(m->id);
  }
  const zone_tally others{in, swapped(in, voter, {})};
  std::ranges::stable_sort(all, {}, [&](member_id id) { return others.in(zone_of(in, id)); });
  return all;
}

} // namespace understudy::detail
