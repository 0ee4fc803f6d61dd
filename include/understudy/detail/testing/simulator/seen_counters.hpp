// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace understudy::testing {

/// Counts the situations that the checker observed in a run.
struct seen_counters {
  std::uint64_t elections = 0;          ///< terms that had a leader
  std::uint64_t contested = 0;          ///< terms with several candidates
  std::uint64_t truncations = 0;        ///< logs that lost an uncommitted tail
  std::uint64_t installs = 0;           ///< logs that a snapshot replaced
  std::uint64_t joint = 0;              ///< committed joint configurations
  std::uint64_t growth = 0;             ///< voter changes that removed no voter
  std::uint64_t swaps = 0;              ///< voter changes that removed and added voters
  std::uint64_t shrinking = 0;          ///< voter changes that only removed voters
  std::uint64_t abandoned = 0;          ///< voter changes that were abandoned halfway
  std::uint64_t listener_elections = 0; ///< terms won by a node without a vote
  std::uint64_t listener_campaigns = 0; ///< campaigns of nodes without a vote
  std::uint64_t steps_for_dead = 0;     ///< swaps in which an evicted member lost its vote
  std::uint64_t steps_for_leaving = 0;  ///< swaps in which a leaving member lost its vote
  std::uint64_t steps_for_pinned = 0;   ///< swaps in which a pinned member lost its vote
  std::uint64_t leaders_seated = 0;     ///< leaders that had no vote and received one
  std::uint64_t windows_full = 0;       ///< observations of a full window to a peer
  std::uint64_t replicas_busy = 0;      ///< observations of a full apply window
  std::uint64_t versions = 0;           ///< committed changes to a newer state machine version
  std::uint64_t raises = 0;             ///< committed raises of the data of an earlier release
  std::uint64_t protocols = 0;          ///< other committed changes to a newer protocol version
  std::uint64_t lease_reads = 0;        ///< reads that a leader served under its lease
  std::uint64_t entries_from_files = 0; ///< messages with entries that had left the memory
  std::uint64_t replaced_chunks = 0;    ///< chunks of a snapshot that their source had replaced
  std::uint64_t pulls_ahead = 0;        ///< requests for further replies to a pull
  std::uint64_t turns = 0;              ///< granted turns to write a snapshot

  /// Counts a message of a node whose memory has the entries after `base`.
  void count_sent(const peer_message& what, log_index base, const snapshot* newest) {
    const auto count_entries = [&](const entry_run& all) {
      entries_from_files += !all.empty() && all.front().index <= base ? 1 : 0;
    };
    const auto count_chunk = [&](const snapshot_chunk& chunk) {
      replaced_chunks += newest && chunk.key != newest->key() ? 1 : 0;
    };
    if (const auto* news = what.as<append_entries>())
      count_entries(news->entries);
    else if (const auto* piece = what.as<install_snapshot>())
      count_chunk(piece->chunk);
    else if (const auto* pulled = what.as<pull_reply>())
      pulled->chunk ? count_chunk(*pulled->chunk) : count_entries(pulled->entries);
    else if (const auto* turn = what.as<turn_reply>())
      turns += turn->granted ? 1 : 0;
    pulls_ahead += what.is<pull_more>() ? 1 : 0;
  }

  /// Counts the change between two consecutive committed configurations under `leader`.
  void count_change(const configuration& from, const configuration& to, member_id leader) {
    joint += to.joint() && !from.joint() ? 1 : 0;
    versions += to.machine_version > from.machine_version ? 1 : 0;
    if (to.protocol_version > from.protocol_version)
      ++(from.awaits_raise() ? raises : protocols);
    if (!from.joint() || to.joint())
      return;
    if (to.voters == from.outgoing) {
      ++abandoned;
      return;
    }
    const auto lacks = [](const std::vector<member_id>& some, const std::vector<member_id>& in) {
      return std::ranges::any_of(some,
                                 [&](member_id id) { return !std::ranges::contains(in, id); });
    };
    const bool gained = lacks(to.voters, from.outgoing);
    const bool lost = lacks(from.outgoing, to.voters);
    ++(!lost ? growth : gained ? swaps : shrinking);
    leaders_seated
        += std::ranges::contains(to.voters, leader) && !std::ranges::contains(from.outgoing, leader)
               ? 1
               : 0;
    if (gained && lost)
      count_step_in(from, to);
  }

  /// Counts the voters replaced between the joint configuration `from` and `to`, by reason.
  void count_step_in(const configuration& from, const configuration& to) {
    for (const auto& m : to.members) {
      if (!std::ranges::contains(from.outgoing, m.id) || std::ranges::contains(to.voters, m.id))
        continue;
      steps_for_dead += m.status == standing::evicted ? 1 : 0;
      steps_for_leaving += m.status == standing::leaving ? 1 : 0;
      steps_for_pinned += m.pinned ? 1 : 0;
    }
  }

  seen_counters& operator+=(const seen_counters& other) {
    elections += other.elections;
    contested += other.contested;
    truncations += other.truncations;
    installs += other.installs;
    joint += other.joint;
    growth += other.growth;
    swaps += other.swaps;
    shrinking += other.shrinking;
    abandoned += other.abandoned;
    listener_elections += other.listener_elections;
    listener_campaigns += other.listener_campaigns;
    steps_for_dead += other.steps_for_dead;
    steps_for_leaving += other.steps_for_leaving;
    steps_for_pinned += other.steps_for_pinned;
    leaders_seated += other.leaders_seated;
    windows_full += other.windows_full;
    replicas_busy += other.replicas_busy;
    versions += other.versions;
    raises += other.raises;
    protocols += other.protocols;
    lease_reads += other.lease_reads;
    entries_from_files += other.entries_from_files;
    replaced_chunks += other.replaced_chunks;
    pulls_ahead += other.pulls_ahead;
    turns += other.turns;
    return *this;
  }
};

} // namespace understudy::testing
