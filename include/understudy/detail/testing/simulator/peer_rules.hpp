// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks a leader's record of its peers. The record must match the peer's store (I3b, I13, I14),
/// and the data in flight is limited (I15).

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/node_record.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/seen_counters.hpp>
#include <understudy/detail/testing/simulator/size_rules.hpp>

#include <map>
#include <string>

namespace understudy::testing {

/// Returns true if the node has stored the entries of `log` up to `i`. Entries that either log has
/// compacted were compared when they were committed.
[[nodiscard]] inline bool has_stored(const node_record& who, const log_mirror& log, log_index i) {
  if (who.stored_through() < i)
    return false;
  const auto theirs = who.log.chain(i);
  const auto wanted = log.chain(i);
  return !theirs || !wanted || *theirs == *wanted;
}

/// Checks that a leader's record of a peer is consistent and only grows (I13).
inline void check_progress(const observation& o, const recorded_progress& before,
                           const recorded_progress& now) {
  const bool fell = now.stream == before.stream && now.match < before.match;
  if (fell || now.match >= now.next || now.match > o.log.last().index)
    throw invariant_violated{
        "I13", o.id,
        formatted("the leader's record of a peer is wrong: match {} after {}, next {}",
                  now.match.value, before.match.value, now.next.value)};
}

/// Checks that a peer has stored every entry credited to it (I3b, I14). A peer that is in another
/// term by now is exempt. `peer` is null if it was never seen.
inline void check_credit(const observation& o, const log_mirror& log, const node_record* peer,
                         log_index match) {
  const bool follows = peer && peer->before.vote.term == o.vote.term;
  if (!peer || (follows && !has_stored(*peer, log, match)))
    throw invariant_violated{
        "I14", o.id,
        formatted("the leader credits a peer with entry {}, which the peer has not stored",
                  match.value)};
}

/// Checks a leader's records of all its peers. Only the leader changes them, so unchanged records
/// are skipped. `nodes` contains all nodes.
inline void check_peers(node_record& n, const observation& o,
                        const std::map<member_id, node_record>& nodes, seen_counters& counters) {
  for (const auto& [id, peer] : *o.peers) {
    auto& known = n.peers[id];
    const recorded_progress now{peer.stream(), peer.match(), peer.next()};
    if (now == known)
      continue;
    const auto other = nodes.find(id);
    const auto* theirs = other == nodes.end() ? nullptr : &other->second;
    check_progress(o, known, now);
    if (now.match != (now.stream == known.stream ? known.match : log_index{}))
      check_credit(o, n.log, theirs, now.match);
    if (o.limits)
      check_window(o, n.log, peer, theirs, counters);
    known = now;
  }
}

} // namespace understudy::testing
