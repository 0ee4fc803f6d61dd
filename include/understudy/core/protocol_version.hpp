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

#include <cstdint>

namespace understudy {

/// The newest protocol version that this release knows.
inline constexpr std::uint32_t protocol_newest = 11;

/// The first version that a configuration can name, and whose leaders take `use_protocol_version`.
inline constexpr std::uint32_t protocol_in_use_since = 6;
/// The first version whose leaders take `amend_rules`. Other members need not know it.
inline constexpr std::uint32_t amendments_since = 6;
/// The first version in which a stored reply has the index of its command.
inline constexpr std::uint32_t reply_indexes_since = 6;
/// The first version whose configurations and requests to enter have zones.
inline constexpr std::uint32_t zones_since = 6;
/// The first version with the entry `resume_session`.
inline constexpr std::uint32_t resumed_sessions_since = 6;
/// The first version with the entry `keep_session`, and with the expiry of sessions in snapshots.
inline constexpr std::uint32_t kept_sessions_since = 6;
/// The first version whose releases all read version 2 of a backup.
inline constexpr std::uint32_t dated_backups_since = 6;
/// The first version whose snapshots have the digest of all applied entries.
inline constexpr std::uint32_t stored_digests_since = 7;
/// The first version whose configurations tell lasting pins from temporary pins.
inline constexpr std::uint32_t lasting_pins_since = 7;
/// The first version whose configurations mark the members that have announced a stop.
inline constexpr std::uint32_t stop_marks_since = 8;
/// The first version whose members all load a state that is nested deeper than a request may be.
inline constexpr std::uint32_t deep_states_since = 8;
/// The first version whose digests include the results of a command that carries other commands.
inline constexpr std::uint32_t carried_digests_since = 9;
/// The first version whose configurations have the layout of the state machine's types.
inline constexpr std::uint32_t layouts_since = 9;
/// The first version whose leaders give read indexes. Other members need not know it.
inline constexpr std::uint32_t read_indexes_since = 9;

namespace detail {
/// The first version in which an absent voter loses its seat at once. It has `shutdown_report`, and
/// the setting `keep_seats`.
inline constexpr std::uint32_t quick_seats_since = 10;
/// The first version whose members vote on a layout without its queries, and declare their
/// commands.
inline constexpr std::uint32_t command_counts_since = 10;
/// The first version in which a member opens its session even if `sessions_max` is reached.
inline constexpr std::uint32_t member_sessions_since = 11;
} // namespace detail

/// The first version with `stop_report` and `silence_report`. Other members need not know it.
inline constexpr std::uint32_t stop_reports_since = 8;

/// The first version whose sources take `pull_more`. Other members need not know it.
inline constexpr std::uint32_t pull_streams_since = 6;

/// The first version whose leaders take `turn_request`. Other members need not know it.
inline constexpr std::uint32_t snapshot_turns_since = 6;

/// The first version whose nodes restore a backup together.
inline constexpr std::uint32_t restores_since = 6;

/// The first version with `relayed` and `relayed_requests`. Other members need not know it.
inline constexpr std::uint32_t relays_since = 6;

/// The first version that relays requests to enter. Other members need not know it.
inline constexpr std::uint32_t relayed_entries_since = 7;

/// The first version whose voters test their links to each other. Other members need not know it.
inline constexpr std::uint32_t voter_links_since = 7;

/// Returns the version that a cluster uses if its members know `known`. Versions 2 to 5 have the
/// entries and snapshots of version 1.
[[nodiscard]] constexpr std::uint32_t protocol_to_use(std::uint32_t known) {
  return known < protocol_in_use_since ? 1 : known;
}

/// A backup names its service.
inline constexpr std::uint32_t named_backups_since = 7;

} // namespace understudy
