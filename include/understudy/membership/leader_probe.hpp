// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tests whether this node's requests reach a leader. A node without that proof is not ready.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/reminders.hpp>

namespace understudy {

/// Asks the leader twice in each election timeout whether it leads. A reply counts for two election
/// timeouts.
///
/// Heartbeats prove only one direction, and the reports of pull sources prove neither. The reply
/// also stands for a quorum, because a leader without one steps down. The leader's monitor replies
/// without the disk and the state machine, so full disks and overload have no effect. On a
/// saturated connection, `forwarder::is_served` takes the place of the probes.
class leader_probe {
public:
  /// With an `election_timeout` of 0 there are no probes.
  explicit leader_probe(interval election_timeout) : timeout_{election_timeout} {}

  /// Takes the reply of any node.
  void heard(member_id from, const census_reply& reply, const core_view& view, instant now) {
    if (from == view.leader && reply.leader == from)
      proven_until_ = now + 2 * timeout_;
  }

  void pump(monitor_context s, reminders& to_leader) {
    if (s.view.leads)
      proven_until_ = s.now + 2 * timeout_;
    else if (timeout_ > interval{0})
      to_leader.repeat(reminder::of_proof, timeout_ / 2, census_request{}, s);
    if (s.now < proven_until_)
      s.out.wake(proven_until_);
  }

  [[nodiscard]] bool is_cut_off(instant now) const {
    return timeout_ > interval{0} && now >= proven_until_;
  }

private:
  interval timeout_;
  instant proven_until_ = {};
};

} // namespace understudy
