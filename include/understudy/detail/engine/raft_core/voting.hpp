// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which candidate gets this node's vote or pre-vote.
///
/// The rule ignores this node's role. A node that has not yet learned of its promotion must vote,
/// or a live majority could stall (E5). The candidate's configuration determines whether the vote
/// counts.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <optional>
#include <utility>

namespace understudy {

/// Returns true if a committed configuration lacks the candidate, and is at least as new as the
/// entry that admitted it. So a lagging voter never reports a new member as removed.
[[nodiscard]] inline bool was_removed(const core_state& state, member_id candidate,
                                      const request_vote& asked) {
  const auto& known = state.committed();
  if (!known.content || asked.entered == log_index{} || known.index < asked.entered)
    return false;
  return find(*known.content, candidate) == nullptr;
}

/// Returns the verdict on a request. For a vote, the caller must already have handled the
/// candidate's term.
///
/// `hears_leader` means recent contact with a leader. The node then refuses candidates of any term,
/// except in a leadership transfer (thesis §4.2.3).
[[nodiscard]] inline verdict judge(const core_state& state, member_id candidate,
                                   const request_vote& asked, bool hears_leader) {
  if (was_removed(state, candidate, asked))
    return verdict::removed;
  if (hears_leader && !asked.by_transfer)
    return verdict::hears_leader;
  if (asked.term < state.term())
    return verdict::refused;
  const auto& own = state.vote();
  const bool free = asked.term > own.term || !own.vote || own.vote == candidate;
  if (!free)
    return verdict::refused;
  if (asked.last < state.log.last())
    return verdict::newer_log;
  return verdict::granted;
}

/// Grants and refuses votes. Remembers the last pre-vote refused because of a live leader.
///
/// While a slow disk stores a vote, the node asks its candidate to wait. It also refuses pre-votes,
/// because a new term would discard that vote before it has left.
class ballot_box {
public:
  /// Replies to a request. A vote first raises this node's term to the candidate's, unless a leader
  /// is alive or the candidate was removed. Those candidates must not disrupt the group (E6).
  verdict answer(member_id from, const request_vote& m, bool hears_leader, core_state& state,
                 instant now, outbox& out) {
    const bool heeded = (!hears_leader || m.by_transfer) && !was_removed(state, from, m);
    if (m.round == round::vote && heeded && m.term > state.term()) {
      state.raise_term(m.term);
      state.next = become_follower{};
    }
    const auto ruling = judge(state, from, m, hears_leader);
    if (ruling == verdict::newer_log)
      state.refused_with = state.log.last();
    if (ruling == verdict::granted && m.round == round::vote) {
      state.give_vote(from);
      state.durable.send_when_voted(out, from, reply_to(m, ruling, state));
      remind_at_ = now + state.options.heartbeat;
    } else {
      out.send(from, reply_to(m, ruling, state));
    }
    if (ruling == verdict::hears_leader && m.round == round::pre_vote)
      put_off_ = {from, m, now};
    return ruling;
  }

  /// Asks the candidate to wait, once in each heartbeat until the vote is stored.
  void remind_candidate(const core_state& state, instant now, outbox& out) {
    if (!state.stores_vote() || state.vote().vote == state.self || now < remind_at_)
      return;
    remind_at_ = now + state.options.heartbeat;
    out.send(state.vote().vote, reply_to({.term = state.term()}, verdict::hears_leader, state));
  }

  /// Replies again to a pre-vote refused within the last `campaign_step`, because nodes detect the
  /// leader's loss at different times. With a lease the candidate may be a heartbeat ahead, so the
  /// limit is `suspect_after`. Returns the new verdict, if any.
  std::optional<verdict> leader_lost(core_state& state, instant now, outbox& out) {
    const auto question = std::exchange(put_off_, std::nullopt);
    const bool leased = lease_of(state.newest()) > interval{0};
    const auto& times = state.options;
    if (!question || now - question->at > (leased ? times.suspect_after : times.campaign_step))
      return std::nullopt;
    return answer(question->from, question->asked, false, state, now, out);
  }

private:
  struct put_off_question {
    member_id from;
    request_vote asked;
    instant at;
  };

  static vote_reply reply_to(const request_vote& m, verdict ruling, const core_state& state) {
    return {.term = state.term(), .round = m.round, .asked = m.term, .verdict = ruling};
  }

  std::optional<put_off_question> put_off_;
  instant remind_at_ = instant::max(); ///< the maximum until this process has granted a vote
};

} // namespace understudy
