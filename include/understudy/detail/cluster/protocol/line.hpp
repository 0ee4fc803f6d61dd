// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/channel.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/known_roster.hpp>
#include <understudy/detail/cluster/protocol/peer_register.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>

#include <optional>
#include <string>

namespace understudy::protocol {

/// One connection of a switchboard.
struct line {
  channel end;
  std::optional<endpoint> dialed; ///< none: the peer opened the connection
  instant since;                  ///< start of the handshake, or its end if `peer` is set
  member_id peer = {};
  bool listens = true;
  bool is_probe = false;      ///< see `dial_plan::probe`
  bool is_for_node = false;   ///< too few files are left for a client
  bool is_for_client = false; ///< the peer may belong to another user, and proves no key
  std::optional<start_report> starts = {}; ///< of the peer, if both peers compare them
  peer_register::reader told = {};         ///< tracks the records that were sent to the peer
};

/// Returns true if `older` stays and `newer` is closed, of two connections to one peer. If two
/// processes connect to each other at the same time, both keep the connection that the smaller id
/// has opened. Otherwise the newer connection stays, because the peer would not have replaced a
/// working one. The connections may have crossed if `older` was established after `recent`,
/// unless they lead to different starts of the peer.
[[nodiscard]] inline bool outlives(const line& older, const line& newer, bool is_smaller,
                                   instant recent) {
  return older.since > recent && older.starts == newer.starts
         && older.dialed.has_value() != newer.dialed.has_value()
         && older.dialed.has_value() == is_smaller;
}

/// Returns true if the peer calls itself a client, and is not yet identified.
[[nodiscard]] inline bool is_new_client(const line& l) {
  return !l.peer && !l.dialed && l.end.has_met() && l.end.theirs().role == peer_role::client;
}

/// Returns true if the peer has shown fewer starts than `newer`.
[[nodiscard]] inline bool has_fewer_starts(const line& l, const start_list& newer) {
  return l.starts && l.starts->starts.count() < newer.count();
}

/// Returns a human-readable name of the peer.
[[nodiscard]] inline std::string describe(const line& l, const known_roster& roster) {
  if (l.peer || l.starts)
    return "member " + roster.name_of(l.end.theirs());
  return l.dialed ? host_and_port(*l.dialed) : "an unidentified peer";
}

} // namespace understudy::protocol
