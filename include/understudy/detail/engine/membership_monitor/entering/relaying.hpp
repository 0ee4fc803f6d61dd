// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes messages between the leader and a member that cannot reach it.
///
/// The relay keeps no state. The member repeats each request, and the leader replies at once if it
/// has a result. The raft core's messages are never relayed, so relayed contact counts for no seat,
/// vote or lease.

#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <utility>

namespace understudy {

/// Passes a message of `from` to its receiver, which does not pass it on again.
inline void pass_on(member_id from, relayed& m, monitor_context s) {
  if (std::holds_alternative<enter_request>(m.what))
    return; // only a newcomer's own connection proves its name
  if (auto* refusal = std::get_if<enter_reply>(&m.what))
    return from == s.view.leader ? s.out.send(m.peer, std::move(*refusal)) : void();
  const auto to = m.peer ? m.peer : s.view.leader;
  if (to != s.self && to != from && find(s.roster(), to))
    s.out.send(to, relayed{.peer = from, .is_last_hop = true, .what = std::move(m.what)});
}

/// Passes the request of a newcomer to the leader, if this node is a follower. The connection of
/// the newcomer has proved its name.
inline void pass_on(const enter_request& asked, monitor_context s) {
  if (!s.view.leads && has_vote(s.roster(), s.self) && find(s.roster(), s.view.leader))
    s.out.send(s.view.leader,
               relayed{.peer = asked.newcomer.id, .is_last_hop = true, .what = asked});
}

/// Makes each `Reply` in `out` to `peer` travel through `via`.
template <class Reply> void reply_through(member_id via, member_id peer, outbox& out) {
  for (auto& one : out.letters)
    if (auto* reply = one.what.template as<Reply>(); reply && one.to == peer)
      one = {via, relayed{.peer = peer, .what = std::move(*reply)}};
}

} // namespace understudy
