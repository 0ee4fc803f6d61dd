// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the data of a running node from its raft core.

#include <understudy/core/assert.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/stored_run.hpp>
#include <understudy/raft/core.hpp>
#include <understudy/recovery/remains.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy {

/// A node's remains, of which some entries are still in its files.
struct unread_remains {
  remains newest = {};                ///< lacks the entries in `older`
  std::vector<stored_run> older = {}; ///< may overlap with the snapshot and with the newest entries

  /// Returns the remains with all entries in memory. Waits for the disk.
  [[nodiscard]] expected<remains> read() const {
    auto all = newest;
    all.kept.entries.clear();
    const auto add = [&](const std::vector<entry>& some) {
      for (const auto& e : some)
        if (e.index > all.last().index)
          all.kept.entries.push_back(e);
    };
    for (const auto& run : older)
      if (auto done = run.read().map(add); !done)
        return tl::unexpected<failure>{done.error()};
    add(newest.kept.entries);
    return all;
  }
};

/// Returns the snapshot and the log of a running node, without waiting for the disk.
[[nodiscard]] inline unread_remains remains_of(const raft_core& core, member_id self) {
  const auto& log = core.log();
  const auto covered = core.state().covered();
  UNDERSTUDY_ASSERT(log.oldest() <= covered, "a snapshot covers all compacted entries");
  const auto tail = log.slice(std::max(covered, log.base().index).next(), log.last().index);
  return {.newest = {.node = self,
                     .runs = true,
                     .kept = {core.vote(), core.image(), {tail.begin(), tail.end()}},
                     .committed = std::max(core.commit(), core.heard_commit())},
          .older = log.stored().between(covered, log.base().index)};
}

} // namespace understudy
