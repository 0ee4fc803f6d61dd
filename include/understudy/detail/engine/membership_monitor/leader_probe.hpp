// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tests whether this node's requests reach a leader. A node without that proof is not ready.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/entering/relaying.hpp>
#include <understudy/detail/engine/membership_monitor/entering/reminders.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <algorithm>
#include <utility>

namespace understudy {

/// Asks the leader twice in each election timeout whether it leads. A reply counts for two election
/// timeouts.
///
/// Heartbeats prove only one direction, and the reports of pull sources prove neither. The reply
/// also stands for a quorum, because a leader without one steps down. The leader's monitor replies
/// without the disk and the state machine, so full disks and overload have no effect. On a
/// saturated connection, `forwarder::is_served` takes the place of the probes.
///
/// While a reply is overdue, the node also asks through the other voters. The first voter that
/// passes a reply on becomes its relay, until the leader replies directly again.
class leader_probe {
public:
  /// With an `election_timeout` of 0 there are no probes.
  explicit leader_probe(interval election_timeout, bool relays = true)
      : timeout_{election_timeout}, relays_{relays} {}

  /// Takes the reply of any node.
  void heard(member_id from, const census_reply& reply, const core_view& view, instant now) {
    if (from == view.leader && reply.leader == from)
      reached_directly(now);
  }

  /// Takes a reply of `from` that the voter `via` has passed on.
  void heard_through(member_id via, member_id from, const census_reply& reply, instant now) {
    if (reply.leader != from || now < direct_until_ || (via != relay_ && now < relay_until_))
      return;
    proven_until_ = now + 2 * timeout_;
    relay_until_ = now + overdue_after();
    choose(via);
  }

  void pump(monitor_context s, reminders& to_leader) {
    if (timeout_ <= interval{0})
      return;
    if (direct_until_ == instant{})
      direct_until_ = s.now + overdue_after();
    if (s.view.leads) {
      reached_directly(s.now);
    } else {
      to_leader.repeat(reminder::of_proof, timeout_ / 2, census_request{}, s);
      if (relays_)
        ask_through_voters(s);
    }
    if (s.now < proven_until_)
      s.out.wake(proven_until_);
    else if (relay_)
      choose({});
    if (std::exchange(has_news_, false))
      s.out.tell(relay_chosen{relay_});
  }

  [[nodiscard]] bool is_cut_off(instant now) const {
    return timeout_ > interval{0} && now >= proven_until_;
  }

  /// Returns the voter through which this node reaches the leader; none if it needs or has none.
  [[nodiscard]] member_id relay() const { return relay_; }

private:
  /// Returns the time after a reply at which the next one is overdue.
  [[nodiscard]] interval overdue_after() const { return timeout_ * 3 / 4; }

  void reached_directly(instant now) {
    proven_until_ = now + 2 * timeout_;
    direct_until_ = now + overdue_after();
    relay_until_ = {};
    if (relay_)
      choose({});
  }

  /// Also repeats an unchanged choice, because the forwarder drops a relay that fails it.
  void choose(member_id via) {
    relay_ = via;
    has_news_ = true;
  }

  void ask_through_voters(monitor_context& s) {
    if (s.now >= std::max(direct_until_, next_)) {
      next_ = s.now + timeout_ / 4;
      for (const auto via : s.roster().voters)
        if (via != s.self && via != s.view.leader && (via == relay_ || s.now >= relay_until_))
          s.out.send(via, relayed{.what = census_request{}});
    }
    s.out.wake(std::max(direct_until_, next_));
  }

  interval timeout_;
  bool relays_;
  instant proven_until_ = {};
  instant direct_until_ = {}; ///< time at which the next direct reply is overdue
  instant relay_until_ = {};  ///< time at which the next reply through `relay_` is overdue
  instant next_ = {};         ///< earliest time of the next request through voters
  member_id relay_ = {};
  bool has_news_ = false; ///< a `relay_chosen` is due
};

} // namespace understudy
