// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the only voter wait until the temporary listener has stored each write.
///
/// Two nodes form a raft group of one voter and a temporary listener. While the listener is in
/// step, the leader applies only writes that the listener has stored. So replies and reads wait for
/// its next pull. When contact is lost, the leader immediately continues alone and reports one
/// copy.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/pull_server.hpp>

#include <algorithm>
#include <cstdint>

namespace understudy {

/// The last index that a leader may apply, and the number of nodes that store it.
struct release {
  log_index through = {};
  std::uint32_t copies = 1;
};

/// Limits the entries that a leader applies to those in the second copy.
class two_node_copy {
public:
  [[nodiscard]] release decide(const core_state& state, const pull_server& pulls, instant now) {
    const auto& voters = *state.newest().content;
    if (voters.joint() || voters.voters.size() > 1) {
      in_step_ = false;
      const auto fewest = voters.joint() ? std::min(voters.voters.size(), voters.outgoing.size())
                                         : voters.voters.size();
      return {state.commit(), static_cast<std::uint32_t>(majority(fewest))};
    }
    const auto* copy = second_copy(state, pulls, now);
    // The listener counts from when it is within `catch_up_gap` until contact is lost. Meanwhile
    // writes wait for it, however far it lags.
    in_step_
        = copy && (in_step_ || state.commit() - copy->stored.index <= state.options.catch_up_gap);
    if (!in_step_)
      return {state.commit(), 1};
    return {std::min(state.commit(), copy->stored.index), 2};
  }

private:
  static const pull_server::visit* second_copy(const core_state& state, const pull_server& pulls,
                                               instant now) {
    const auto& ranks = state.committed().content;
    if (!ranks)
      return nullptr;
    const auto* visit = pulls.find(temporary_listener_of(*ranks));
    if (visit && !visit->link_lost && now - visit->at <= state.options.suspect_after
        && state.agrees_at(visit->stored))
      return visit;
    return nullptr;
  }

  bool in_step_ = false;
};

} // namespace understudy
