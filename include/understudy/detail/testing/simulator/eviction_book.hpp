// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>

#include <algorithm>
#include <set>

namespace understudy::testing {

/// Tracks the nodes that may be evicted only if a successor can take their seat (I12). These are
/// running nodes that a leader evicts without an admin request. A decision takes effect only if it
/// reaches the log, and may come too late for that.
class eviction_book {
public:
  /// Records a leader's decision to evict `whom`. `runs` is true if that node's process is running.
  void decided(member_id whom, bool runs) {
    if (runs && !ordered_.contains(whom))
      decided_.insert(whom);
    else
      decided_.erase(whom);
  }

  /// Records an admin request to evict `whom`. An operator may evict any node.
  void ordered(member_id whom) {
    ordered_.insert(whom);
    decided_.erase(whom);
  }

  [[nodiscard]] bool needs_successor(member_id whom) const { return decided_.contains(whom); }

  /// Records that `who` has tried to reach the leader through a voter.
  void relayed(member_id who) { relayed_.insert(who); }

  /// Returns `from` with a mark on a voter that `to` replaces, if that voter has needed a relay. It
  /// loses its seat by the same rules as an evicted voter.
  [[nodiscard]] configuration with_relayed_marked(configuration from,
                                                  const configuration& to) const {
    const auto replaced = std::ranges::find_if(from.members, [&](const member& m) {
      return relayed_.contains(m.id) && m.status == standing::present && !m.pinned
             && std::ranges::count(from.voters, m.id) > std::ranges::count(to.voters, m.id);
    });
    if (replaced != from.members.end() && to.voters.size() == from.voters.size())
      replaced->status = standing::evicted;
    return from;
  }

private:
  std::set<member_id> decided_;
  std::set<member_id> ordered_;
  std::set<member_id> relayed_;
};

} // namespace understudy::testing
