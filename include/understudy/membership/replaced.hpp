// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Detects members that a newer member with the same name or address has replaced.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/roster/roster.hpp>

#include <algorithm>

namespace understudy {

/// Returns true if a newer member has taken the place of `who`. A durable node may return under its
/// id, unless a node with its name runs at its address: then its directory is lost.
[[nodiscard]] inline bool is_replaced(const configuration& in, const member& who) {
  const auto own = std::ranges::find(in.members, who.id, &member::id);
  const auto place = location_in(who.address);
  return std::any_of(own + 1, in.members.end(), [&](const member& newer) {
    return (!who.durable && !who.name.empty() && newer.name == who.name)
           || (!place.empty() && location_in(newer.address) == place
               && (!who.durable || newer.name == who.name));
  });
}

/// Returns the time after which a silent, replaced member counts as gone. A listener gets
/// more time, because it contacts the leader only every `presence_every`.
[[nodiscard]] inline interval suspect_replaced_after(const monitor_options& o,
                                                     const monitor_context& s, const member& who) {
  return o.suspect_after
         + (has_vote(*s.view.newest.content, who.id) ? interval{0} : o.presence_every);
}

} // namespace understudy
