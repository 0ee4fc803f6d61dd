// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// How a node sees itself and its cluster, for people and for programs that wait for something.

#include <understudy/core/certificate_dates.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/connection_counters.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/latency_histogram.hpp>
#include <understudy/core/member_name.hpp>
#include <understudy/core/member_report.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/forwarding/counters.hpp>
#include <understudy/listener/counters.hpp>
#include <understudy/membership/leave_step.hpp>

#include <algorithm>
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
  std::string address = {};        ///< where other nodes look for it
  std::size_t rank = 0;            ///< from 1 on; 0: not in line
  enum role role = role::listener; ///< by the newest configuration; nobody's candidacy is known
  standing status = standing::present;
  bool pinned = false;
  std::uint32_t protocol_version = 1; ///< the newest that it speaks over a network
  std::uint32_t machine_version = 1;  ///< the newest version of the machine that its build knows
  log_index match = {};               ///< seen from the leader: stored there for certain
  bool in_contact = false;            ///< seen from the leader: answered lately
  /// Entries of the leader's log that the member has not confirmed. Set only on the leader, for the
  /// members that it replicates to.
  std::optional<std::uint64_t> lag = {};
};

/// The measurements of a node since its start, for its metrics.
struct node_measures {
  latency_histogram commit_latency = {}; ///< of each request that this node committed as the leader
  latency_histogram fsync_latency = {};  ///< of each successful `sync` of the store
  std::uint64_t snapshots = 0;           ///< taken or received
  std::chrono::system_clock::time_point last_snapshot = {}; ///< the epoch if there is no snapshot
  call_counters calls = {};
  std::uint64_t requests = 0; ///< from the application and from clients, without watchers
  std::size_t watchers = 0;   ///< waiting for a change
};

/// Everything about one node at one moment.
struct node_status {
  member_id id = {};
  std::string name = {};
  cluster_id cluster = {}; ///< none: has not entered one
  enum role role = role::joining;
  std::size_t rank = 0;           ///< in the committed roster; 0: none
  std::string why_not_voter = {}; ///< one line for people; empty for a voter
  failure obstacle = {}; ///< what kept it out when it last said so, or that it was sent away
  term_number term = {};
  member_id leader = {}; ///< none: nobody is known to lead
  log_index last = {};   ///< the end of the log
  log_index commit = {};
  log_index applied = {};
  std::uint64_t lag = 0;    ///< entries known to be committed somewhere and not applied here
  std::uint32_t copies = 0; ///< leading: on how many nodes a write is when it is answered
  std::vector<member_status> members = {}; ///< in join order
  std::vector<member_id> voters = {};      ///< by the newest configuration
  settings rules = {};                     ///< of the cluster
  std::uint32_t machine_version = 1;       ///< whose commands the cluster uses
  std::size_t sessions = 0;                ///< open in the whole cluster, as applied here
  member_id source = {};                   ///< whom this node pulls from, or did last
  puller_counters pulls = {};
  std::size_t open_calls = 0;         ///< requests at this node's front that are not answered yet
  std::uint64_t retries = 0;          ///< how often one of them had to be sent again
  reconcile_counters reconciled = {}; ///< what became of calls that were open when it took a seat
  bool changing = false;              ///< the newest configuration is joint, or not committed yet
  std::string plan = {};     ///< leading: what the voters should be, and what that waits for
  bool plan_settled = false; ///< leading: the plan has nothing left to do
  std::uint64_t unexpected_messages = 0; ///< arrived at an actor that has no use for them
  connection_counters connections = {};  ///< to other processes, where the network has any
  leave_step leaving = {};               ///< how far it is on its way out
  /// The node can serve: it has entered and stays, knows a leader, and has applied all that was
  /// committed when it started. A leader has also applied an entry of its own term.
  bool ready = false;
  bool stopped = false; ///< takes no calls any more
  failure trouble = {}; ///< why the node or its machine has stopped; `none` if all is well
  node_measures measures = {};
  std::vector<certificate_dates> certificates = {}; ///< for each use, the first to expire
  page_urls pages = {};

  [[nodiscard]] const member_status* member(member_id who) const {
    const auto found = std::ranges::find(members, who, &member_status::id);
    return found == members.end() ? nullptr : &*found;
  }
};

/// The whole cluster, as one node has found it by asking all members.
struct cluster_survey {
  node_status own = {};
  std::map<member_id, member_report> reports = {}; ///< of the members that have replied

  /// Returns false if `m` runs a release without surveys, unlike this node. Nodes without a network
  /// all have protocol version 1.
  [[nodiscard]] bool can_report(const member_status& m) const {
    const auto* self = own.member(own.id);
    return m.protocol_version >= surveys_since || !self || self->protocol_version < surveys_since;
  }
};

/// One line: `beta listener, rank 4 of 4, term 2, leader alpha, log 17/17/17, lag 0, 3 voters: ...`
inline std::ostream& operator<<(std::ostream& out, const node_status& s) {
  const auto name_of = [&](member_id id) { return name_among(s.members, id); };
  out << name_among(s.members, s.id, s.name) << ' ' << s.role << ", rank " << s.rank << " of "
      << s.members.size() << ", term " << s.term << ", leader "
      << (s.leader ? name_of(s.leader) : "none") << ", log " << s.last << '/' << s.commit << '/'
      << s.applied << ", lag " << s.lag << ", voters";
  for (const auto v : s.voters)
    out << ' ' << name_of(v);
  if (s.copies != 0)
    out << ", copies " << s.copies;
  if (!s.why_not_voter.empty())
    out << ", not a voter: " << s.why_not_voter;
  if (s.stopped)
    out << ", stopped";
  if (s.trouble.code != errc::none)
    out << ", trouble: " << s.trouble;
  return out;
}

} // namespace understudy
