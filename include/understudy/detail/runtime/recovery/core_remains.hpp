// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the data of a running node from its raft core.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/storage/remains.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy {

/// References to the data of a raft core. Another thread turns them into `remains`.
struct unread_remains {
  remains known = {};        ///< lacks `kept.entries`
  log_index configured = {}; ///< the newest configuration before `tail`
  entry_run tail = {};       ///< the entries after `known.stored`

  /// Returns the remains, whose image and older entries stay in their files. Waits for the disk.
  [[nodiscard]] expected<remains> open() const {
    auto all = known;
    const auto covered = all.last().index;
    const auto last = all.stored.empty() ? covered : all.stored.back().last;
    for (const auto& run : all.stored) {
      if (run.last != last && (configured < run.first || configured > run.last))
        continue;
      const auto some = run.read();
      if (!some)
        return std::unexpected<failure>{some.error()};
      for (const auto& e : *some)
        if (e.index > covered && (e.index == configured || e.index == last))
          all.kept.entries.push_back(e);
    }
    all.kept.entries.insert(all.kept.entries.end(), tail.begin(), tail.end());
    return all;
  }

  /// Returns the remains with all data in memory. Waits for the disk.
  [[nodiscard]] expected<remains> read() const {
    return open().and_then([](const remains& found) { return found.loaded(); });
  }
};

/// Returns the snapshot and the log of a running node. It neither waits for the disk nor copies an
/// entry.
[[nodiscard]] inline unread_remains remains_of(const raft_core& core, member_id self) {
  const auto& log = core.log();
  const auto covered = core.state().covered();
  const auto base = log.base().index;
  UNDERSTUDY_ASSERT(log.oldest() <= covered, "a snapshot covers all compacted entries");
  auto older = log.stored().between(covered, base);
  if (!older.empty())
    older.back().last = base; // the tail has the rest of the run
  unread_remains all{.known = {.node = self,
                               .runs = true,
                               .kept = {core.vote(), core.image()},
                               .committed = std::max(core.commit(), core.heard_commit()),
                               .stored = std::move(older)},
                     .configured = log.configuration_at(base).index,
                     .tail = log.slice(std::max(covered, base).next(), log.last().index)};
  all.known.is_doubtful = core.state().judged.verdict != state_verdict::right;
  return all;
}

} // namespace understudy
