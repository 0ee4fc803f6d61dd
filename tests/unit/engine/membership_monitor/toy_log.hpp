// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The stand-in for the raft cores of one cluster, and for one node's surroundings.

#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>

#include "group.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace membership_test {

/// The state that all cores of one cluster share: the configurations and the leader.
struct toy_log {
  std::vector<placed_configuration> entries;
  log_index commit = {};
  term_number term{1};
  member_id leader = {};
  bool term_committed = true;
  std::vector<member_id> tracked = {};

  [[nodiscard]] const placed_configuration& newest() const { return entries.back(); }
  [[nodiscard]] placed_configuration committed() const {
    placed_configuration last;
    for (const auto& e : entries)
      if (e.index <= commit)
        last = e;
    return last;
  }

  /// Returns the core view of `id` without its peers. With `led`, it always has leader contact.
  [[nodiscard]] core_view view_of(member_id id, bool led = true) const {
    core_view view{.term = term, .leader = leader};
    if (led)
      view.leader_known = instant{} + std::chrono::hours{1'000};
    view.leads = id == leader;
    view.term_committed = view.leads && term_committed;
    view.committed = committed();
    view.newest = newest();
    view.commit = commit;
    view.last = {newest().index, term};
    return view;
  }
};

/// One node: its monitor, and its output to the components that the bench lacks.
struct seat_on_bench {
  std::unique_ptr<monitor> it;
  toy_log* log = nullptr; ///< set once the node founded or was admitted
  std::deque<sibling_message> inbox = {};
  std::optional<instant> wake_at = {};
  std::vector<node_event> events = {};
  std::vector<entered_cluster> entered = {};
  std::vector<change_voters> asked_changes = {};
  std::vector<change_roster> roster_changes = {};
  std::vector<transfer_leadership> transfers = {};
  std::vector<order_done> orders_done = {};
  std::vector<leave_ended> ends = {};
  bool may_lead_alone = true; ///< the monitor's latest decision
  int drains = 0;             ///< number of drain requests
  int seat_requests = 0;      ///< number sent
};

/// The faults that a test can inject.
struct bench_switches {
  bool commits = true;          ///< if false, entries stay uncommitted
  bool refuses_changes = false; ///< the core refuses voter changes
  bool replaces = false;        ///< the core begins replacements, and the test reports their steps
  bool refuses_roster = false;  ///< the core refuses roster changes
  interval delay_max{0};        ///< maximum delay of a letter
  std::set<member_id> lagging = {};              ///< never caught up
  std::set<member_id> silent = {};               ///< letters from and to these are lost
  std::set<member_id> unheard = {};              ///< their cores do not answer the leader's
  std::set<member_id> unfit = {};                ///< their state machines have stopped
  std::set<member_id> unled = {};                ///< their cores have no leader contact
  std::set<member_id> blind = {};                ///< their core views are frozen
  bool transfers = true;                         ///< leadership transfers succeed
  bool drains = true;                            ///< draining completes at once
  std::function<bool(const letter&)> loses = {}; ///< selects further letters to lose
  std::map<member_id, log_index> matches = {};   ///< by default, a peer in contact has the commit

  /// Returns a peer's progress as the leader's core reports it.
  [[nodiscard]] peer_progress progress_of(member_id id, bool runs, log_index commit) const {
    const bool hears = runs && !silent.contains(id) && !unheard.contains(id);
    return {.id = id,
            .match = matches.contains(id)             ? matches.at(id)
                     : hears && !lagging.contains(id) ? commit
                                                      : log_index{},
            .caught_up = hears && !lagging.contains(id) && !unfit.contains(id),
            .in_contact = hears,
            .unfit = unfit.contains(id)};
  }
};

} // namespace membership_test
