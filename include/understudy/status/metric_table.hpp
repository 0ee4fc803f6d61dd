// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The table of a node's metrics. The text for Prometheus, docs/reference/metrics.md and the names
/// that `node_metric` accepts come from it.
///
/// A metric is a row in this file. A row can read every field of these counters:
///
/// - `s.measures.core`: raft_core/counters.hpp
/// - `s.measures.replica`: replica/counters.hpp
/// - `s.measures.store`: storage/counters.hpp
/// - `s.measures.calls` and `s.reconciled`: request_forwarder/counters.hpp
/// - `s.pulls`: listener_puller/counters.hpp
/// - `s.connections`: protocol/connection_counters.hpp
///
/// Some values need more explanation than their help gives:
///
/// - All requests of a batch count with that batch's commit time.
/// - The label `peer` covers voters, and members that catch up for a seat. Until a peer replies to
///   a new leader, its lag is the whole log.
/// - A retry has the reason `timed_out` if no reply came, and `no_leader` if the leader or the
///   connection to it was lost. A forwarded call counts only at the node that forwarded it.
/// - Of several certificates with one `use`, the first to expire counts. A refused renewal of any
///   of the node's three files counts for `node`.
/// - After a restart with your own store, the time of the last snapshot is 0 until the next one.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/errors/error_counts.hpp>
#include <understudy/detail/base/security/certificate_dates.hpp>
#include <understudy/status/metric.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>
#include <understudy/version.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>

