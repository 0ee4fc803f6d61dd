// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/assert.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/raft/core.hpp>
#include <understudy/recovery/remains.hpp>

#include <algorithm>

namespace understudy {

/// Returns the snapshot and the log of a running node.
[[nodiscard]] inline remains remains_of(const raft_core& core, member_id self) {
  const auto& log = core.log();
  remains left{.node = self,
               .runs = true,
               .kept = {.vote = core.vote(), .base = core.image()},
               .committed = std::max(core.commit(), core.heard_commit())};
  const auto behind = left.kept.base ? left.kept.base->at.index : log_index{};
  UNDERSTUDY_ASSERT(log.base().index <= behind, "a snapshot covers all compacted entries");
  const auto after = log.slice(behind.next(), log.last().index);
  left.kept.entries.assign(after.begin(), after.end());
  return left;
}

} // namespace understudy
