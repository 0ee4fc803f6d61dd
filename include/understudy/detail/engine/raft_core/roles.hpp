// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds a node's role and performs role changes (§5.1).

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/engine/raft_core/campaigning.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/following.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/leading.hpp>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

namespace understudy {

/// Follower, candidate or leader. The state of a role ends with that role.
class roles {
public:
  explicit roles(core_state& state) : role_{following{state, {}, instant{}}} {}

  /// Returns the current role if it is a `Role`, or null.
  template <class Role> [[nodiscard]] Role* as() { return std::get_if<Role>(&role_); }
  template <class Role> [[nodiscard]] const Role* as() const { return std::get_if<Role>(&role_); }

  /// Takes the role that a handler requested. The new role may immediately request another.
  void take_next(core_state& state, instant now, outbox& out) {
    state.silence.pass(now);
    if (state.next)
      take_all(state, now, out);
  }

  /// A node that resumes as the only voter may have been replaced by a cluster that it does not
  /// know. It leads only once the membership monitor has asked the other nodes, and only until it
  /// meets such a cluster.
  void allow(const lead_alone& m, core_state& state, instant now, outbox& out) {
    if (std::exchange(state.may_lead_alone, m.allowed) == m.allowed || !state.votes_alone())
      return;
    if (!m.allowed && !as<following>())
      state.next = become_follower{};
    else if (auto* follower = as<following>(); m.allowed && follower)
      follower->hurry(state, now);
    take_next(state, now, out);
  }

  /// Adopts a newer term from a message, and becomes a follower. `leader` is set if the sender
  /// leads.
  void see_term(term_number term, member_id leader, core_state& state, instant now, outbox& out) {
    if (term <= state.term())
      return;
    state.raise_term(term);
    state.next = become_follower{leader};
    take_next(state, now, out);
  }

  /// Follows the leader of `term`, and returns the follower role. `term` must not be outdated.
  following& follow(term_number term, member_id leader, core_state& state, instant now,
                    outbox& out) {
    see_term(term, leader, state, now, out);
    UNDERSTUDY_ASSERT(!as<leading>(), "two leaders in one term (§5.2)");
    state.silence.heard(now);
    state.defeats = 0;
    if (!as<following>()) {
      state.next = become_follower{leader};
      take_next(state, now, out);
    }
    return *as<following>();
  }

  /// Returns true if a leader is alive or may still hold a read lease. This node then refuses
  /// candidates.
  [[nodiscard]] bool hears_leader(const core_state& state, instant now) const {
    if (state.abstains_for(now) > interval{0})
      return true;
    if (const auto* follower = as<following>())
      return follower->hears_leader(state, now);
    if (const auto* leader = as<leading>())
      return leader->in_contact_with_quorum(state, now);
    return false;
  }

  /// Returns the time at which `wake` is due.
  [[nodiscard]] instant deadline(const core_state& state) const {
    if (const auto* follower = as<following>())
      return follower->deadline(state);
    if (const auto* candidate = as<campaigning>())
      return candidate->deadline();
    return as<leading>()->deadline(state);
  }

private:
  UNDERSTUDY_RARE void take_all(core_state& state, instant now, outbox& out) {
    while (state.next)
      take(*std::exchange(state.next, std::nullopt), state, now, out);
  }

  void take(const next_role& next, core_state& state, instant now, outbox& out) {
    if (auto* leader = as<leading>())
      leader->step_down(out);
    if (const auto* f = std::get_if<become_follower>(&next)) {
      role_ = following{state, *f, now};
    } else if (const auto* c = std::get_if<become_candidate>(&next)) {
      role_.emplace<campaigning>(state, *c, now, out).count(state);
    } else {
      state.defeats = 0;
      role_.emplace<leading>(state, std::get<become_leader>(next), now);
    }
  }

  std::variant<following, campaigning, leading> role_;
};

} // namespace understudy
