// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the leader serve reads without a round while no other node can have been elected (§6.4.1 of
/// the thesis).
///
/// Leases are off unless the replicated setting `lease_ms` is set.
///
/// No other node leads while the lease holds. Consider the next leader by time, not by term. It has
/// every committed entry, including this leader's configuration. It has no later configuration,
/// because only this leader could have created one. So its quorum shares a voter with the quorum
/// that echoed. That voter had this configuration as its newest, and received a message sent no
/// earlier than the start of the lease. From then on it withholds its vote for at least twice the
/// lease, by its own clock (abstention.hpp). The argument has three exceptions:
///
/// - A successor campaigns whenever `timeout_now` arrives. So sending that message ends the lease
///   for this leadership. In a later term the message has no effect.
/// - A voter counts only after it has confirmed the newest configuration and this leader's first
///   entry. Until then its log may end with an earlier leader's tail that turns leases off. A
///   release without leases never counts, because it cannot read the setting.
/// - A clock may stop while its host is suspended, or run more than twice as fast as another. The
///   operator must rule that out (docs/operating/networks.md).
///
/// A paused process finds its lease expired, because its clock kept running. The driver reads the
/// time after it has taken each batch of requests, and the reply is valid for that time. Another
/// actor queries the state machine later, which can only make the reply newer.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/raft_core/abstention.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/reads.hpp>
#include <understudy/detail/engine/raft_core/replication.hpp>

#include <algorithm>

namespace understudy {

/// The lease of one leadership.
class read_lease {
public:
  /// `first`: the leader's first entry.
  explicit read_lease(log_index first) : first_{first} {}

  /// Ends the lease when a successor is asked to campaign, because voters will not wait for expiry.
  void end_for_good() { ended_ = true; }

  /// Returns true if no other node can have been elected yet. The lease starts when the leader sent
  /// the newest round that a quorum has echoed.
  [[nodiscard]] bool holds(const core_state& state, const replication& peers,
                           const read_queue& rounds, instant now) const {
    const auto& rules = state.newest();
    if (lease_of(rules) == interval{0} || ended_ || rules.index > state.commit()
        || state.commit() < first_)
      return false;
    const auto round = peers.echoed_by_quorum(state, rounds.round(), std::max(rules.index, first_));
    const auto since = rounds.proven_at(round);
    return since != instant{} && now - since < lease_of(rules);
  }

private:
  log_index first_;
  bool ended_ = false;
};

} // namespace understudy
