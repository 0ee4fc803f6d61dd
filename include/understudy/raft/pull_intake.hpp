// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes pulled data to the log. This runs in the raft core, the log's only writer.

#include <understudy/core/notices.hpp>
#include <understudy/raft/core_state.hpp>
#include <understudy/raft/snapshot_intake.hpp>

#include <algorithm>
#include <utility>

namespace understudy {

/// Stores entries that other members have committed, and reports the next position to the puller.
///
/// A pull starts at the commit index. A former voter may have entries after it. They are dropped
/// only if a committed entry conflicts with them.
class pull_intake {
public:
  explicit pull_intake(const core_options& limits)
      : chunks_{limits.snapshot_bytes_max, limits.election_timeout_max} {}

  void on(pulled_entries& m, core_state& state) {
    to_report_ = true;
    if (!state.agrees_at(m.previous))
      return;
    const auto agreed = state.merge(m.previous, m.entries);
    state.advance_commit(std::min({m.commit, agreed, state.log.last().index}));
  }

  /// Takes a snapshot chunk from a source or from the leader.
  void on(const snapshot_chunk& chunk, core_state& state, instant now, outbox& out) {
    to_report_ = true;
    if (chunk.key.at.index <= state.commit())
      return;
    if (auto whole = chunks_.take(chunk, now))
      state.install(std::move(whole), out);
  }

  /// Returns the number of bytes received of the snapshot `key`.
  [[nodiscard]] std::uint64_t received(const snapshot_key& key) const {
    return chunks_.key() == key ? chunks_.received() : 0;
  }

  /// Returns true if a snapshot has arrived in part.
  [[nodiscard]] bool half_installed() const { return chunks_.received() > 0; }

  /// Reports the next position to the puller, once the pulled data is durable.
  void report(const core_state& state, outbox& out) {
    if (chunks_.key().at.index <= state.commit())
      chunks_.forget(); // committed entries have made the snapshot unnecessary
    if (!to_report_ || !state.durable.is_durable(state.durable.covering()))
      return;
    to_report_ = false;
    const auto at = state.commit();
    out.tell(stored_through{.last = {at, state.log.term_at(at).value_or(term_number{})},
                            .commit = at,
                            .resume = chunks_.key(),
                            .received = chunks_.received()});
  }

private:
  snapshot_intake chunks_;
  bool to_report_ = true; ///< the puller waits for a position, as it does at startup
};

} // namespace understudy
