// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the leader, from direct contact and from second-hand reports.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/calls/freshness.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/pull_server.hpp>
#include <understudy/detail/engine/raft_core/roles.hpp>

namespace understudy {

/// Combines the state of the role with the reports of pull sources.
class leader_sight {
public:
  /// Takes a source's report of the leader. It serves to find the leader, and lets a listener
  /// detect its loss. It never makes this node refuse a vote.
  ///
  /// Like every reply it spreads the newest term (§5.1). This node ignores a leader of an older
  /// term, which would not learn why. So this node sends its own term to that leader.
  void told(const leader_hint& m, roles& part, core_state& state, instant now, outbox& out) {
    part.see_term(m.term, {}, state, now, out);
    if (!m.leader)
      return;
    if (m.term < state.term()) {
      if (m.leader != state.self)
        out.send(m.leader, append_reply{.term = state.term()});
      return;
    }
    const auto before = hint_.leader == m.leader && hint_.term == m.term ? hint_.heard : instant{};
    hint_ = m;
    hint_.heard = std::max(m.heard, before);
    told_at_ = now;
    const auto at = m.heard - m.trails - (needs_pull(now) ? m.waited : interval{0});
    if (now - at < known_leader::hearsay)
      note_report({m.commit, at}, state);
    if (needs_pull(now) && at >= resumed_at_) {
      doubt_until_ = {};
      commit_after_pause_ = m.commit;
    }
    if (auto* follower = part.as<following>())
      follower->told_of(m.leader, m.heard, state, now);
  }

  /// Records a commit index received directly from the leader.
  void heard(log_index commit, const core_state& state, instant now) {
    committed_ = std::max(committed_, commit);
    if (!needs_pull(now) && commit >= commit_after_pause_)
      note_report({commit, now}, state);
  }

  /// Records that this process was paused until `now`. Heartbeats have waited for it meanwhile, so
  /// they show no age until a pull has brought a later commit index.
  void resumed(instant now) {
    resumed_at_ = now;
    doubt_until_ = now + doubt_max;
  }

  [[nodiscard]] bool needs_pull(instant now) const { return now < doubt_until_; }

  /// Returns the highest commit index received directly from a leader.
  [[nodiscard]] log_index committed() const { return committed_; }

  /// Compares the reports with the entries that this node has committed and applied by now.
  void update(const core_state& state) {
    complete_.applied(commit_in_term(state));
    fresh_.told(state.commit(), complete_.at(), state.applied);
  }

  /// Returns the leader, if known. A second-hand report expires unless sources repeat it, or
  /// this node's disk keeps it from asking them.
  [[nodiscard]] member_id leader(const roles& part, const core_state& state, instant now) const {
    if (const auto known = at_first_hand(part, state, now))
      return known;
    const auto* follower = part.as<following>();
    const auto blocked_at = follower ? follower->blocked_at() : instant{};
    const bool counts
        = hint_.leader != state.self // sources may still name this node after it stepped down
          && hint_.term >= state.term()
          && now - std::max(told_at_, blocked_at) < lasts(state) + hint_.pause;
    return counts ? hint_.leader : member_id{};
  }

  /// Returns the time of this node's last direct contact with the leader.
  [[nodiscard]] static instant last_sign(const roles& part, instant now) {
    if (part.as<leading>())
      return now;
    const auto* follower = part.as<following>();
    return follower && follower->leader() ? follower->heard() : instant{};
  }

  /// Returns the time of the leader's last contact with this node or with one of its sources.
  [[nodiscard]] instant last_news(const roles& part, instant now) const {
    return std::max(last_sign(part, now), hint_.leader ? hint_.heard : instant{});
  }

  /// Returns the latest time whose committed entries, as reported to this node, are all applied.
  [[nodiscard]] instant fresh_at() const { return fresh_.at(); }

  /// Returns the leader to report to pullers. A second-hand report omits the time of contact,
  /// because relaying loses its age and a dead leader would seem alive forever. A report is relayed
  /// only once: this node's source must have had direct contact.
  [[nodiscard]] known_leader for_pullers(const roles& part, const core_state& state,
                                         instant now) const {
    if (const auto known = at_first_hand(part, state, now))
      return {known, now - last_sign(part, now), trails(part, now)};
    const bool fresh = now - hint_.heard < lasts(state);
    return {fresh ? leader(part, state, now) : member_id{}, known_leader::hearsay};
  }

private:
  /// Time after a pause by which all old heartbeats are read. A custom puller may never pull.
  static constexpr interval doubt_max = std::chrono::seconds{10};

  /// Returns the commit index if it covers all earlier terms, and otherwise 0. A new leader reports
  /// a lower index than its predecessor, until it has committed an entry of its own.
  [[nodiscard]] static log_index commit_in_term(const core_state& state) {
    return state.log.term_at(state.commit()) == state.term() ? state.commit() : log_index{};
  }

  void note_report(commit_report what, const core_state& state) {
    complete_.told(std::max(what.through, log_index{1}), what.at, commit_in_term(state));
  }

  /// Returns `pull_reply::trails`. Heartbeats also reach a node that receives no entries.
  [[nodiscard]] interval trails(const roles& part, instant now) const {
    if (part.as<leading>())
      return interval{0};
    if (complete_.at() == instant{})
      return known_leader::hearsay;
    return std::max<interval>(interval{0}, last_sign(part, now) - complete_.at());
  }

  /// Returns the leader with which this node had direct contact. The contact expires, because a
  /// listener stays a follower after the leader's death, and would report it forever. It outlasts
  /// the pause between the heartbeats to a listener that cannot pull.
  [[nodiscard]] static member_id at_first_hand(const roles& part, const core_state& state,
                                               instant now) {
    if (part.as<leading>())
      return state.self;
    const auto* follower = part.as<following>();
    return follower && now - follower->heard() < 2 * lasts(state) ? follower->leader()
                                                                  : member_id{};
  }

  /// Returns the lifetime of a report. By then a new leader is elected, if that is possible.
  [[nodiscard]] static interval lasts(const core_state& state) {
    return state.options.election_timeout_max;
  }

  leader_hint hint_;
  log_index committed_;
  instant told_at_ = {};
  instant resumed_at_ = {};
  instant doubt_until_ = {};
  log_index commit_after_pause_; ///< a heartbeat with less is from before the end of the pause
  freshness complete_;           ///< of the committed entries
  freshness fresh_;              ///< of the applied entries
};

} // namespace understudy
