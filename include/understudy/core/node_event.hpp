// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy {

/// A member of the committed roster.
struct event_member {
  member_id id = {};
  std::string name = {};
  bool votes = false;

  friend bool operator==(const event_member&, const event_member&) = default;
};

/// Reports a change in a node to the application.
///
/// The fields that end in `_name` hold a `display_name` (members/member_name.hpp).
///
/// A change of `role` that involves neither leading nor campaigning arrives with `voters_changed`
/// or `roster_changed`. Each node that notices `process_ended` emits it once it knows a leader
/// other than `who`, and may repeat it, for example under a new leader.
struct node_event {
  enum class kind : std::uint8_t {
    founded,            ///< this node founded the cluster
    entered,            ///< this node is in the committed roster
    role_changed,       ///< this node began or ceased to lead or to campaign
    leader_changed,     ///< `who` leads now; none: no leader is known
    roster_changed,     ///< the committed roster has changed
    voters_changed,     ///< the committed voters have changed
    settings_differ,    ///< the cluster runs with other settings than given here
    source_changed,     ///< the puller pulls from `who` now
    copies_changed,     ///< the number of nodes that store a write before its reply has changed
    machine_failed,     ///< the state machine stopped applying or serving
    enter_failed,       ///< the node cannot enter; `detail` has the reason
    node_stopped,       ///< an invariant broke, or storage failed: the node is down
    protocol_violation, ///< a peer sent a message that breaks the protocol
    decided,            ///< a decision about seats was made here; `detail` has reason and inputs
    evicted,            ///< this node was evicted, and no longer takes part
    leaving,            ///< this node has reached `step` of its leave
    left,               ///< this node has left, or given up leaving, with `outcome`
    reconciled,    ///< calls taken before a seat or a leader were settled; `detail` counts them
    storage_full,  ///< writes wait until the disk has space; nothing is lost
    storage_ready, ///< the disk has space again, and all waiting writes are stored
    diverged, ///< `who` has applied entries from `index` on differently; see `status().divergences`
    snapshot_warning, ///< this node cannot take a snapshot, or its own snapshots near their limit
    current_state,    ///< nothing has changed: a new subscriber has asked for the node's state
    process_ended,    ///< the process of `who` refuses connections; it can be a false alarm
    types_doubtful,   ///< a `serialize` omits a field, or a type differs from its recorded layout
    storage_slow,     ///< the syncs of this node's disk are slow, or one of them hangs
    storage_fast,     ///< the disk has recovered from `storage_slow`
    machine_resumed,  ///< the state machine serves again, because the cluster agrees with it
  };
  kind what = kind::founded;
  member_id who = {};
  log_index index = {};
  errc code = errc::none;
  std::string detail = {};   ///< human-readable: programs use the other fields
  std::string who_name = {}; ///< empty without `who`

  // The state of the node, in every event.
  std::string node_name = {};
  member_id leader = {};                  ///< none: no leader is known
  std::string leader_name = {};           ///< empty without `leader`
  std::vector<event_member> members = {}; ///< in join order
  std::uint32_t copies = 0; ///< on a leader: number of nodes that store a write before its reply
  enum role role = role::joining;
  bool votes = false; ///< false also for a leader that has no seat yet

  std::optional<enum decision> decision = {}; ///< set in `decided`
  leave_step step = leave_step::none;         ///< set in `leaving`
  std::optional<leave_outcome> outcome = {};  ///< set in `left`
  /// In `evicted`, `enter_failed`, and `decided` for a restore: the node continues under a new id.
  bool enters_again = false;
  /// In `process_ended`: the end of one more process can cost the majority for good.
  bool risks_data = false;
};

} // namespace understudy
