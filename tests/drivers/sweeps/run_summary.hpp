// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/network.hpp>
#include <understudy/detail/testing/simulator/node_counters.hpp>
#include <understudy/detail/testing/simulator/ordering.hpp>
#include <understudy/detail/testing/simulator/seen_counters.hpp>

#include "drivers/sweeps/fault_kinds.hpp"
#include "drivers/sweeps/intervention_counters.hpp"
#include "drivers/sweeps/lock_counters.hpp"
#include "drivers/sweeps/recovery_counters.hpp"
#include "drivers/sweeps/trial_counters.hpp"
#include "drivers/wired/copy_counters.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace understudy::testing {

/// The counters of a run, or of a sweep of runs.
struct run_summary {
  std::uint64_t seed = 0; ///< set for a single run only
  std::uint64_t hash = 0; ///< hash of the trace, set for a single run only
  std::uint64_t events = 0;
  interval simulated{0};
  std::uint64_t acknowledged = 0; ///< commands
  std::uint64_t uncertain = 0;    ///< commands that ended as `outcome_unknown`
  std::uint64_t refused = 0;      ///< commands that were certainly not applied
  std::uint64_t overloaded = 0;   ///< calls that ended as `overloaded`
  std::uint64_t reads = 0;        ///< linearizable reads
  std::uint64_t local_reads = 0;
  std::uint64_t session_reads = 0;
  std::uint64_t voter_changes_struck = 0; ///< changes of the voters in which a fault struck
  std::uint64_t judged = 0;               ///< operations in histories that were found linearizable
  std::uint64_t not_judged = 0;           ///< histories that were too large to check
  trial_counters trials = {};
  intervention_counters hands = {};
  fault_table faults = {};
  seen_counters seen = {};
  node_counters nodes = {};
  order_counters orders = {};
  network_counters network = {};
  lock_counters locks = {};
  recovery_counters recovery = {};
  copy_counters copies = {};

  run_summary& operator+=(const run_summary& other) {
    events += other.events;
    simulated += other.simulated;
    acknowledged += other.acknowledged;
    uncertain += other.uncertain;
    refused += other.refused;
    overloaded += other.overloaded;
    reads += other.reads;
    local_reads += other.local_reads;
    session_reads += other.session_reads;
    voter_changes_struck += other.voter_changes_struck;
    judged += other.judged;
    not_judged += other.not_judged;
    trials += other.trials;
    hands += other.hands;
    faults += other.faults;
    seen += other.seen;
    nodes += other.nodes;
    orders += other.orders;
    network += other.network;
    locks += other.locks;
    recovery += other.recovery;
    copies += other.copies;
    return *this;
  }
};

/// A situation that a sweep should cover.
struct coverage_row {
  std::string_view name;
  std::uint64_t times = 0;
};

namespace detail {

/// Returns the rows for trials and for operator help.
[[nodiscard]] inline std::vector<coverage_row> trial_rows(const run_summary& s) {
  return {{"meshes survived", s.trials.meshes},
          {"nodes served through a relay", s.trials.relayed},
          {"voters replaced", s.trials.voters_replaced},
          {"leaders replaced", s.trials.leaders_replaced},
          {"majorities paused", s.trials.majorities_held},
          {"majorities restarted", s.trials.majorities_restarted},
          {"founders refused", s.trials.founders_refused},
          {"separate clusters", s.trials.strangers},
          {"nodes switched off", s.trials.switched_off},
          {"zones outlived", s.trials.zones_lost},
          {"stopped nodes restarted", s.hands.machine_stopped},
          {"evicted nodes restarted", s.hands.sent_away},
          {"isolated nodes restarted", s.hands.left_alone},
          {"outdated nodes updated", s.hands.outdated}};
}

/// Returns the rows for locks, watchers, transfers, lost clusters and copied directories.
[[nodiscard]] inline std::vector<coverage_row> extra_rows(const run_summary& s) {
  return {{"locks granted", s.locks.grants},
          {"locks expired", s.locks.expired},
          {"locks timed", s.locks.timed},
          {"locks ended with sessions", s.locks.released},
          {"queries with the time", s.locks.clock_reads},
          {"replies with added fields", s.locks.added_fields},
          {"added fields refused", s.locks.early_fields},
          {"changes watched", s.locks.watched},
          {"parts of changes watched", s.locks.watched_parts},
          {"watchers without history", s.locks.histories_lost},
          {"entries sent from files", s.seen.entries_from_files},
          {"chunks of replaced snapshots", s.seen.replaced_chunks},
          {"pulls with several replies", s.seen.pulls_ahead},
          {"turns for snapshots", s.seen.turns},
          {"old data raised", s.seen.raises},
          {"protocols updated", s.seen.protocols},
          {"clusters recovered", s.recovery.recoveries},
          {"uncommitted logs recovered", s.recovery.uncommitted_kept},
          {"backups restored", s.recovery.restores},
          {"old nodes fenced off", s.recovery.fenced},
          {"directories copied", s.copies.single},
          {"groups of directories copied", s.copies.groups},
          {"only voters copied", s.copies.only_voter},
          {"old copies put back", s.copies.put_back},
          {"processes refused", s.copies.refused}};
}

} // namespace detail

