// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines whether a cluster survives the loss of any zone, and the remedy if it does not.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/zone_survival.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/spread.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace understudy {

namespace detail {

/// Returns the `voters` that name a zone. Each of the others may be in any zone.
[[nodiscard]] inline std::vector<member_id> with_a_zone(const configuration& in,
                                                        std::vector<member_id> voters) {
  std::erase_if(voters, [&](member_id id) { return zone_of(in, id).empty(); });
  return voters;
}

/// Returns the number of `voters` that certainly remain after the loss of a zone.
[[nodiscard]] inline std::size_t left_without_a_zone(const configuration& in,
                                                     const std::vector<member_id>& voters) {
  const auto placed = with_a_zone(in, voters);
  const zone_tally tally{in, placed};
  return placed.size() - tally.in(tally.largest());
}

/// Returns the remedy for voters of which one zone has at least half.
[[nodiscard]] inline std::string remedy_for_spread(const configuration& in) {
  std::string unplaced;
  for (const auto id : in.voters)
    if (zone_of(in, id).empty())
      unplaced += (unplaced.empty() ? "" : ", ") + name_among(in.members, id);
  if (!unplaced.empty())
    return "name the zone of " + unplaced;
  const auto seating = seats(in);
  const zone_tally members{in, seating.order()};
  if (members.size() < 3)
    return members.size() == 2 ? "start a node in a third zone" : "start nodes in two more zones";
  if (seating.seats < 3)
    return "raise max_voters to 3";
  const auto outside = seating.count - members.in(members.largest());
  if (2 * outside > std::max(seating.seats, in.voters.size()))
    return "wait until a listener outside " + zone_label(zone_tally{in, in.voters}.largest())
           + " has a seat";
  return formatted("start more nodes outside {}, or lower max_voters to {}",
                   zone_label(members.largest()), 2 * outside - 1);
}

} // namespace detail

/// Returns true if a majority of `voters` remains after the loss of any zone.
[[nodiscard]] inline bool survive_any_zone(const configuration& in,
                                           const std::vector<member_id>& voters) {
  return 2 * detail::left_without_a_zone(in, voters) > voters.size();
}

/// Returns the effect of the loss of a zone; none if no member names a zone. A voter counts only if
/// `replies(id)` is true.
template <class Predicate>
[[nodiscard]] std::optional<zone_survival> survival_of(const configuration& in, Predicate replies) {
  if (!has_zones(in.members))
    return std::nullopt;
  std::vector<member_id> replying;
  std::string silent;
  for (const auto id : in.voters)
    if (replies(id))
      replying.push_back(id);
    else
      silent += (silent.empty() ? "" : ", ") + name_among(in.members, id);
  const auto left = detail::left_without_a_zone(in, replying);
  if (2 * left > in.voters.size())
    return zone_survival{true, "the loss of any zone leaves a majority"};
  const bool is_spread = survive_any_zone(in, in.voters);
  return zone_survival{
      false,
      formatted("the loss of {} leaves {} of {} voters",
                zone_label(zone_tally{in, detail::with_a_zone(in, replying)}.largest()), left,
                in.voters.size()),
      is_spread ? "restart or replace " + silent : detail::remedy_for_spread(in)};
}

} // namespace understudy
