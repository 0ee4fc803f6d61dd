// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace understudy {

/// The reason why the voters change or stay.
enum class plan_reason : std::uint8_t {
  settled = 0,          ///< the voters match the roster
  change = 1,           ///< the voters should change
  under_way = 2,        ///< a change is in progress, or waits for the drain of a voter
  uncommitted = 3,      ///< the newest configuration, or the leader's own term, is not committed
  awaits_claimants = 4, ///< a seat is open, but no claimant is ready
  awaits_pair = 5,      ///< a ready claimant waits for a second, to keep the group odd
  keeps_floor = 6,      ///< a stopped or evicted member keeps its vote, for `min_voters`
  no_majority = 7,      ///< too few of the old or the new voters are in contact
  last_member = 8,      ///< no voter would be left
  awaits_spread = 9,    ///< a zone has too few voters, until its listener and all voters are ready
  awaits_zone = 10,     ///< a zone has too few voters, and waits because it has failed repeatedly
};

[[nodiscard]] constexpr std::string_view to_string(plan_reason reason) {
  switch (reason) {
  case plan_reason::settled:
    return "settled";
  case plan_reason::change:
    return "change";
  case plan_reason::under_way:
    return "under_way";
  case plan_reason::uncommitted:
    return "uncommitted";
  case plan_reason::awaits_claimants:
    return "awaits_claimants";
  case plan_reason::awaits_pair:
    return "awaits_pair";
  case plan_reason::keeps_floor:
    return "keeps_floor";
  case plan_reason::no_majority:
    return "no_majority";
  case plan_reason::last_member:
    return "last_member";
  case plan_reason::awaits_spread:
    return "awaits_spread";
  case plan_reason::awaits_zone:
    return "awaits_zone";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, plan_reason r) {
  return out << to_string(r);
}

/// Returns true if the plan has nothing left to do at present.
[[nodiscard]] constexpr bool is_at_rest(plan_reason reason) {
  return reason == plan_reason::settled || reason == plan_reason::awaits_pair
         || reason == plan_reason::keeps_floor || reason == plan_reason::last_member
         || reason == plan_reason::awaits_zone;
}

/// The result of plan().
struct plan_result {
  plan_reason reason = plan_reason::settled;
  std::vector<member_id> voters = {}; ///< with `change`: the new voters in join order; else empty
  std::string detail = {};            ///< human-readable

  friend bool operator==(const plan_result&, const plan_result&) = default;
};

} // namespace understudy
