// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/recovered_members.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/testing/simulator/incarnation.hpp>

#include <map>
#include <vector>

namespace understudy::testing {

/// Reports how the stopped nodes of a run would restart. `Run` provides `lives()`, by id.
template <class Run> class resting_nodes {
public:
  /// Returns true if a stopped node would restart under its id.
  [[nodiscard]] bool sleeps(member_id node) const { return life_of(node).returns_as.has_value(); }

  /// Returns true if the log of a node names members that it can contact.
  [[nodiscard]] bool knows_others(member_id node) const {
    return !members_named_in(life_of(node).disk->recover()).empty();
  }

  /// Returns the stopped nodes that would restart under their ids.
  [[nodiscard]] std::vector<member_id> sleepers() const {
    std::vector<member_id> found;
    for (const auto& [id, own] : static_cast<const Run*>(this)->lives())
      if (own.returns_as)
        found.push_back(id);
    return found;
  }

private:
  [[nodiscard]] const incarnation& life_of(member_id node) const {
    return static_cast<const Run*>(this)->lives().at(node);
  }
};

} // namespace understudy::testing
