// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The protocol version of this release, and the versions that changed replicated data.
///
/// Two peers agree on a version for each connection. That is not enough for log entries and
/// snapshots, because every member must read them and derive the same state. So the configuration
/// has a protocol version in use. A new kind of entry, a new snapshot format or a new rule of the
/// roster applies only if `configuration::protocol_version` is at least its constant in this file.
///
/// A new cluster uses the newest version that all its founders know. Later, only the admin request
/// `use_protocol_version` raises it. Until then a member can return to its previous release.
///
/// Stored data can have any earlier version. A node replays it with the rules of that version, and
/// the leader raises the cluster to `protocol_oldest` before it serves.

#include <cstdint>

namespace understudy {

/// The newest protocol version that this release knows.
inline constexpr std::uint32_t protocol_newest = 13;
/// The oldest version that peers may use, and in which a cluster serves.
inline constexpr std::uint32_t protocol_oldest = 12;
/// The release that can update a cluster from any earlier version to `protocol_oldest`.
inline constexpr const char* release_of_oldest_protocol = "0.11.0";

/// The first version that a configuration can name.
inline constexpr std::uint32_t protocol_in_use_since = 6;
/// The first version in which a stored reply has the index of its command.
inline constexpr std::uint32_t reply_indexes_since = 6;
/// The first version whose configurations have zones.
inline constexpr std::uint32_t zones_since = 6;
/// The first version with the entry `resume_session`.
inline constexpr std::uint32_t resumed_sessions_since = 6;
/// The first version with the entry `keep_session`, and with the expiry of sessions in snapshots.
inline constexpr std::uint32_t kept_sessions_since = 6;
/// The first version whose snapshots have the digest of all applied entries.
inline constexpr std::uint32_t stored_digests_since = 7;
/// The first version whose configurations tell lasting pins from temporary pins.
inline constexpr std::uint32_t lasting_pins_since = 7;
/// The first version whose digests include the results of a command that carries other commands.
inline constexpr std::uint32_t carried_digests_since = 9;
/// The first version whose configurations have the layout of the state machine's types.
inline constexpr std::uint32_t layouts_since = 9;

namespace detail {
/// The first version whose members vote on a layout without its queries, and declare their
/// commands.
inline constexpr std::uint32_t command_counts_since = 10;
/// The first version in which a member opens its session even if `sessions_max` is reached.
inline constexpr std::uint32_t member_sessions_since = 11;
/// The first version that decides the versions of the structures: see
/// versions/structure_numbers.hpp.
inline constexpr std::uint32_t structures_follow_since = 12;
/// The first version in which voters with directories keep all other members pinned.
inline constexpr std::uint32_t durable_seats_since = 12;

/// The first version in which the entry `purge_history` has its effect.
inline constexpr std::uint32_t purges_since = 12;
/// The first version whose replies are canonical, so that different digests prove a fault. It also
/// has the entries that compare states and restart the digests, and backups with marks.
inline constexpr std::uint32_t proofs_since = 12;

/// The first version in which a failure has its cause and its texts in fields.
inline constexpr std::uint32_t reasons_since = 13;
/// The first version in which the changes of a refused command are taken back.
inline constexpr std::uint32_t undone_refusals_since = 13;
/// The first version in which a difference of the states alone stops a member or a replay.
inline constexpr std::uint32_t state_verdicts_since = 13;
} // namespace detail

/// Returns the version that a cluster uses if its members know `known`. Versions 2 to 5 have the
/// entries and snapshots of version 1.
[[nodiscard]] constexpr std::uint32_t protocol_to_use(std::uint32_t known) {
  return known < protocol_in_use_since ? 1 : known;
}

/// A backup names its service.
inline constexpr std::uint32_t named_backups_since = 7;

} // namespace understudy