namespace understudy {

/// Describes a metric that every node has, with the fields of `metric`.
struct metric_row {
  std::string_view name;
  metric_kind kind;
  std::string_view unit;
  std::string_view help;
  metric_samples (*read)(const node_status&);
};

namespace detail::metric_rows {

using enum metric_kind;
using status = const node_status&;
using samples = metric_samples;
using seconds = std::chrono::duration<double>;

[[nodiscard]] inline samples lag_by_peer(status s) {
  samples all;
  for (const auto& m : s.members)
    if (m.lag)
      all.push_back({{m.name, std::to_string(m.id.value)}, *m.lag});
  return all;
}

[[nodiscard]] inline samples unready(status s) {
  using enum readiness;
  const auto state = s.draining ? stopping : readiness_of(s);
  samples all{{{"application"}, state == ready && !s.serves()}};
  for (const auto one : {failed, stopping, no_leader, catching_up})
    all.push_back({{understudy::to_string(one)}, one == state});
  return all;
}

[[nodiscard]] inline samples divergences(status s) {
  samples all;
  for (const auto& d : s.divergences)
    if (const auto* m = s.member(d.peer))
      all.push_back({{m->name, std::to_string(m->id.value), std::to_string(d.first.value),
                      std::to_string(d.last.value)},
                     1});
  return all;
}

template <class Field> [[nodiscard]] samples by_resource(status s, Field resource_usage::* field) {
  samples all;
  for (const auto& one : s.measures.usage)
    if (const std::optional<std::uint64_t> value = one.*field)
      all.push_back({{one.member, one.structure, one.resource}, *value});
  return all;
}

[[nodiscard]] inline samples voters_in_contact(status s) {
  if (s.role != role::leader)
    return 0;
  return std::ranges::count_if(s.voters, [&](member_id id) {
    const auto* voter = s.member(id);
    return id == s.id || (voter && voter->in_contact);
  });
}

[[nodiscard]] inline samples voters_by_zone(status s) {
  if (!s.zones)
    return {};
  std::map<std::string_view, std::int64_t> counts;
  for (const auto& m : s.members)
    counts[m.zone] += std::ranges::count(s.voters, m.id);
  samples all;
  for (const auto& [zone, count] : counts)
    all.push_back({{zone}, count});
  return all;
}

/// The `usual` reasons start at 0, because Prometheus's `rate` misses the first value of a series.
[[nodiscard]] inline samples by_reason(const error_counts& counts,
                                       std::initializer_list<errc> usual) {
  std::map<std::string_view, std::uint64_t> by_name; // the codes of newer releases share a name
  for (const auto code : usual)
    by_name[understudy::to_string(code)] = 0;
  for (const auto& [code, count] : counts.rows())
    by_name[understudy::to_string(code)] += count;
  samples all;
  for (const auto& [name, count] : by_name)
    all.push_back({{name}, count});
  return all;
}

[[nodiscard]] inline double age(const certificate_dates& of, std::chrono::sys_seconds now) {
  return seconds{now - of.not_before}.count();
}

[[nodiscard]] inline double days_left(const certificate_dates& of, std::chrono::sys_seconds now) {
  return seconds{of.not_after - now} / std::chrono::days{1};
}

template <class Measure> [[nodiscard]] samples by_certificate(status s, Measure measure) {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  samples all;
  for (const auto& dates : s.certificates)
    all.push_back({{dates.use}, measure(dates, now)});
  return all;
}

[[nodiscard]] inline samples refused_renewals(status s) {
  return by_certificate(s, [&](const certificate_dates& of, std::chrono::sys_seconds) {
    return static_cast<double>(std::ranges::count(s.refused_renewals, of.use));
  });
}

// The rows are in a struct, so that each lambda has the same type in all translation units.
struct table {
  static constexpr metric_row rows[]{
      {"understudy_build_info{version}", gauge, "", "always 1; the label holds the release",
       [](status) -> samples { return {{{library_version()}, 1}}; }},
      {"understudy_ready", gauge, "",
       "1 if the node and its application are ready, and not draining",
       [](status s) -> samples { return s.serves(); }},
      {"understudy_unready{reason}", gauge, "", "1 for the reason why the node is not ready",
       unready},
      {"understudy_relayed", gauge, "", "1 if the node reaches the leader only through a voter",
       [](status s) -> samples { return static_cast<bool>(s.relay); }},
      {"understudy_broken", gauge, "", "1 if the node or its state machine has stopped permanently",
       [](status s) -> samples { return s.trouble.code != errc::none; }},
      {"understudy_divergence{peer,id,first,last}", gauge, "",
       "1 for each member that has applied the entries from first to last differently",
       divergences},
      {"understudy_leads", gauge, "",
       "1 if this node is the leader; the sum over all nodes should be 1",
       [](status s) -> samples { return s.role == role::leader; }},
      {"understudy_votes", gauge, "", "1 if this node is a voter",
       [](status s) -> samples { return std::ranges::count(s.voters, s.id); }},
      {"understudy_knows_leader", gauge, "", "1 if this node knows the current leader",
       [](status s) -> samples { return bool{s.leader}; }},
      {"understudy_rank", gauge, "", "rank of this node in the roster, from 1; 0 if it has none",
       [](status s) -> samples { return s.rank; }},
      {"understudy_term", gauge, "", "current Raft term; each election raises it",
       [](status s) -> samples { return s.term.value; }},
      {"understudy_members", gauge, "nodes", "members in the roster, as known to this node",
       [](status s) -> samples { return s.members.size(); }},
      {"understudy_voters", gauge, "nodes",
       "voters in the newest configuration, as known to this node",
       [](status s) -> samples { return s.voters.size(); }},
      {"understudy_members_in_contact", gauge, "nodes",
       "members that replied recently; only on the leader",
       [](status s) -> samples {
         return std::ranges::count_if(s.members, &member_status::in_contact);
       }},
      {"understudy_members_pinned", gauge, "nodes", "members that are pinned as listeners",
       [](status s) -> samples {
         return std::ranges::count_if(s.members, &member_status::pinned);
       }},
      {"understudy_voters_max", gauge, "nodes",
       "the cluster's setting max_voters; 0 until this node joins",
       [](status s) -> samples { return s.cluster ? s.rules.max_voters : 0; }},
      {"understudy_voters_in_contact", gauge, "nodes",
       "voters that replied recently, including the leader; only on the leader", voters_in_contact},
      {"understudy_voters_changing", gauge, "",
       "1 while a change of the configuration is in progress",
       [](status s) -> samples { return s.changing; }},
      {"understudy_zone_voters{zone}", gauge, "nodes",
       "voters in each zone, as known to this node; only if zones are named", voters_by_zone},
      {"understudy_zone_at_risk", gauge, "",
       "1 if zones are named, and the loss of one would leave no majority",
       [](status s) -> samples { return s.zones && !s.zones->survives; }},
      {"understudy_copies", gauge, "nodes",
       "nodes that hold a write when it is acknowledged; only on the leader",
       [](status s) -> samples { return s.copies; }},

      {"understudy_log_last_index", gauge, "entries", "index of the last entry in the log",
       [](status s) -> samples { return s.last.value; }},
      {"understudy_log_commit_index", gauge, "entries",
       "highest committed index known to this node",
       [](status s) -> samples { return s.commit.value; }},
      {"understudy_log_applied_index", gauge, "entries",
       "highest index applied to the state machine",
       [](status s) -> samples { return s.applied.value; }},
      {"understudy_lag_entries", gauge, "entries",
       "committed entries that this node has not applied yet",
       [](status s) -> samples { return s.lag; }},
      {"understudy_incoming_snapshot_bytes", gauge, "bytes",
       "size of the snapshot that this node is receiving, or 0",
       [](status s) -> samples { return s.catch_up.incoming; }},
      {"understudy_incoming_snapshot_received_bytes", gauge, "bytes",
       "part of the incoming snapshot that this node has stored",
       [](status s) -> samples { return s.catch_up.received; }},
      {"understudy_loading_snapshot_bytes", gauge, "bytes",
       "size of the snapshot that the state machine is loading, or 0",
       [](status s) -> samples { return s.catch_up.loading; }},
      {"understudy_peer_lag_entries{peer,id}", gauge, "entries",
       "entries of the leader's log that a peer has not confirmed; only on the leader",
       lag_by_peer},
      {"understudy_commit_duration_seconds", histogram, "seconds",
       "time from appending a request to committing it, while this node leads",
       [](status s) -> samples { return s.measures.core.commit_latency; }},
      {"understudy_fsync_duration_seconds", histogram, "seconds",
       "time to write and sync one batch of the log; only on durable nodes",
       [](status s) -> samples { return s.measures.store.sync_latency; }},
      {"understudy_disk_full", gauge, "", "1 if this node's log waits for space on its disk",
       [](status s) -> samples { return s.disk_full; }},
      {"understudy_disk_slow", gauge, "",
       "1 if the syncs of this node's disk are slow, or one hangs",
       [](status s) -> samples { return s.slow_sync_time.count() > 0; }},
      {"understudy_files_lost", gauge, "", "1 if files of this running node were removed",
       [](status s) -> samples { return s.has_lost_files(); }},
      {"understudy_snapshots_total", counter, "snapshots",
       "snapshots that this node has taken or received",
       [](status s) -> samples { return s.measures.snapshots(); }},
      {"understudy_snapshot_failures", gauge, "attempts",
       "attempts in a row in which the state machine could not write a snapshot",
       [](status s) -> samples { return s.measures.core.snapshot_failures; }},
      {"understudy_last_snapshot_timestamp_seconds", gauge, "seconds",
       "Unix time at which this node took or received its newest snapshot; 0 if it has none",
       [](status s) -> samples {
         return seconds{s.measures.last_snapshot.time_since_epoch()}.count();
       }},
      {"understudy_sessions", gauge, "sessions", "open sessions in the whole cluster",
       [](status s) -> samples { return s.sessions; }},
      {"understudy_sessions_max", gauge, "sessions",
       "the cluster's setting sessions_max; 0 until this node joins",
       [](status s) -> samples { return s.cluster ? s.rules.sessions_max : 0; }},

      {"understudy_calls_total", counter, "calls",
       "calls of the application and of clients, without watchers",
       [](status s) -> samples { return s.measures.calls.taken; }},
      {"understudy_reads_local_total", counter, "queries",
       "linearizable queries that ran on this node's copy while another node led",
       [](status s) -> samples { return s.measures.calls.reads_local; }},
      {"understudy_reads_forwarded_total", counter, "queries",
       "linearizable queries that the leader ran for this node",
       [](status s) -> samples { return s.measures.calls.reads_forwarded; }},
      {"understudy_watchers", gauge, "watchers", "watchers that wait for a change at this node",
       [](status s) -> samples { return s.measures.replica.watchers; }},
      {"understudy_structure_used{member,structure,resource}", gauge, "items or bytes",
       "size of a structure on this node",
       [](status s) -> samples { return by_resource(s, &resource_usage::used); }},
      {"understudy_structure_limit{member,structure,resource}", gauge, "items or bytes",
       "size beyond which a structure refuses commands",
       [](status s) -> samples { return by_resource(s, &resource_usage::limit); }},
      {"understudy_open_calls", gauge, "calls",
       "calls that this node has accepted and not answered yet",
       [](status s) -> samples { return s.open_calls; }},
      {"understudy_commands_waiting", gauge, "commands", "commands that this node has not sent yet",
       [](status s) -> samples { return s.measures.calls.waiting; }},
      {"understudy_commands_in_flight_bytes", gauge, "bytes",
       "size of the commands that this node has sent, and that have no result yet",
       [](status s) -> samples { return s.measures.calls.flight_bytes; }},
      {"understudy_command_flight_seconds", gauge, "seconds",
       "time from sending the latest commands until their results",
       [](status s) -> samples { return seconds{s.measures.calls.flight_time}.count(); }},
      {"understudy_queries_waiting", gauge, "queries",
       "queries that wait at this node for earlier queries",
       [](status s) -> samples { return s.measures.replica.queries_waiting; }},
      {"understudy_query_seconds_total", counter, "seconds",
       "time that this node's state machine has spent in queries",
       [](status s) -> samples { return seconds{s.measures.replica.query_time}.count(); }},
      {"understudy_command_copies_total", counter, "commands",
       "repeated commands that this leader has answered from their first entry",
       [](status s) -> samples { return s.measures.calls.copies; }},
      {"understudy_calls_refused_total{reason}", counter, "calls",
       "calls that this node ended with an error, by error code",
       [](status s) -> samples {
         return by_reason(s.measures.calls.refused,
                          {errc::no_leader, errc::outcome_unknown, errc::overloaded, errc::rejected,
                           errc::storage_full, errc::timed_out});
       }},
      {"understudy_calls_retried_total{reason}", counter, "attempts",
       "failed attempts after which this node kept the call for a retry",
       [](status s) -> samples {
         return by_reason(s.measures.calls.retried,
                          {errc::no_leader, errc::not_leader, errc::timed_out});
       }},
      {"understudy_call_retries_total", counter, "calls",
       "calls sent again, to the same leader or another one",
       [](status s) -> samples { return s.retries; }},
      {"understudy_reconciled_total{result}", counter, "calls",
       "open calls whose outcome this node checked after it took a seat or found a leader again",
       [](status s) -> samples {
         return {{{"applied_before"}, s.reconciled.applied_before},
                 {{"applied_after"}, s.reconciled.applied_after},
                 {{"not_applied"}, s.reconciled.not_applied},
                 {{"unknown"}, s.reconciled.unknown}};
       }},

      {"understudy_pulls_total", counter, "requests", "pull requests sent by this node",
       [](status s) -> samples { return s.pulls.asked; }},
      {"understudy_pull_answers_total{from}", counter, "replies",
       "pull replies received, by sender",
       [](status s) -> samples {
         return {{{"leader"}, s.pulls.from_leader}, {{"others"}, s.pulls.from_followers}};
       }},
      {"understudy_pull_failures_total{why}", counter, "replies",
       "pull replies that were late, refused or missing",
       [](status s) -> samples {
         return {{{"late"}, s.pulls.late},
                 {{"refused"}, s.pulls.refused},
                 {{"silent"}, s.pulls.silent}};
       }},
      {"understudy_pulled_entries_total", counter, "entries", "log entries received by pulling",
       [](status s) -> samples { return s.pulls.entries; }},
      {"understudy_pulled_bytes_total", counter, "bytes",
       "log entries and snapshots received by pulling",
       [](status s) -> samples { return s.pulls.bytes; }},
      {"understudy_unexpected_messages_total", counter, "messages",
       "messages that the node received and could not handle",
       [](status s) -> samples { return s.unexpected_messages; }},

      {"understudy_connections", gauge, "connections",
       "open connections to nodes, clients and operators",
       [](status s) -> samples { return s.connections.open; }},
      {"understudy_connections_total{end}", counter, "connections",
       "connections opened since the start, by the side that opened them",
       [](status s) -> samples {
         return {{{"accepted"}, s.connections.accepted}, {{"dialed"}, s.connections.dialed}};
       }},
      {"understudy_connections_refused_total", counter, "connections",
       "connections closed at once because too many were open",
       [](status s) -> samples { return s.connections.refused; }},
      {"understudy_connections_faulty_total", counter, "connections",
       "connections closed because of a peer error, such as failed authentication or a timeout",
       [](status s) -> samples { return s.connections.faulty; }},
      {"understudy_messages_dropped_total", counter, "messages",
       "messages dropped because there was no connection or the send queue was full",
       [](status s) -> samples { return s.connections.dropped; }},
      {"understudy_sent_bytes_total", counter, "bytes",
       "bytes sent to nodes, clients and operators, as on the wire",
       [](status s) -> samples { return s.connections.sent_bytes; }},
      {"understudy_received_bytes_total", counter, "bytes",
       "bytes received from nodes, clients and operators, as on the wire",
       [](status s) -> samples { return s.connections.received_bytes; }},
      {"understudy_certificate_age_seconds{use}", gauge, "seconds",
       "time since the node, chain, authority, http or admin certificate became valid",
       [](status s) -> samples { return by_certificate(s, age); }},
      {"understudy_certificate_days_left{use}", gauge, "days",
       "time until a certificate expires; negative if it has expired",
       [](status s) -> samples { return by_certificate(s, days_left); }},
      {"understudy_certificate_renewal_refused{use}", gauge, "",
       "1 while the node keeps a certificate, because it has refused the new files",
       refused_renewals},
      {"understudy_token_file_invalid{port}", gauge, "",
       "1 while a token file is missing or invalid, so that the port accepts no new token",
       [](status s) -> samples {
         samples all;
         for (const auto& [port, is_invalid] : s.invalid_token_files)
           all.push_back({{port}, is_invalid ? 1.0 : 0.0});
         return all;
       }},
  };
};

} // namespace detail::metric_rows

inline constexpr std::span<const metric_row> metric_table = detail::metric_rows::table::rows;

/// Returns the metric of that name, given without labels. An unknown name does not compile.
[[nodiscard]] consteval metric_row node_metric(std::string_view name) {
  for (const auto& row : metric_table)
    if (without_labels(row.name) == name)
      return row;
  throw std::invalid_argument{"unknown metric: see docs/reference/metrics.md"};
}

} // namespace understudy
