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
#include <span>
#include <vector>

namespace understudy {

/// Returns the members that entered after `who`, in its place. A durable node may return under its
/// id, unless a node with its name runs at its address: then its directory is lost.
[[nodiscard]] inline std::vector<member_id> replacements_of(const configuration& in,
                                                            const member& who) {
  const auto own = std::ranges::find(in.members, who.id, &member::id);
  const auto place = location_in(who.address);
  std::vector<member_id> found;
  for (const auto& newer : std::span{own + 1, in.members.end()})
    if ((!who.durable && !who.name.empty() && newer.name == who.name)
        || (!place.empty() && location_in(newer.address) == place
            && (!who.durable || newer.name == who.name)))
      found.push_back(newer.id);
  return found;
}

/// Returns the time from which a silent member can count as replaced. A listener gets more time,
/// because it contacts the leader only every `presence_every`.
[[nodiscard]] inline instant overdue_at(const monitor_options& o, const monitor_context& s,
                                        const member& who) {
  return s.signs.last(who.id) + o.suspect_after
         + (has_vote(*s.view.newest.content, who.id) ? interval{0} : o.presence_every);
}

/// Returns true if a replacement of `who` had contact while `who` was already overdue. Its
/// admission alone proves nothing, because the request of an ended process may arrive after that
/// of its successor.
[[nodiscard]] inline bool is_replaced(const monitor_options& o, const monitor_context& s,
                                      const member& who) {
  const auto overdue = overdue_at(o, s, who);
  return std::ranges::any_of(replacements_of(*s.view.newest.content, who), [&](member_id newer) {
    return newer == s.self ? s.now >= overdue : s.signs.had_contact(newer, overdue);
  });
}

} // namespace understudy
