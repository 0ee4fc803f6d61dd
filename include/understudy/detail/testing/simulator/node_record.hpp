// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/log_mirror.hpp>
#include <understudy/detail/testing/simulator/node_rules.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

namespace understudy::testing {

/// A peer's replication progress, as recorded by its leader.
struct recorded_progress {
  generation stream = {}; ///< a new stream resets the progress
  log_index match = {};
  log_index next = {};

  friend bool operator==(const recorded_progress&, const recorded_progress&) = default;
};

/// The checker's record of one node.
struct node_record {
  cluster_id cluster = {};
  log_mirror log = {};
  node_state before = {};               ///< the state at the last check
  placed_configuration newest = {};     ///< the newest in its log at the last check
  std::optional<promise> promised = {}; ///< stored by an earlier process of this node
  log_index kept = {};            ///< still stored from earlier, even if this process reports less
  log_index replaced = {};        ///< a snapshot replaced a diverged log up to here
  confirmed_state confirmed = {}; ///< confirmed by any of its processes
  log_index reached = {};         ///< highest index in its earlier processes, synced or not
  term_number led = {};           ///< the newest term in which it led
  log_index led_from = {};        ///< the first entry of term `led`
  std::map<member_id, recorded_progress> peers = {}; ///< the peers' progress in term `led`
  std::uint64_t looks = 0;

  /// Returns the last stored index, even if the current process reports less.
  [[nodiscard]] log_index stored_through() const { return std::max(before.durable, kept); }

  /// Returns the index through which the node must have its log after a restart. Ignores a durable
  /// index below `replaced`, which may refer to the old or the new log.
  [[nodiscard]] log_index owed() const {
    return before.durable < replaced ? kept : stored_through();
  }

  /// Updates the record from the current log, and returns the changes.
  log_change look(const observation& o, history& past) {
    const auto stored = owed();
    const bool moves = o.log.base() != log.base();
    const auto chain = moves ? log.chain(stored) : std::nullopt; // only needed for a snapshot
    const auto change = log.look(o.id, o.log, past);
    confirmed = both(confirmed, o.confirmed);
    if (promised) // the difference comes from a restart, not from a log change
      return change;
    if (change.installed) {
      kept = left_by_snapshot(stored, chain, past);
      replaced = o.log.base().index;
    } else if (change.truncated) {
      kept = std::min(kept, change.kept);
    }
    return change;
  }

  /// Records that the node leads, and finds the first entry of its log's last term.
  void begin_term() {
    peers.clear();
    led_from = log.last().index;
    while (log.term(led_from.previous()) == log.last().term)
      led_from = led_from.previous();
  }

  /// Records a restart, and the stored log that the new process must have.
  void returned(const history& past) {
    const auto through = owed();
    if (const auto known = log.chain(through))
      promised = {through, *known, confirmed};
    else // a snapshot that is not stored yet has replaced the entry
      promised = {through, past.committed_chain(through), confirmed};
    kept = through;
    reached = std::max(reached, log.last().index);
    replaced = {};
    before = {.vote = before.stored.vote, .stored = before.stored};
    log = {};
    newest = {};
  }

private:
  /// Returns the index that the node must keep after a snapshot has replaced its log. This is
  /// `stored` if `chain` matches the committed log. Otherwise the node's own commit index limits
  /// it.
  [[nodiscard]] log_index left_by_snapshot(log_index stored, std::optional<std::uint64_t> chain,
                                           const history& past) const {
    const bool agrees = stored <= past.committed_through() && chain == past.committed_chain(stored);
    return agrees ? stored : std::min(stored, before.commit);
  }
};

} // namespace understudy::testing
