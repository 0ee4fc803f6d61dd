// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the leader's entries and snapshots to its peers (§5.3, §7).

#include <understudy/core/messages.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/progress.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy {

/// Replicates the log to all voters, and to the claimants of a seat. Claimants count in no quorum.
class replication {
public:
  /// Adds and drops peers so that they are the voters of both halves and the claimants.
  void choose_peers(core_state& state, const std::vector<member_id>& claimants, instant now) {
    auto wanted = all_voters(*state.newest().content);
    wanted.insert(wanted.end(), claimants.begin(), claimants.end());
    std::erase_if(peers_, [&](const auto& p) { return !std::ranges::contains(wanted, p.first); });
    for (auto id : wanted) {
      if (id == state.self || find(id))
        continue;
      const auto lower = std::ranges::lower_bound(peers_, id, {}, id_of);
      auto& peer
          = peers_.emplace(lower, id, progress{++state.streams, state.log.last().index})->second;
      peer.last_answer = now; // a grace period of one timeout for the first reply
    }
  }

  [[nodiscard]] const progress* find(member_id id) const {
    const auto found = std::ranges::find(peers_, id, id_of);
    return found == peers_.end() ? nullptr : &found->second;
  }

  [[nodiscard]] const progress_list& peers() const { return peers_; }

  /// Sends each peer as much as it can take now. `read_round` is the newest round of heartbeats,
  /// which must reach all peers.
  void send(core_state& state, generation read_round, instant now, outbox& out) {
    for (auto& [id, peer] : peers_) {
      if (peer.mode() != flow::snapshot && peer.next() <= state.log.oldest())
        peer.begin_snapshot(state.image);
      if (peer.mode() == flow::snapshot)
        send_chunks(id, peer, state, now, out);
      const bool sent = send_entries(id, peer, state, read_round, now, out);
      if (!sent && (now >= due_at(peer, state) || peer.round_sent < read_round))
        send_append(id, peer, state, {}, read_round, now, out);
    }
  }

  /// Takes a reply to `append_entries`. Returns false if it belongs to an earlier stream.
  bool on(member_id from, const append_reply& m, const core_state& state, instant now) {
    auto* peer = current(from, m.stream);
    if (!peer)
      return false;
    answered(*peer, now);
    peer->unfit = m.unfit;
    if (m.accepted && m.read_round >= peer->read_round) // early replies overtake the others
      note_load(*peer, m, now);
    peer->full = m.accepted && m.match < m.hint.index;
    peer->space = m.space;
    peer->read_round = std::max(peer->read_round, m.read_round);
    if (m.accepted)
      peer->accepted(std::min(m.match, state.log.last().index), m.attempt);
    else // entries before the oldest cannot be compared, so the peer then needs a snapshot (N6)
      peer->refused(
          std::min(m.hint.index, state.log.agreement_at_most(m.hint.index, m.hint.term).index),
          m.attempt);
    return true;
  }

  /// Takes a reply to `install_snapshot`.
  void on(member_id from, const snapshot_reply& m, instant now) {
    auto* peer = current(from, m.stream);
    if (!peer)
      return;
    answered(*peer, now);
    if (peer->mode() != flow::snapshot || m.key != peer->image()->key())
      return;
    if (m.done)
      peer->snapshot_done();
    else if (m.received <= peer->image()->size())
      peer->chunks().confirmed(m.received, now);
  }

  void lost(member_id who) {
    const auto found = std::ranges::find(peers_, who, id_of);
    if (found == peers_.end())
      return;
    auto& peer = found->second;
    peer.link_lost = true;
    peer.commit_sent = {}; // the messages on the broken connection may be lost
    peer.round_sent = {};
    peer.lost_track();
  }

  /// Returns the newest round of heartbeats that a quorum has echoed. Only peers known to hold the
  /// log up to `having` count. The leader's echo, `own`, counts in the halves that list the leader.
  [[nodiscard]] generation echoed_by_quorum(const core_state& state, generation own,
                                            log_index having = {}) const {
    return quorum_value(*state.newest().content, [&](member_id id) {
      const auto* peer = find(id);
      if (id == state.self)
        return own;
      return peer && peer->match() >= having ? peer->read_round : generation{};
    });
  }

  /// Returns true unless the disks known to be full prevent a commit (D5), or the log is full.
  /// A disk with less space than `needed` counts as full.
  [[nodiscard]] bool can_store(const core_state& state, log_space needed) const {
    if (state.log_is_full)
      return false;
    return quorum_of(*state.newest().content, [&](member_id id) {
      const auto* peer = find(id);
      return id == state.self ? !state.durable.is_full() && state.durable.space() <= needed
                              : !peer || (!peer->full && peer->space <= needed);
    });
  }

  /// The peers learn without `commit_delay` that the entries up to `index` are committed.
  void hurry_through(log_index index) { urgent_through_ = std::max(urgent_through_, index); }