/// Returns all coverage rows. A count of 0 is a gap in the sweep.
[[nodiscard]] inline std::vector<coverage_row> coverage(const run_summary& s) {
  std::vector<coverage_row> rows = {{"commands", s.acknowledged},
                                    {"uncertain commands", s.uncertain},
                                    {"refused commands", s.refused},
                                    {"overloaded calls", s.overloaded},
                                    {"linearizable reads", s.reads},
                                    {"lease reads", s.seen.lease_reads},
                                    {"local reads", s.local_reads},
                                    {"session reads", s.session_reads},
                                    {"operations checked", s.judged},
                                    {"elections", s.seen.elections},
                                    {"contested elections", s.seen.contested},
                                    {"truncations", s.seen.truncations},
                                    {"snapshot installs", s.seen.installs},
                                    {"joint changes", s.seen.joint},
                                    {"joint changes struck", s.voter_changes_struck},
                                    {"growth", s.seen.growth},
                                    {"swaps", s.seen.swaps},
                                    {"seats taken from evicted voters", s.seen.steps_for_dead},
                                    {"seats taken from leaving voters", s.seen.steps_for_leaving},
                                    {"seats taken from pinned voters", s.seen.steps_for_pinned},
                                    {"leaders that got a vote", s.seen.leaders_seated},
                                    {"shrinking", s.seen.shrinking},
                                    {"abandoned changes", s.seen.abandoned},
                                    {"listener campaigns", s.seen.listener_campaigns},
                                    {"listener elections", s.seen.listener_elections},
                                    {"full windows", s.seen.windows_full},
                                    {"busy replicas", s.seen.replicas_busy},
                                    {"leaderships handed back", s.nodes.hand_backs},
                                    {"evictions", s.nodes.evictions},
                                    {"nodes that noticed an eviction", s.nodes.sent_away},
                                    {"nodes left", s.nodes.left},
                                    {"leaves timed out", s.nodes.leaves_cut_off},
                                    {"requests to leave", s.orders.leaves},
                                    {"requests to evict", s.orders.evictions},
                                    {"requests to pin", s.orders.pins},
                                    {"requests to unpin", s.orders.unpins},
                                    {"requests to change settings", s.orders.settings},
                                    {"requests to transfer leadership", s.orders.transfers},
                                    {"requests to use a version", s.orders.versions},
                                    {"versions used", s.seen.versions},
                                    {"requests for a snapshot", s.orders.snapshots},
                                    {"admin requests executed", s.nodes.orders},
                                    {"admin requests rejected", s.nodes.orders_refused},
                                    {"nodes that reconciled calls", s.nodes.reconciled},
                                    {"nodes entered", s.nodes.entered},
                                    {"source switches", s.nodes.source_switches},
                                    {"crashes", s.nodes.crashes},
                                    {"silent crashes", s.nodes.crashes_unnoticed},
                                    {"crashes that lost writes", s.nodes.writes_lost},
                                    {"nodes restarted with their log", s.nodes.returns},
                                    {"durable stores reopened", s.nodes.reopened},
                                    {"torn logs", s.nodes.torn},
                                    {"unmarked segments", s.nodes.unmarked},
                                    {"disks wiped", s.nodes.wipes},
                                    {"pauses", s.nodes.pauses},
                                    {"state machines stopped", s.nodes.machines_failed},
                                    {"disks full", s.nodes.disks_full},
                                    {"messages cut off", s.network.cut},
                                    {"messages dropped", s.network.dropped},
                                    {"messages duplicated", s.network.duplicated},
                                    {"messages overtaken", s.network.overtaken},
                                    {"messages straggling", s.network.straggled}};
  for (std::size_t i = 0; i < fault_count; ++i)
    rows.push_back({to_string(static_cast<fault>(i)), s.faults[static_cast<fault>(i)]});
  for (const auto& more : {detail::trial_rows(s), detail::extra_rows(s)})
    rows.insert(rows.end(), more.begin(), more.end());
  return rows;
}

/// Returns informational rows, whose counts may be 0.
[[nodiscard]] inline std::vector<coverage_row> findings(const run_summary& s) {
  return {{"histories not checked", s.not_judged},
          {"late leavers evicted", s.hands.leave_cut_off},
          {"extra nodes entered", s.hands.helpers},
          {"leader changes in meshes", s.trials.leader_changes},
          {"slowest replacement", s.trials.slowest_step_in},
          {"directories kept from a restore", s.recovery.repeated},
          {"copies that no member could see", s.copies.excused}};
}

} // namespace understudy::testing
