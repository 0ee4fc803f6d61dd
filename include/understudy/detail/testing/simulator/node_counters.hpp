// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>

#include <cstdint>

namespace understudy::testing {

/// Counts the actions and faults of the nodes in a run.
struct node_counters {
  std::uint64_t founded = 0;
  std::uint64_t entered = 0;
  std::uint64_t crashes = 0;
  std::uint64_t crashes_unnoticed = 0; ///< crashes whose links broke silently
  std::uint64_t writes_lost = 0;       ///< crashes that may have lost unsynced data
  std::uint64_t returns = 0;           ///< nodes that restarted under their id, with their log
  std::uint64_t reopened = 0;          ///< durable stores reopened after a crash
  std::uint64_t torn = 0;              ///< reopened stores with a torn record after the log
  std::uint64_t unmarked = 0;          ///< reopened stores whose last segment had no synced mark
  std::uint64_t wipes = 0;             ///< erased disks of nodes that could have restarted
  std::uint64_t pauses = 0;
  std::uint64_t source_switches = 0; ///< times a puller switched to another source
  std::uint64_t machines_failed = 0;
  std::uint64_t disks_full = 0;     ///< times a node reported a full disk
  std::uint64_t left = 0;           ///< nodes that finished leaving
  std::uint64_t leaves_cut_off = 0; ///< leaves that timed out
  std::uint64_t last_members = 0;   ///< leaving nodes that had no successor
  std::uint64_t stops = 0;          ///< nodes that only stopped, and kept their seat
  std::uint64_t sent_away = 0;      ///< nodes that learned of their eviction
  std::uint64_t evictions = 0;      ///< evictions decided by a leader
  std::uint64_t hand_backs = 0;     ///< times a leader decided to hand back its leadership
  std::uint64_t orders = 0;         ///< admin requests that were executed
  std::uint64_t orders_refused = 0; ///< admin requests rejected, or with an unknown outcome
  std::uint64_t reconciled = 0;     ///< nodes that settled open calls after taking a seat

  /// Counts an event of a node.
  void count(const node_event& e) {
    using kind = node_event::kind;
    founded += e.what == kind::founded ? 1 : 0;
    entered += e.what == kind::entered ? 1 : 0;
    machines_failed += e.what == kind::machine_failed ? 1 : 0;
    disks_full += e.what == kind::storage_full ? 1 : 0;
    sent_away += e.what == kind::evicted ? 1 : 0;
    reconciled += e.what == kind::reconciled ? 1 : 0;
    evictions += e.decision == decision::eviction ? 1 : 0;
    hand_backs += e.decision == decision::hand_back ? 1 : 0;
  }

  void count(leave_outcome how) {
    ++(how == leave_outcome::left          ? left
       : how == leave_outcome::last_member ? last_members
       : how == leave_outcome::kept_seat   ? stops
                                           : leaves_cut_off);
  }

  node_counters& operator+=(const node_counters& other) {
    founded += other.founded;
    entered += other.entered;
    crashes += other.crashes;
    crashes_unnoticed += other.crashes_unnoticed;
    writes_lost += other.writes_lost;
    returns += other.returns;
    reopened += other.reopened;
    torn += other.torn;
    unmarked += other.unmarked;
    wipes += other.wipes;
    pauses += other.pauses;
    source_switches += other.source_switches;
    machines_failed += other.machines_failed;
    disks_full += other.disks_full;
    left += other.left;
    leaves_cut_off += other.leaves_cut_off;
    last_members += other.last_members;
    stops += other.stops;
    sent_away += other.sent_away;
    evictions += other.evictions;
    hand_backs += other.hand_backs;
    orders += other.orders;
    orders_refused += other.orders_refused;
    reconciled += other.reconciled;
    return *this;
  }
};

} // namespace understudy::testing
