// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Computes the members' claims to seats as a pure function of the roster (S8, S9, S10).
///
/// Every node computes the same result from the same committed entry, without messages. A claim is
/// not yet a seat, because the configuration determines the voters. The planner
/// (membership_monitor/seats/plan.hpp) reconciles the voters with the claims.
///
/// The first member of each zone ranks before the second member of any zone, and so on. Among
/// equals the join order decides. Without zones, the rank is the join order.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ostream>
#include <ranges>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// The role that a member's rank entitles it to.
enum class claim : std::uint8_t {
  none = 0,               ///< not in the roster, or marked: it has no rank
  listener = 1,           ///< beyond the seats, or pinned
  temporary_listener = 2, ///< next in rank, but waits so that the number of voters stays odd
  voter = 3,
};

[[nodiscard]] constexpr std::string_view to_string(claim c) {
  switch (c) {
  case claim::none:
    return "none";
  case claim::listener:
    return "listener";
  case claim::temporary_listener:
    return "temporary_listener";
  case claim::voter:
    return "voter";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, claim c) {
  return out << to_string(c);
}

/// Returns true if a member has a rank, or gets it back when it returns from a stop.
[[nodiscard]] inline bool keeps_place(const member& m) {
  return m.status == standing::present && !m.pinned;
}

/// Returns true if a member has a rank, that is, it is neither marked nor pinned.
[[nodiscard]] inline bool in_line(const member& m) {
  return keeps_place(m) && !m.stopping;
}

/// Returns true if a member of `roster` names a zone.
[[nodiscard]] inline bool has_zones(std::span<const member> roster) {
  return std::ranges::any_of(roster, [](const member& m) { return !m.zone.empty(); });
}

/// Returns the members in line by rank, as if the roster had only those for which `counts(id)` is
/// true.
template <class Predicate>
[[nodiscard]] std::vector<const member*> line_of(std::span<const member> roster, Predicate counts) {
  std::map<std::string_view, std::size_t> earlier_in_zone;
  std::vector<std::pair<std::size_t, const member*>> placed;
  for (const auto& m : roster)
    if (in_line(m) && counts(m.id))
      placed.emplace_back(earlier_in_zone[m.zone]++, &m);
  std::ranges::sort(placed); // the addresses ascend in join order
  return placed | std::views::values | std::ranges::to<std::vector>();
}

/// Returns all members in line by rank.
[[nodiscard]] inline std::vector<const member*> line_of(std::span<const member> roster) {
  return line_of(roster, [](member_id) { return true; });
}

/// Returns the number of seats for `count` members in line: odd, or 0.
[[nodiscard]] constexpr std::size_t seats_for(std::size_t count, std::uint32_t max_voters) {
  const auto claims = std::min<std::size_t>(count, max_voters);
  return claims > 0 && claims % 2 == 0 ? claims - 1 : claims;
}

/// One member's rank and claim.
struct member_claim {
  member_id id = {};
  std::size_t rank = 0; ///< from 1; 0: no rank
  enum claim claim = claim::none;

  friend bool operator==(const member_claim&, const member_claim&) = default;
};

/// The ranks and claims of all members.
struct seating {
  std::vector<member_claim> members = {}; ///< all members, in join order
  std::size_t count = 0;                  ///< number of members with a rank
  std::size_t claims = 0;                 ///< `count`, limited to `max_voters`
  std::size_t seats = 0;                  ///< number of members that may vote: odd, or 0

  /// Returns the members that have a rank, in rank order.
  [[nodiscard]] std::vector<member_id> order() const {
    std::vector<member_id> line(count);
    for (const auto& p : members)
      if (p.rank != 0)
        line[p.rank - 1] = p.id;
    return line;
  }

  /// Returns a member's rank; 0 if it has none.
  [[nodiscard]] std::size_t rank_of(member_id id) const {
    const auto* p = find(id);
    return p ? p->rank : 0;
  }

  [[nodiscard]] claim claim_of(member_id id) const {
    const auto* p = find(id);
    return p ? p->claim : claim::none;
  }

  friend bool operator==(const seating&, const seating&) = default;

private:
  [[nodiscard]] const member_claim* find(member_id id) const {
    const auto found = std::ranges::find(members, id, &member_claim::id);
    return found == members.end() ? nullptr : &*found;
  }
};

/// Returns the ranks and claims of `roster`, with at most `max_voters` (T) seats.
///
/// An even group tolerates no more failures than a group with one voter fewer. So the last of an
/// even number of claimants stays a temporary listener. With an even T, the T-th always does.
[[nodiscard]] inline seating seats(std::span<const member> roster, std::uint32_t max_voters) {
  seating result;
  result.count = static_cast<std::size_t>(std::ranges::count_if(roster, in_line));
  result.claims = std::min<std::size_t>(result.count, max_voters);
  result.seats = seats_for(result.count, max_voters);

  result.members.reserve(roster.size());
  for (const auto& m : roster)
    result.members.push_back(
        {.id = m.id,
         .claim = m.status == standing::present && !m.stopping ? claim::listener : claim::none});
  std::size_t rank = 0;
  const auto rank_next = [&](const member& m) {
    auto& p = result.members[static_cast<std::size_t>(&m - roster.data())];
    p.rank = ++rank;
    p.claim = rank <= result.seats    ? claim::voter
              : rank <= result.claims ? claim::temporary_listener
                                      : claim::listener;
  };
  if (has_zones(roster)) {
    for (const auto* m : line_of(roster))
      rank_next(*m);
  } else { // gives the same ranks without allocations, for the only voter's check of each batch
    for (const auto& m : roster)
      if (in_line(m))
        rank_next(m);
  }
  return result;
}

/// Returns the ranks and claims for a configuration's roster and settings.
[[nodiscard]] inline seating seats(const configuration& content) {
  return seats(content.members, content.rules.max_voters);
}

} // namespace understudy
