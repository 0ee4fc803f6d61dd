// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The first entries of a cluster, and the steps in which several nodes store them together.
///
/// All founders store the same entries before one of them campaigns. Until a leader has appended an
/// entry of its own, no write can be committed, and a founder with a newer term may replace the
/// entries. The term and the vote are those of elections, so messages of an older founder have no
/// effect.
///
/// A member's `entered` names its session, so each founder needs an index of its own. The first
/// entry is the configuration. Empty entries take the indexes of the other founders.

#include <understudy/core/configuration.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <memory>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Returns the first entries of a cluster: `first`, and one entry for each other member.
[[nodiscard]] inline std::vector<entry> first_entries(configuration_ptr first, term_number term) {
  std::vector<entry> all;
  const auto count = first->members.size();
  all.push_back({.index = {1}, .term = term, .stamp = {}, .what = share(std::move(first))});
  while (all.size() < count)
    all.push_back(
        {.index = all.back().index.next(), .term = term, .stamp = {}, .what = share(no_op{})});
  return all;
}

inline void store_first(configuration_ptr first, term_number term, core_state& state) {
  const auto* own = find(*first, state.self);
  UNDERSTUDY_ASSERT(own, "a founder is in its first configuration");
  state.entered = own->entered;
  auto entries = first_entries(std::move(first), term);
  state.merge({}, entries);
}

} // namespace detail

/// Returns the event `founded`. It lists the founders, although their roster is not committed yet.
[[nodiscard]] inline node_event founded_event(const core_state& state, role own) {
  const auto first = state.newest().content;
  node_event e{.what = node_event::kind::founded, .who = state.self, .role = own};
  e.votes = state.is_voter();
  for (const auto& m : first->members)
    e.members.push_back({m.id, m.name, has_vote(*first, m.id)});
  if (own == role::leader) {
    e.leader = state.self;
    e.leader_name = name_among(first->members, state.self);
    e.copies = 1;
  }
  return e;
}

/// Writes the first configuration of a cluster that this node founds alone. The node has the only
/// vote, so it can lead at once.
inline void found_alone(const found_cluster& m, core_state& state) {
  UNDERSTUDY_ASSERT(state.log.last() == log_position{}, "a node founds a cluster on an empty log");
  state.raise_term(state.term().next());
  state.give_vote(state.self);
  detail::store_first(std::make_shared<const configuration>(m.first), state.term(), state);
  UNDERSTUDY_ASSERT(state.is_voter(), "a founder votes in its new cluster");
  state.next = become_leader{};
}

/// Appends the first entries that a crash has cut off. They follow from the configuration, so they
/// are equal in all logs that begin with it.
inline void complete_first_entries(core_state& state) {
  const auto first = state.newest();
  const auto last = state.log.last();
  if (first.index != log_index{1} || !find(*first.content, state.self))
    return;
  if (last.index < first.content->members.back().entered && state.log.term_at({1}) == last.term)
    detail::store_first(first.content, last.term, state);
}

/// Takes a step of a common founding. In the end the first member campaigns, and the others wait
/// for an election timeout.
inline void take_step(const found_together& m, core_state& state, outbox& out) {
  if (!state.can_found())
    return;
  if (m.vote.term > state.term()) {
    state.raise_term(m.vote.term);
    state.give_vote(m.vote.vote);
    state.may_start = false;
    state.next = become_follower{};
  }
  if (state.vote() != m.vote)
    return;
  if (m.first && state.log.last().term < m.vote.term)
    detail::store_first(m.first, m.vote.term, state);
  const bool alone = !state.can_found(); // the only founder need not wait for others
  if (!alone && (!m.all_stored || state.log.last().term != m.vote.term || state.may_start))
    return;
  state.may_start = true;
  if (state.newest().content->members.front().id != state.self)
    return;
  out.tell(founded_event(state, role::follower));
  if (state.may_campaign())
    state.next = become_candidate{};
}

/// Returns what this node has stored of a common founding.
[[nodiscard]] inline founding_view view_founding(const core_state& state) {
  if (!state.can_found())
    return {};
  return {.possible = true,
          .voted = state.vote().vote,
          .stored = state.durable.is_durable(state.durable.covering())};
}

} // namespace understudy