  /// Returns when the next heartbeat or commit index is due.
  [[nodiscard]] instant deadline(const core_state& state) const {
    auto soonest = instant::max();
    for (const auto& [id, peer] : peers_)
      soonest = std::min(soonest, due_at(peer, state));
    return soonest;
  }

private:
  static constexpr auto id_of = &progress_list::value_type::first;

  [[nodiscard]] instant due_at(const progress& peer, const core_state& state) const {
    if (peer.commit_sent >= std::min(state.commit(), previous_of(peer, state)))
      return peer.last_sent + state.options.heartbeat;
    if (peer.commit_sent < urgent_through_)
      return peer.last_sent;
    return peer.last_sent + std::min(state.options.commit_delay, state.options.heartbeat);
  }

  progress* current(member_id from, generation stream) {
    const auto found = std::ranges::find(peers_, from, id_of);
    return found != peers_.end() && found->second.stream() == stream ? &found->second : nullptr;
  }

  static void answered(progress& peer, instant now) {
    peer.last_answer = now;
    peer.answered = true;
    peer.link_lost = false;
  }

  static void note_load(progress& peer, const append_reply& m, instant now) {
    peer.loading = m.loading;
    peer.busy_since = m.busy ? peer.busy_since.value_or(now) : std::optional<instant>{};
    if (!peer.loading || m.match > peer.match()) // a loading peer reports no time
      peer.sync_time = m.sync_time;
  }

  bool send_entries(member_id id, progress& peer, core_state& state, generation read_round,
                    instant now, outbox& out) {
    const auto& o = state.options;
    bool any = false;
    peer.messages().measure(detail::scaled(o.suspect_after, detail::factors::entry_backlog), now);
    while (peer.next() <= state.log.last().index && peer.next() > state.log.oldest()
           && peer.has_room(o.window_entries, usable_bytes(o))) {
      auto part
          = state.entries_from(peer.next(), state.log.last().index, o.append_entries_max,
                               std::min(o.append_bytes_max, peer.messages().limit().bytes / 2 + 1));
      if (!part)
        break;
      send_append(id, peer, state, std::move(*part), read_round, now, out);
      any = true;
    }
    peer.messages().begin_round(now);
    return any;
  }

  /// Leaves an eighth of `window_bytes` free, which is the size of a connection's queue by default.
  static std::size_t usable_bytes(const core_options& o) {
    return o.window_bytes - o.window_bytes / 8;
  }

  /// Returns the index of the entry before the next one to send to `peer`.
  static log_index previous_of(const progress& peer, const core_state& state) {
    return std::max(peer.next().previous(), state.log.oldest());
  }

  /// Sends `part`, or a heartbeat if it is empty. The reply to a heartbeat answers a lost probe as
  /// well. A peer that receives a snapshot also receives heartbeats, because reads and contact
  /// depend on them.
  void send_append(member_id id, progress& peer, const core_state& state, entry_run&& part,
                   generation read_round, instant now, outbox& out) {
    const auto previous = previous_of(peer, state);
    std::size_t bytes = 0;
    for (const auto& e : part)
      bytes += e.weight_bytes();
    const auto last = part.empty() ? previous : part.back().index;
    peer.sent(last, part.size(), bytes);
    peer.last_sent = now;
    peer.commit_sent = std::min(state.commit(), last);
    peer.round_sent = read_round;
    out.send(id, append_entries{.term = state.term(),
                                .previous = state.log.position_at(previous),
                                .entries = std::move(part),
                                .commit = state.commit(),
                                .stream = peer.stream(),
                                .attempt = peer.attempt(),
                                .read_round = read_round});
  }

  UNDERSTUDY_RARE static void send_chunks(member_id id, progress& peer, core_state& state,
                                          instant now, outbox& out) {
    const auto& o = state.options;
    auto& window = peer.chunks();
    window.look_for_loss(peer.last_answer, o.suspect_after, o.heartbeat, now);
    // A replaced snapshot is of use only to a peer that has a part of it, and with its entries.
    if (peer.image() != state.image
        && (window.next() == 0 || peer.image()->at.index < state.log.oldest()
            || now - peer.last_answer > transfer_patience))
      peer.begin_snapshot(state.image);
    if (peer.full || state.withholds_snapshot()) // a full disk could not store the snapshot
      return;
    const auto bytes_max = std::min(usable_bytes(o), 32 * o.snapshot_chunk_bytes);
    while (window.has_room(peer.image()->size(), bytes_max)) {
      auto chunk = state.reads.chunk(peer.image(), window.next(), o.snapshot_chunk_bytes);
      if (!chunk)
        return;
      window.sent(chunk->data.size(), now);
      out.send(id, install_snapshot{state.term(), std::move(*chunk), peer.stream()});
    }
  }

  progress_list peers_;
  log_index urgent_through_;
};

} // namespace understudy
