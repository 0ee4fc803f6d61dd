// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes pulled entries and received snapshots to the log. This runs in the raft core, the log's
/// only writer.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/snapshot_intake.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

namespace understudy {

/// Stores data that other members have committed, and reports the next position to its senders.
///
/// A pull starts at the commit index. A former voter may have entries after it. They are dropped
/// only if a committed entry conflicts with them.
class pull_intake {
public:
  explicit pull_intake(const core_options& limits) : chunks_{limits.election_timeout_max} {}

  void on(pulled_entries& m, core_state& state) {
    ++pieces_;
    if (!state.agrees_at(m.previous))
      return;
    const auto agreed = state.merge(m.previous, m.entries);
    state.advance_commit(std::min({m.commit, agreed, state.log.last().index}));
  }

  void on(const pulled_chunk& m, const core_state& state, instant now, outbox& out) {
    ++pieces_;
    take(m.chunk, state, now, out);
  }

  /// Takes a chunk from the leader of the current term.
  void on(member_id leader, const install_snapshot& m, core_state& state, instant now,
          outbox& out) {
    sender_ = {leader, {.term = m.term, .key = m.chunk.key, .stream = m.stream}};
    take(m.chunk, state, now, out);
    confirm(state, out);
  }

  /// Takes the snapshot writer's reply, and installs a whole snapshot.
  void on(chunk_stored& m, core_state& state, instant now, outbox& out) {
    const auto key = chunks_.key();
    const auto accepted = chunks_.accepted();
    if (auto whole = chunks_.on(m, now, out))
      state.install(std::move(whole), out);
    has_news_ = true;
    const bool has_changed = chunks_.key() != key || chunks_.accepted() != accepted;
    if (has_changed && sender_.id && sender_.reply.term == state.term() && sender_.reply.key == key)
      confirm(state, out);
  }

  /// Returns true if the node needs a snapshot that has not arrived as a whole.
  [[nodiscard]] bool half_installed(instant now) const {
    return chunks_.key() != snapshot_key{} || chunks_.pauses(now);
  }

  [[nodiscard]] incoming_snapshot incoming() const { return chunks_.progress(); }

  /// Returns the key of the partial snapshot; empty if there is none.
  [[nodiscard]] snapshot_key partial() const { return chunks_.key(); }

  /// Reports the next position to the puller, once the pulled data is durable.
  void report(const core_state& state, instant now, outbox& out) {
    chunks_.committed(state.needs_snapshot_after(), out);
    if (pieces_ > 0 || (has_news_ && waiting_.empty()))
      waiting_.push_back({state.durable.covering(), chunks_.sent(), std::exchange(pieces_, 0)});
    has_news_ = false;
    if (waiting_.empty() || !is_stored(waiting_.front(), state) || chunks_.pauses(now))
      return;
    const auto at = std::min(state.commit(), state.durable.acknowledged());
    const auto term = state.log.term_at(at);
    if (!term)
      return; // the snapshot that has replaced these entries is not durable yet
    stored_through done{{at, *term}, at, chunks_.key(), chunks_.received(), 0};
    for (; !waiting_.empty() && is_stored(waiting_.front(), state); waiting_.pop_front())
      done.pieces += waiting_.front().pieces;
    out.tell(done);
  }

private:
  /// Pulled data whose report waits for a write of the log, and for a number of stored chunks.
  struct unreported {
    generation write;
    std::uint64_t chunks;
    std::uint32_t pieces;
  };

  /// The leader that sent the last chunk, and the constant part of the reply to it.
  struct sender {
    member_id id = {};
    snapshot_reply reply = {.term = {}};
  };

  void take(const snapshot_chunk& chunk, const core_state& state, instant now, outbox& out) {
    if (chunk.key.at.index > state.needs_snapshot_after())
      chunks_.take(chunk, now, out);
  }

  void confirm(core_state& state, outbox& out) const {
    auto reply = sender_.reply;
    reply.done = reply.key.at.index <= state.commit();
    reply.received = chunks_.key() == reply.key ? chunks_.accepted() : 0;
    if (reply.done)
      state.durable.send_when_durable(out, sender_.id, reply);
    else // this reply confirms nothing durable, so a full disk need not cause resent chunks
      state.durable.send_when_voted(out, sender_.id, reply);
  }

  [[nodiscard]] bool is_stored(const unreported& what, const core_state& state) const {
    return state.durable.is_durable(what.write) && chunks_.answered() >= what.chunks;
  }

  snapshot_intake chunks_;
  sender sender_;
  std::deque<unreported> waiting_;
  std::uint32_t pieces_ = 0; ///< pulled since the last `report`
  bool has_news_ = true;     ///< the puller needs a position, as it does at startup
};

} // namespace understudy
