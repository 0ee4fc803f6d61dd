// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the status that a node reports about itself and its cluster.

#include <understudy/core/configuration.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/member_report.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/core/zone_survival.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/security/certificate_dates.hpp>
#include <understudy/detail/cluster/protocol/connection_counters.hpp>
#include <understudy/detail/cluster/replica/counters.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/cluster/storage/counters.hpp>
#include <understudy/detail/engine/listener_puller/counters.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/leave_step.hpp>
#include <understudy/detail/engine/raft_core/counters.hpp>
#include <understudy/detail/engine/request_forwarder/counters.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace understudy {

namespace detail {
/// Begins each of the `update_steps` that is not a command of nodectl. It never changes.
inline constexpr std::string_view update_step = "update ";
} // namespace detail

[[nodiscard]] constexpr std::string_view to_string(role r) {
  switch (r) {
  case role::joining:
    return "joining";
  case role::listener:
    return "listener";
  case role::temporary_listener:
    return "temporary_listener";
  case role::follower:
    return "follower";
  case role::candidate:
    return "candidate";
  case role::leader:
    return "leader";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, role r) {
  return out << to_string(r);
}

/// One row of the roster.
struct member_status {
  member_id id = {};
  std::string name = {};
  std::string address = {};        ///< the address at which other nodes reach it
  std::size_t rank = 0;            ///< from 1; 0: it has no rank
  enum role role = role::listener; ///< by the newest configuration; a peer is never `candidate`
  standing status = standing::present;
  bool pinned = false;
  std::uint32_t protocol_version
      = protocol_newest;             ///< the newest protocol version that it supports
  std::uint32_t machine_version = 1; ///< the newest state machine version that it supports
  log_index match = {};              ///< on the leader: the last index that it has confirmed
  bool in_contact = false;           ///< on the leader: it has replied recently
  /// Entries of the leader's log that the member has not confirmed. Set only on the leader, for the
  /// members that it replicates to.
  std::optional<std::uint64_t> lag = {};
  std::string zone = {}; ///< as in the roster; empty: none
  bool stopping = false; ///< it has announced a stop, and has not returned
  bool durable = false;  ///< it has a directory or another store
};

/// The counters of a node's components since its start. The counters of the puller and of the
/// connections are fields of `node_status`.
struct node_measures {
  core_counters core = {};
  replica_counters replica = {};
  store_counters store = {};
  call_counters calls = {};
  std::chrono::system_clock::time_point last_snapshot = {}; ///< the epoch if there is no snapshot
  std::vector<resource_usage> usage = {};                   ///< of the state machine

  /// Returns the number of snapshots that the node has taken or received.
  [[nodiscard]] std::uint64_t snapshots() const { return core.snapshots + core.installs; }
};

/// The snapshots with which a node catches up. All sizes are in bytes, and 0 without a snapshot.
struct snapshot_progress {
  std::uint64_t incoming = 0; ///< the size of the snapshot that the node is receiving
  std::uint64_t received = 0; ///< the part of `incoming` that it has stored
  std::uint64_t loading = 0;  ///< the size of the snapshot that its state machine is loading

  [[nodiscard]] bool is_active() const { return incoming > 0 || loading > 0; }
};

/// The state of one node at one moment.
struct node_status {
  member_id id = {};
  std::string name = {};
  cluster_id cluster = {}; ///< none: the node has not entered a cluster
  enum role role = role::joining;
  std::size_t rank = 0;           ///< in the committed roster; 0: none
  std::string why_not_voter = {}; ///< one human-readable line; empty for a voter
  failure obstacle = {};          ///< the node's last failure to enter, or its eviction
  term_number term = {};
  member_id leader = {}; ///< none: the leader is unknown
  log_index last = {};   ///< the end of the log
  log_index commit = {};
  log_index applied = {};
  std::uint64_t lag = 0;    ///< entries known to be committed somewhere and not applied here
  std::uint32_t copies = 0; ///< on the leader: nodes that hold a write when it is acknowledged
  std::vector<member_status> members = {}; ///< in join order
  std::vector<member_id> voters = {};      ///< by the newest configuration
  settings rules = {};                     ///< of the cluster
  std::uint32_t machine_version = 1;       ///< the state machine version that the cluster uses
  std::uint32_t protocol_version = 1;      ///< the protocol version that the cluster uses
  std::size_t sessions = 0;                ///< open in the whole cluster, as applied here
  member_id source = {};                   ///< the current or last pull source
  puller_counters pulls = {};
  std::size_t open_calls = 0;         ///< calls that this node has taken and not completed
  std::uint64_t retries = 0;          ///< number of times that a call was sent again
  reconcile_counters reconciled = {}; ///< outcomes of open calls settled through the log
  bool changing = false;              ///< the newest configuration is joint, or not committed yet
  std::string plan = {};     ///< on the leader: the planned voters, and what delays the change
  bool plan_settled = false; ///< on the leader: the plan is complete
  std::uint64_t unexpected_messages = 0; ///< messages that an actor could not handle
  connection_counters connections = {};  ///< connections to other processes
  leave_step leaving = {};               ///< the current step of leaving
  /// The node can serve. It is a member that is not leaving, reaches a leader, and has applied all
  /// entries committed before its start. A leader has also applied an entry of its own term.
  bool ready = false;
  bool stopped = false; ///< the node refuses new calls
  failure trouble = {}; ///< the reason why the node or its state machine has stopped, if any
  node_measures measures = {};
  std::vector<certificate_dates> certificates = {}; ///< for each use, the first to expire
  page_urls pages = {};
  /// No leader has replied to this node for twice `core.election_timeout_max`, or since its start.
  bool cut_off = false;
  /// The members that have applied entries differently, each until it leaves the roster.
  std::vector<divergence> divergences = {};
  snapshot_progress catch_up = {};
  std::string zone = {};        ///< as in this node's options
  std::string leader_zone = {}; ///< the zone that the leader should be in; empty: any
  /// The effect of the loss of a zone; none if no zone is named. Only the leader leaves out the
  /// voters that do not reply.
  std::optional<zone_survival> zones = {};
  member_id relay = {}; ///< the voter through which this node reaches the leader; none: directly
  bool trails = false;  ///< the node applies entries more than `monitor.lag_max` after the leader
  member_id predecessor = {}; ///< a former voter whose seat must pass before this node is ready
  std::vector<std::string> unmet_wishes = {}; ///< the pins and the `leader_zone` without an effect
  std::vector<std::string> update_steps = {}; ///< the steps that remain of an update, in order
  bool disk_full = false;                     ///< this node's log waits for space
  bool draining = false;                      ///< the node or its service is about to stop
  std::string application_problem = {}; ///< the reason why the service's application is not ready
  /// The names of the voters, while the node knows no leader and misses a majority of them.
  /// During a change of the voters, the text names both groups.
  std::string awaited_voters = {};
  /// Facts about this build, its update, its disk and its named actors that leave the node ready,
  /// each as a sentence.
  std::vector<std::string> remarks = {};
  std::uint32_t service_version = 0; ///< in use; 0: the service declares no common version
  /// The uses of the `certificates` that stay, because their files are now invalid.
  std::vector<std::string_view> refused_renewals = {};
  /// Each port with tokens, and whether one of its token files is invalid.
  std::vector<std::pair<std::string_view, bool>> invalid_token_files = {};
  /// The time of the newest sync while this node's disk is slow or hangs, and otherwise 0.
  std::chrono::milliseconds slow_sync_time{0};
  bool electing = false;       ///< the node knows no leader, although a majority of the voters runs
  std::size_t named_slots = 0; ///< the share of this node's hosts in the 256 slots of named actors
  state_verdict verdict = {};  ///< on this node's state, from its comparisons with other members
  std::string public_application_problem = {}; ///< internal: leaves out the text of an exception
  /// The members with a directory that have left last. An id stands for an unknown name.
  std::vector<std::string> former_members = {};
  std::string token_problem = {}; ///< the reason why a token file of a port admits no new caller

  /// Returns true if the node and its service are ready. `/readyz` and the metrics report this.
  [[nodiscard]] bool serves() const { return ready && !draining && application_problem.empty(); }

  /// Returns true if files of the running node were removed. `obstacle` names one of them.
  [[nodiscard]] bool has_lost_files() const { return obstacle.code == errc::storage_missing; }

  [[nodiscard]] const member_status* member(member_id who) const {
    for (const auto& one : members)
      if (one.id == who)
        return &one;
    return nullptr;
  }
};

/// The whole cluster, as one node has found it by asking all members.
struct cluster_survey {
  node_status own = {};
  std::map<member_id, member_report> reports = {}; ///< of the members that have replied
};

/// Returns the progress of a node that catches up, such as `150 of 412 MB of a snapshot received
/// (36 %)`, `loading a snapshot of 412 MB` or `900 entries to apply`. Returns an empty text for any
/// other node. A ready node reports only snapshots, because it often lags by a few entries.
[[nodiscard]] inline std::string progress_of(const node_status& s) {
  const auto mb = [](std::uint64_t bytes) { return std::to_string((bytes + 999'999) / 1'000'000); };
  const auto& now = s.catch_up;
  if (s.stopped || s.trouble.code != errc::none)
    return {};
  if (s.predecessor)
    return "the member that it replaces still has its seat";
  if (s.trails && !now.is_active())
    return "it trails the leader by more than lag_max";
  if (now.incoming > 0)
    return formatted("{} of {} MB of a snapshot received ({} %)", mb(now.received),
                     mb(now.incoming), now.received * 100 / now.incoming);
  if (now.loading > 0)
    return "loading a snapshot of " + mb(now.loading) + " MB";
  if (s.ready || s.lag == 0 || s.leaving != leave_step{})
    return {};
  return formatted("{}{} to apply", s.lag, s.lag == 1 ? " entry" : " entries");
}

namespace detail {

/// Returns a status in which each reason has only its public text.
[[nodiscard]] inline node_status public_view(node_status s) {
  for (auto* why : {&s.trouble, &s.obstacle})
    why->detail = why->public_text;
  s.application_problem = s.public_application_problem;
  return s;
}

[[nodiscard]] inline cluster_survey public_view(cluster_survey all) {
  all.own = public_view(std::move(all.own));
  for (auto& [id, report] : all.reports)
    report.problem = report.public_problem;
  return all;
}

/// Returns a remark on the disk of a node, or an empty text if it is healthy.
[[nodiscard]] inline std::string disk_remark(const node_status& s) {
  if (s.disk_full)
    return "its disk is full";
  if (s.slow_sync_time.count() == 0)
    return {};
  return (s.slow_sync_time < hanging_sync ? "its disk is slow" : "its disk hangs")
         + (formatted(": a sync has taken {} ms", s.slow_sync_time.count()));
}

} // namespace detail

/// One line: `beta listener, rank 4 of 4, term 2, leader alpha, log 17/17/17, lag 0, 3 voters: ...`
UNDERSTUDY_SEAM std::ostream& operator<<(std::ostream& out, const node_status& s);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/status/status.ipp>
#endif
