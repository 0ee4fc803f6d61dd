// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements the candidate, in the pre-vote and in the vote (§5.2, §9.6 of the thesis).

#include <understudy/core/messages.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>

#include <algorithm>
#include <set>

namespace understudy {

/// Asks every voter of the newest configuration in its log, and needs a majority of each half. The
/// candidate counts itself only in the halves that list it. The timeout of the vote restarts while
/// the candidate or a voter is storing that vote, so an election also ends on slow disks.
class campaigning {
public:
  /// Starts a round. In the vote, the candidate raises its term and votes for itself. Both are
  /// durable before it sends a request (§5.2, E2).
  campaigning(core_state& state, become_candidate how, instant now, outbox& out)
      : round_{how.round}, began_{now}, by_transfer_{how.by_transfer},
        lost_answers_{how.lost_answers || how.by_transfer},
        timeout_{state.random.between(state.options.election_timeout_min,
                                      state.options.election_timeout_max)},
        give_up_at_{now + timeout_} {
    if (round_ == round::vote) {
      state.raise_term(state.term().next());
      state.give_vote(state.self);
    }
    own_vote_ = state.durable.covering();
    const request_vote question{.term = asked_term(state),
                                .round = round_,
                                .last = state.log.last(),
                                .entered = state.entered,
                                .by_transfer = how.by_transfer};
    for (auto id : all_voters(*state.newest().content))
      if (id != state.self)
        state.durable.send_when_voted(out, id, question);
    if (round_ != round::pre_vote || !state.votes_alone())
      return;
    silent_until_ = now + state.options.suspect_after;
    for (const auto& m : state.newest().content->members)
      if (m.id != state.self && silent_.insert(m.id).second)
        out.send(m.id, question);
  }

  /// Counts a reply to this round's request. Replies to other rounds are outdated (E15).
  void on(member_id from, const vote_reply& m, core_state& state, instant now) {
    silent_.erase(from);
    lost_answers_ = lost_answers_ || from == state.lost_leader;
    if (m.round != round_ || m.asked != asked_term(state))
      return;
    if (m.verdict == verdict::granted) {
      granted_.insert(from);
      refused_.erase(from);
    } else if (m.verdict == verdict::hears_leader && m.round == round::vote && m.term == m.asked) {
      give_up_at_ = now + timeout_; // a voter that has a leader would not have adopted the term
    } else if (m.verdict != verdict::hears_leader && !granted_.contains(from)) {
      refused_.insert(from); // a voter that reports a live leader may still grant its vote
      outdated_ = outdated_ || m.verdict == verdict::newer_log;
    }
    count(state);
  }

  /// Checks whether the round is decided. Call it after each change that may decide the round.
  UNDERSTUDY_RARE void count(core_state& state) {
    if (!silent_.empty())
      return;
    const auto& voters = *state.newest().content;
    const bool own = state.durable.is_voted(own_vote_);
    const auto yes = [&](member_id id) { return id == state.self ? own : granted_.contains(id); };
    if (quorum_of(voters, yes)) {
      if (round_ == round::pre_vote)
        state.next = become_candidate{.round = round::vote, .lost_answers = lost_answers_};
      else
        state.next = become_leader{by_transfer_};
    } else if (is_outvoted(state)) {
      state.next = become_follower{.stood_since = began_};
    } else if (quorum_lost(voters, [&](member_id id) { return refused_.contains(id); })) {
      state.next = become_follower{};
    }
  }

  void wake(core_state& state, instant now) {
    if (round_ == round::vote && state.delays_election())
      give_up_at_ = now + timeout_;
    if (now >= silent_until_ && !silent_.empty()) {
      silent_.clear();
      count(state);
    } else if (now >= give_up_at_ || !state.may_campaign()) {
      state.next = become_follower{};
    }
  }

  [[nodiscard]] instant deadline() const {
    return silent_.empty() ? give_up_at_ : std::min(silent_until_, give_up_at_);
  }

private:
  /// Returns true if this node cannot win because voters chose other candidates. It waits for the
  /// lost leader only if that leader replies. Returns false after a refusal for an outdated log,
  /// because this node then cannot compete.
  [[nodiscard]] bool is_outvoted(const core_state& state) const {
    return round_ == round::vote && !refused_.empty() && !outdated_
           && quorum_lost(*state.newest().content, [&](member_id id) {
                return refused_.contains(id) || (id == state.lost_leader && !lost_answers_);
              });
  }

  /// A pre-vote asks for the term that a vote would have.
  [[nodiscard]] term_number asked_term(const core_state& state) const {
    return round_ == round::pre_vote ? state.term().next() : state.term();
  }

  enum round round_;
  instant began_;
  bool by_transfer_;
  bool lost_answers_; ///< the lost leader replied or handed over, so its vote may arrive
  interval timeout_;
  instant give_up_at_;
  generation own_vote_; ///< the write that stores this node's vote
  std::set<member_id> granted_;
  std::set<member_id> refused_;
  bool outdated_ = false; ///< a refusing voter has a newer log
  /// Members whose terms the only voter still waits for. A listener that campaigned may have a
  /// newer term, and could not follow a leader of an older one.
  std::set<member_id> silent_;
  instant silent_until_ = {};
};

} // namespace understudy
