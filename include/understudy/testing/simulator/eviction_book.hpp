// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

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

private:
  std::set<member_id> decided_;
  std::set<member_id> ordered_;
};

} // namespace understudy::testing
