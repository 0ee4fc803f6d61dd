// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Computes the members' claims to seats as a pure function of the roster (S8, S9, S10).
///
/// Every node computes the same result from the same committed entry, without messages. A claim is
/// not yet a seat, because the configuration determines the voters. The planner
/// (membership/plan.hpp) reconciles the voters with the claims.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <span>
#include <string_view>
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

/// Returns true if a member has a rank, that is, it is neither marked nor pinned.
[[nodiscard]] inline bool in_line(const member& m) {
  return m.status == standing::present && !m.pinned;
}

/// One member's rank and claim.
struct member_claim {
  member_id id = {};
  std::size_t rank = 0; ///< from 1, in join order; 0: no rank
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
    std::vector<member_id> line;
    line.reserve(count);
    for (const auto& p : members)
      if (p.rank != 0)
        line.push_back(p.id);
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
  const bool even = result.claims > 0 && result.claims % 2 == 0;
  result.seats = result.claims - (even ? 1 : 0);

  result.members.reserve(roster.size());
  std::size_t rank = 0;
  for (const auto& m : roster) {
    member_claim p{.id = m.id};
    if (in_line(m)) {
      p.rank = ++rank;
      p.claim = rank <= result.seats    ? claim::voter
                : rank <= result.claims ? claim::temporary_listener
                                        : claim::listener;
    } else if (m.status == standing::present) {
      p.claim = claim::listener;
    }
    result.members.push_back(p);
  }
  return result;
}

/// Returns the ranks and claims for a configuration's roster and settings.
[[nodiscard]] inline seating seats(const configuration& content) {
  return seats(content.members, content.rules.max_voters);
}

} // namespace understudy
