// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Selects the members that gain and lose a seat, so that the voters are spread over the zones.
///
/// The spread is lost if a zone has a listener in line, and at least two voters fewer than another
/// zone. A swap between these two zones makes the spread more even. So every series of swaps ends,
/// whichever nodes lead meanwhile. At its end no choice of as many voters has a smaller largest
/// zone.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>
#include <tuple>
#include <vector>

namespace understudy {

/// Counts members by their zones. It refers to the names of the zones, which must outlive it.
class zone_tally {
public:
  zone_tally() = default;

  zone_tally(const configuration& in, const std::vector<member_id>& members) {
    for (const auto id : members)
      add(zone_of(in, id));
  }

  void add(std::string_view zone) { ++counts_[zone]; }

  [[nodiscard]] std::size_t in(std::string_view zone) const {
    const auto found = counts_.find(zone);
    return found == counts_.end() ? 0 : found->second;
  }

  /// Returns the number of zones.
  [[nodiscard]] std::size_t size() const { return counts_.size(); }

  /// Returns the zone with the most members. The smallest name wins a tie.
  [[nodiscard]] std::string_view largest() const {
    const auto found
        = std::ranges::max_element(counts_, {}, [](const auto& one) { return one.second; });
    return found == counts_.end() ? std::string_view{} : found->first;
  }

private:
  std::map<std::string_view, std::size_t> counts_;
};

/// Returns the listeners that would improve the spread in place of a voter; none if it is intact.
/// The zones with the fewest voters come first, and then the rank decides.
[[nodiscard]] inline std::vector<member_id> spread_claimants(const configuration& in) {
  if (!has_zones(in.members))
    return {};
  zone_tally voters;
  std::vector<const member*> listeners;
  for (const auto* m : line_of(in.members))
    has_vote(in, m->id) ? voters.add(m->zone) : listeners.push_back(m);
  const auto voters_beside = [&](const member* m) { return voters.in(m->zone); };
  std::ranges::stable_sort(listeners, {}, voters_beside);
  const auto most = voters.in(voters.largest());
  std::vector<member_id> result;
  for (const auto* m : listeners)
    if (voters_beside(m) + 2 <= most)
      result.push_back(m->id);
  return result;
}

/// Returns the voter that gives up its seat first: the newest one in the largest zone. `leader`
/// comes last. `voters` must be in join order, and not empty.
[[nodiscard]] inline member_id
most_dispensable(const configuration& in, const std::vector<member_id>& voters, member_id leader) {
  const zone_tally tally{in, voters};
  return *std::ranges::max_element(voters.rbegin(), voters.rend(), {}, [&](member_id id) {
    return std::tuple{id != leader, tally.in(zone_of(in, id))};
  });
}

} // namespace understudy
