// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Copies the state of each kind of component to its node's status, after each batch. It copies
/// counters as whole structs, so metric_table.hpp can read each of their fields.

#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/storage/log_writer.hpp>
#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/engine/request_forwarder/client.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>
#include <understudy/storage/any_store.hpp>

#include <chrono>

namespace understudy {

/// By default, a component reports nothing.
template <class Component> void report(const Component&, status_board&) {}

inline void report(const puller& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.source = from.source();
    notes.pull_lag = from.lag();
    notes.pulls = from.counters();
    notes.sees_election = from.sees_election();
  });
}

inline void report(const replica& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.applied = from.applied();
    notes.sessions = from.sessions().open_count();
    notes.measures.replica = from.counters();
    notes.measures.usage.clear();
    if (from.sound())
      from.machine().measure(notes.measures.usage);
  });
}

/// Reports the log indexes directly, because a `core_view` may trail by a heartbeat.
inline void report(const raft_core& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.last = from.log().last().index;
    notes.commit = from.commit();
    notes.covered = from.state().covered();
    notes.covered_bytes = from.image() ? from.image()->size() : 0;
    const auto before = notes.measures.snapshots();
    notes.measures.core = from.state().counts;
    notes.measures.core.keeps_after
        = std::min(from.state().log.oldest(), from.state().durable.files_after());
    if (notes.measures.snapshots() != before)
      notes.measures.last_snapshot = std::chrono::system_clock::now();
  });
}

inline void report(const log_writer<any_store>& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.disk_full = from.is_full() && from.lost_files().empty();
    notes.lost_files = from.lost_files();
    notes.measures.store = from.store().counters();
    if (notes.measures.snapshots() == 0)
      notes.measures.last_snapshot = from.store().first_snapshot_time();
  });
}

inline void report(const monitor& from, status_board& board) {
  board.update([&](status_notes& notes) {
    const auto own = from.status();
    notes.plan = own.plan;
    notes.divergences = own.divergences;
    notes.leaving = own.leaving;
    notes.relay = own.relay;
    notes.cut_off = own.cut_off;
    notes.refusal = own.refusal;
    notes.trails = own.trails;
    notes.heeds_predecessor = own.heeds_predecessor;
    notes.silent_voters = own.silent_voters;
    notes.announced_stop = own.announced_stop;
  });
}

inline void report(const forwarder& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.open_calls = from.open_calls();
    notes.retries = from.retries();
    notes.is_served = from.is_served();
    notes.reconciled = from.reconciled();
    notes.measures.calls = from.counters();
  });
}

inline void report(const client& from, status_board& board) {
  board.update([&](status_notes& notes) {
    notes.source = from.node();
    notes.called_cluster = from.cluster();
    notes.open_calls = from.open_calls();
    notes.retries = from.retries();
  });
}

} // namespace understudy
