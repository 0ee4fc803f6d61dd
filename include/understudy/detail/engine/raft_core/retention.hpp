// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which entries stay in memory, and which stay in files (§7).
///
/// Memory has the entries after the newest snapshot, and a few before it for nodes that lag. If the
/// store can read entries back, memory has only about `tail_bytes`. The node then also keeps the
/// files that a transfer still needs, although a newer snapshot has replaced them.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Drops entries that a snapshot covers or that a file has.
class retention {
public:
  /// Lets the entries go that a new snapshot covers. Peers or pullers still need the entries after
  /// `needed_from`.
  void follow_snapshot(const core_state& state, log_index needed_from) {
    const auto& o = state.options;
    auto through = state.covered();
    const log_index tail{through.value - std::min<std::uint64_t>(through.value, o.retain_entries)};
    const auto wanted = std::max(std::min(tail, needed_from), state.log.base().index);
    for (std::size_t bytes = 0; through > wanted; through = through.previous()) {
      bytes += state.log.at(through).weight_bytes();
      if (bytes > o.retain_bytes_max)
        break;
    }
    cut_through_ = through;
  }

  /// Drops some entries from memory. Returns true if more are to be dropped.
  bool cut(core_state& state) const {
    const auto base = state.log.base().index;
    const auto through = target(state);
    if (through <= base)
      return false;
    state.log.compact_through(std::min(through, base + entries_at_once));
    return target(state) > state.log.base().index;
  }

  /// Frees replaced snapshots, and the covered runs up to `needed_from`. The other covered runs
  /// stay up to twice the size of the snapshot, so that a transfer outlasts one further snapshot.
  static void release(core_state& state, log_index needed_from, outbox& out) {
    // The files should lose their names first, or the log writer would have to free their space.
    // On a full disk, the write that confirms the snapshot may wait for that very space.
    if (!state.durable.has_snapshot() && !state.durable.is_full())
      return;
    const auto& stored = state.log.stored();
    const auto limit
        = state.durable.is_short() || !state.image
              ? 0
              : std::max<std::uint64_t>(state.options.retain_bytes_max, 2 * state.image->size());
    for (auto bytes = stored.bytes_through(state.covered());
         bytes > 0
         && (bytes > limit || stored.front().last <= needed_from
             || stored.front().first <= state.purged_at);
         state.log.drop_oldest_stored())
      bytes -= stored.front().bytes;
    if (auto runs = state.log.take_dropped(); !runs.empty())
      out.tell(discard_later{std::make_shared<std::vector<stored_run>>(std::move(runs))});
    for (auto& image : std::exchange(state.replaced, {}))
      out.tell(discard_later{std::move(image)});
  }

private:
  /// Maximum number of entries dropped in one step. Freeing 100,000 entries would delay clients.
  static constexpr std::uint64_t entries_at_once = 2'048;

  /// Returns the last index that may leave the memory now.
  [[nodiscard]] log_index target(const core_state& state) const {
    const auto& log = state.log;
    const auto& stored = log.stored();
    auto through = std::max(cut_through_, std::min(state.purged_at, state.covered()));
    if (log.oldest() < log.base().index) // a gap would make the older runs useless
      through = std::min(through, stored.last());
    if (log.held_bytes() <= state.options.tail_bytes || stored.last() <= log.base().index
        || stored.front().first > std::max(state.covered(), log.base().index).next())
      return through;
    const auto& run = stored.find(std::max(log.first(), stored.front().first));
    return run.last <= state.commit() ? std::max(through, run.last) : through;
  }

  log_index cut_through_; ///< the last entry that the newest snapshot lets go
};

} // namespace understudy
