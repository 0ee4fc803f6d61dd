// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Derives the role of a member from the state of a Raft core.

#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>

namespace understudy {

/// Returns the role of member `id`. `is_self` is true if `core` belongs to that member.
[[nodiscard]] inline role role_of(const core_view& core, member_id id, bool is_self) {
  if (is_self ? core.leads : core.leader == id)
    return role::leader;
  if (is_self && core.campaigning)
    return role::candidate;
  if (core.newest.content && has_vote(*core.newest.content, id))
    return role::follower;
  if (!core.committed.content || !find(*core.committed.content, id))
    return role::joining;
  return temporary_listener_of(*core.committed.content) == id ? role::temporary_listener
                                                              : role::listener;
}

} // namespace understudy
