// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks that a node's data and messages keep to their size limits (I15).
///
/// The checker measures uncommitted entries, and entries in flight to a peer or the replica, in its
/// own copy of the log. It ignores the node's accounting.

#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/log_mirror.hpp>
#include <understudy/detail/testing/simulator/node_record.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/seen_counters.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::testing {

namespace detail {

inline void require_room(member_id who, std::string_view what, std::uint64_t now,
                         std::uint64_t most) {
  if (now > most)
    throw invariant_violated{"I15", who,
                             formatted("{}: {}, but the maximum is {}", what, now, most)};
}

/// Checks the entries of one message. A single entry may have any size.
inline void check_batch(member_id who, std::string_view what, const entry_run& batch,
                        std::size_t entries_max, std::size_t bytes_max) {
  require_room(who, what, batch.size(), entries_max);
  std::size_t bytes = 0;
  for (const auto& e : batch)
    bytes += e.weight_bytes();
  if (batch.size() > 1)
    require_room(who, "bytes of " + std::string{what}, bytes, bytes_max);
}

/// Returns the last index of the leader's log, up to `newest`, that has reached the peer.
[[nodiscard]] inline log_index arrived(const log_mirror& log, const progress& peer,
                                       const node_record& theirs, log_index newest) {
  auto at = std::max(peer.match(), std::min(theirs.log.last().index, newest));
  // Entries up to the peer's base are committed. Later entries may come from another leader.
  while (at > peer.match() && at > theirs.log.base().index && theirs.log.chain(at) != log.chain(at))
    at = at.previous();
  // Entries lost in a crash count as arrived, because the leader may not know of the crash yet.
  return std::max(at, std::min(theirs.reached, newest));
}

/// Checks the size of a leader's uncommitted commands. The last command may exceed the limit.
inline void check_uncommitted(const observation& o, const log_mirror& log, log_index led_from) {
  const auto committed = std::max(o.commit, led_from.previous());
  auto newest = log.last().index;
  while (newest > committed && !o.log.at(newest).as<command>())
    newest = newest.previous();
  if (newest > committed)
    require_room(o.id, "bytes of uncommitted commands",
                 log.weight_between(committed, newest.previous()).commands,
                 o.limits->uncommitted_bytes_max - 1);
}

} // namespace detail

/// Checks the data that the node holds.
inline void check_sizes(const observation& o, const node_record& n, seen_counters& counters) {
  for (const auto& h : o.holdings)
    detail::require_room(o.id, h.what, h.now, h.most);
  if (!o.limits)
    return;
  // A snapshot replaces the entries that it covers, so the replica never receives them.
  const auto taken = std::max(o.applied, o.image ? o.image->at.index : log_index{});
  const auto in_hand = o.handed > taken ? o.handed - taken : 0;
  detail::require_room(o.id, "entries that the replica has to apply", in_hand,
                       o.limits->apply_window);
  counters.replicas_busy += in_hand == o.limits->apply_window ? 1 : 0;
  if (o.peers)
    detail::check_uncommitted(o, n.log, n.led_from);
}

/// Checks the entries that a leader has sent to a peer and that have not arrived. A window with any
/// space takes one more message, so it may overflow by that much. `theirs` is null if the peer was
/// never seen.
inline void check_window(const observation& o, const log_mirror& log, const progress& peer,
                         const node_record* theirs, seen_counters& counters) {
  const auto newest = peer.next().previous();
  if (peer.mode() != flow::replicate || peer.match() < log.base().index || peer.match() >= newest
      || newest > log.last().index)
    return;
  const auto from = theirs ? detail::arrived(log, peer, *theirs, newest) : peer.match();
  const auto& limits = *o.limits;
  const auto entries = newest - from;
  detail::require_room(o.id, "entries in flight to a peer", entries,
                       limits.window_entries - 1 + limits.append_entries_max);
  const auto bytes = log.weight_between(from, newest).all;
  const auto last = log.weight_between(newest.previous(), newest).all;
  detail::require_room(o.id, "bytes in flight to a peer", bytes,
                       limits.window_bytes - 1
                           + std::max<std::uint64_t>(limits.append_bytes_max, last));
  counters.windows_full += entries >= limits.window_entries || bytes >= limits.window_bytes ? 1 : 0;
}

/// Checks a message that the node sends.
inline void check_size(const observation& o, const letter& sent) {
  if (!o.limits)
    return;
  const auto& limits = *o.limits;
  if (const auto* news = sent.what.as<append_entries>()) {
    detail::check_batch(o.id, "entries in a message", news->entries, limits.append_entries_max,
                        limits.append_bytes_max);
  } else if (const auto* answer = sent.what.as<pull_reply>()) {
    detail::check_batch(o.id, "entries for a puller", answer->entries, limits.window_entries,
                        limits.append_bytes_max);
    if (answer->chunk)
      detail::require_room(o.id, "bytes of a snapshot for a puller", answer->chunk->data.size(),
                           limits.snapshot_chunk_bytes);
  } else if (const auto* piece = sent.what.as<install_snapshot>()) {
    detail::require_room(o.id, "bytes of a snapshot in a message", piece->chunk.data.size(),
                         limits.snapshot_chunk_bytes);
  }
}

} // namespace understudy::testing
