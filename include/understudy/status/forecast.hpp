// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/zone_survival.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan_result.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace understudy {

/// The event that a forecast assumes for a member.
enum class fate : std::uint8_t {
  dies = 0,   ///< its process ends, and the leader detects that
  leaves = 1, ///< it is marked, and takes part until it is replaced
  stops = 2,  ///< it stops as its `monitor.at_stop` states
};

[[nodiscard]] constexpr const char* enumerators(fate) {
  return "dies leaves stops";
}

struct supposed {
  member_id who = {};
  enum fate fate = fate::dies;
};

/// The predicted voters, if nothing else happens and ready members stay ready.
struct forecast {
  std::vector<plan_result> steps = {};     ///< the successive results of plan()
  std::vector<member_id> voters = {};      ///< after the last step
  bool majority = false;                   ///< a majority of `voters` runs, and stores writes
  bool complete = false;                   ///< all seats are taken, and a member is in line
  std::optional<zone_survival> zones = {}; ///< for `voters`; none if no member names a zone
};

} // namespace understudy
