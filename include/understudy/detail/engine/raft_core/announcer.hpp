// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Publishes Raft core state changes to the node's other components and the application.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/cluster/roster/role_of.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace understudy {

/// The fields of a `core_view` whose changes the other components must receive immediately.
struct view_summary {
  term_number term = {};
  member_id leader = {};
  bool leads = false;
  bool campaigning = false;
  bool term_committed = false;
  bool unfit = false;
  log_index committed = {}; ///< index of the newest committed configuration
  log_index newest = {};    ///< index of the newest configuration
  std::uint32_t copies = 1;
  founding_view founding = {};
  bool needs_pull = false;
};

/// Sends a `core_view` at each heartbeat, and after each change that other components act on. Emits
/// an event for each change that may interest an application.
class announcer {
public:
  /// Returns true if `view` must be published immediately.
  [[nodiscard]] bool is_news(const view_summary& view) const {
    return view.term != last_.term || view.leader != last_.leader || view.leads != last_.leads
           || view.campaigning != last_.campaigning || view.term_committed != last_.term_committed
           || view.committed != last_.committed.index || view.newest != last_.newest.index
           || view.copies != last_.copies || view.unfit != last_.unfit
           || view.founding != last_.founding || view.needs_pull != last_.needs_pull;
  }

  /// Takes the roster that admitted this node. It supplies names until the log has caught up.
  void learn(placed_configuration roster) { admitted_by_ = std::move(roster); }

  void announce(member_id self, core_view view, outbox& out) {
    const auto event = [&](node_event::kind what, member_id who, std::string detail = {}) {
      node_event e{.what = what, .who = who, .index = view.commit, .detail = std::move(detail)};
      add_state(self, view, e);
      out.tell(std::move(e));
    };
    if (view.leader != last_.leader)
      event(node_event::kind::leader_changed, view.leader);
    if (view.leads != last_.leads || view.campaigning != last_.campaigning)
      event(node_event::kind::role_changed, view.leads ? view.leader : member_id{}, role_in(view));
    if (view.committed.index != last_.committed.index)
      announce_configuration(view, event);
    if (view.copies != last_.copies && view.leads)
      event(node_event::kind::copies_changed, {}, std::to_string(view.copies));
    last_ = view;
    out.tell(std::move(view));
  }

private:
  void add_state(member_id self, const core_view& view, node_event& e) const {
    e.who_name = name_of(e.who, view);
    e.leader = view.leader;
    e.leader_name = name_of(view.leader, view);
    e.copies = view.leads ? view.copies : 0;
    e.role = role_of(view, self, true);
    e.votes = view.newest.content && has_vote(*view.newest.content, self);
    if (const auto& roster = view.committed.content)
      for (const auto& m : roster->members)
        e.members.push_back({m.id, m.name, has_vote(*roster, m.id)});
  }

  [[nodiscard]] std::string name_of(member_id id, const core_view& view) const {
    if (!id)
      return {};
    for (const auto* roster : {&view.newest, &view.committed, &admitted_by_})
      if (roster->content && find(*roster->content, id))
        return name_among(roster->content->members, id);
    return display_name(id, {});
  }

  /// A listener that won the election leads without a vote until it is seated (S5).
  static std::string role_in(const core_view& view) {
    if (!view.leads)
      return view.campaigning ? "candidate" : "follower";
    return has_vote(*view.newest.content, view.leader) ? "leader" : "leader without a vote";
  }

  template <class Event> void announce_configuration(const core_view& view, Event event) {
    const auto& now = view.committed.content;
    const auto& before = last_.committed.content;
    if (!now)
      return;
    if (!before || before->voters != now->voters || before->outgoing != now->outgoing)
      event(node_event::kind::voters_changed, {});
    if (!before || before->members != now->members)
      event(node_event::kind::roster_changed, {});
  }

  core_view last_;
  placed_configuration admitted_by_;
};

} // namespace understudy
