// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds broken links between voters, so that a voter which reaches all zones can lead.
///
/// Raft uses only the leader's links. So voters in zones send each other `presence`, which names
/// the voters from which the sender receives nothing.

#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <algorithm>
#include <map>
#include <vector>

namespace understudy::detail {

/// The links between the voters, as this voter knows them.
class voter_links {
public:
  void heard(member_id from, const presence& what, instant now) {
    if (const auto found = peers_.find(from); found != peers_.end())
      found->second = {now, what.unheard};
  }

  /// Sends this node's report after each `pause`. The leader gets it with the usual `presence`.
  void pump(monitor_context s, interval pause) {
    const auto& in = s.roster();
    if (!has_zones(in.members) || !has_vote(in, s.self)) {
      *this = {};
      return;
    }
    if (s.now >= next_) {
      next_ = s.now + pause;
      std::erase_if(peers_, [&](const auto& one) { return !has_vote(in, one.first); });
      own_ = {};
      for (const auto id : in.voters)
        if (id != s.self
            && s.now - peers_.try_emplace(id, peer{s.now}).first->second.heard > 2 * pause)
          own_.unheard.push_back(id);
      for (const auto& [id, known] : peers_)
        if (id != s.view.leader)
          s.out.send(id, own_);
    }
    s.out.wake(next_);
  }

  /// Returns the report for the leader. It also names the voters that receive nothing from `self`,
  /// because their own reports may not reach the leader.
  [[nodiscard]] presence report(member_id self) const {
    auto all = own_;
    for (const auto& [id, known] : peers_)
      if (misses(id, self) && !std::ranges::contains(all.unheard, id))
        all.unheard.push_back(id);
    return all;
  }

  /// Returns true if `who` reports its links.
  [[nodiscard]] bool knows(member_id who) const { return peers_.contains(who); }

  /// Returns true if `who` has a broken link to a voter that runs; only on the leader.
  [[nodiscard]] bool lacks_link(member_id who, const monitor_context& s) const {
    return std::ranges::any_of(s.roster().voters, [&](member_id other) {
      if (is_in_contact(s.view, other))
        return misses(who, other) || misses(other, who);
      return misses(who, other)
             && s.signs.was_relayed(other, s.now - s.roster().rules.evict_after());
    });
  }

private:
  struct peer {
    instant heard = {};
    std::vector<member_id> unheard = {};
  };

  [[nodiscard]] bool misses(member_id who, member_id other) const {
    const auto found = peers_.find(who);
    return found != peers_.end() && std::ranges::contains(found->second.unheard, other);
  }

  std::map<member_id, peer> peers_;
  presence own_;
  instant next_ = {};
};

} // namespace understudy::detail
