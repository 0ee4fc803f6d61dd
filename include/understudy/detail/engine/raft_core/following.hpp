// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements the follower: a voter between elections, or a listener.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/schedule.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy {

/// Takes entries from the leader, and detects its loss (§5.2, §5.3).
class following {
public:
  /// `how.leader` is empty if the leader of this term is unknown.
  following(core_state& state, become_follower how, instant now) {
    if (how.leader)
      follow(how.leader, now);
    else if (how.stood_since)
      campaign_at_ = now + after_defeat(state, now - *how.stood_since);
    else // the only voter has no rival
      campaign_at_ = state.votes_alone() ? now : now + fallback(state);
  }

  /// Returns the leader of this term, once it has sent a message to this node.
  [[nodiscard]] member_id leader() const { return direct_ ? leader_ : member_id{}; }
  [[nodiscard]] instant heard() const { return heard_; }
  /// Returns the last time at which a slow write kept this listener from pulling.
  [[nodiscard]] instant blocked_at() const { return blocked_at_; }

  /// Returns true if this node had recent contact with the leader, and so refuses candidates.
  /// Second-hand reports do not count.
  [[nodiscard]] bool hears_leader(const core_state& state, instant now) const {
    return direct_ && !lost_ && now - heard_ < state.options.suspect_after;
  }

  /// AppendEntries of the current term (§5.3).
  void on(member_id from, append_entries& m, core_state& state, instant now, outbox& out) {
    follow(from, now);
    append_reply answer{.term = state.term(),
                        .stream = m.stream,
                        .attempt = m.attempt,
                        .read_round = m.read_round,
                        .unfit = state.is_unfit()};
    if (const auto read = state.options.read_calendar)
      answer.calendar = read(now).time_since_epoch();
    if (!state.agrees_at(m.previous)) {
      answer.hint = state.log.agreement_at_most(m.previous.index.previous(), m.previous.term);
      return out.send(from, answer);
    }
    answer.accepted = true;
    answer.match = state.merge(m.previous, m.entries);
    // Beyond what this message has matched, the log may differ from the leader's (R8).
    state.advance_commit(std::min(m.commit, std::min(answer.match, state.log.last().index)));
    if (!state.durable.is_full())
      return confirm(from, with_load(answer, state), !m.entries.empty(), state, out);
    // Reply while entries wait for space, so that the leader keeps its quorum and serves reads. The
    // reply acknowledges only durable entries (D5).
    answer.hint = {answer.match, state.log.term_at(answer.match).value_or(term_number{})};
    answer.match = std::min(answer.match, state.durable.acknowledged());
    state.durable.send_when_voted(out, from, answer);
  }

  /// Records contact with the leader, which sent entries, a heartbeat or a snapshot chunk.
  void follow(member_id from, instant now) {
    UNDERSTUDY_ASSERT(!direct_ || leader_ == from, "one leader in each term (§5.2)");
    leader_ = from;
    heard_ = known_at_ = now;
    direct_ = true;
    lost_ = false;
  }

  /// Takes a pull source's report of the leader and of its last contact. A listener detects the
  /// loss of the leader from these reports (S5). Ignores contact from before the loss, and reports
  /// that the source itself has at second hand.
  void told_of(member_id leader, instant heard, const core_state& state, instant now) {
    if (direct_ && leader != leader_)
      return; // a term has one leader, so the report is wrong
    const bool alive = leader != state.self && now - heard < state.options.suspect_after;
    if (!alive || state.is_voter() || heard <= (leader_ == leader ? known_at_ : lost_at_))
      return;
    leader_ = leader;
    known_at_ = heard;
    lost_ = false;
  }

  /// Reschedules this node's campaign after it has replied to a candidate.
  void ruled(verdict what, round in, core_state& state, instant now) {
    if (what == verdict::newer_log)
      refused_older_log(state, now);
    else if (what == verdict::granted && in == round::vote)
      voted(state, now);
    else if (what == verdict::granted)
      pre_voted(state, now);
  }

  /// Starts the schedule immediately if the broken connection was to the leader. With read leases
  /// only silence starts it, because the leader may still serve reads.
  void lost(member_id who, core_state& state, instant now) {
    if (who && who == leader_ && !lost_ && lease_of(state.newest()) == interval{0})
      lose(state, now);
  }

  /// Campaigns immediately, unless this node has contact with a leader or must wait for its lease.
  void hurry(core_state& state, instant now) {
    campaign_at_ = std::min(campaign_at_, now);
    wake(state, now);
  }

  void wake(core_state& state, instant now) {
    // A listener pulls no news while it waits for its disk.
    if (!state.is_voter() && state.durable.waited(now) >= state.options.heartbeat)
      blocked_at_ = now;
    // The candidate has time to win from when the vote leaves. Its own sync may be as slow.
    if (state.delays_replies() && state.durable.durable_vote() != state.vote())
      campaign_at_ = std::max(campaign_at_, now + fallback(state));
    if (leader_ && !lost_ && now >= deadline(state))
      lose(state, now);
    if (now < own_turn(state) || (leader_ && !lost_))
      return;
    if (const auto rest = state.abstains_for(now); rest > interval{0}) {
      campaign_at_ = now + rest + (leader_ ? delay_in_schedule(state) : spread(state));
      return;
    }
    campaign_at_ = now + fallback(state);
    if (state.may_campaign())
      state.next = become_candidate{};
  }

  /// Returns the time at which `wake` is due.
  [[nodiscard]] instant deadline(const core_state& state) const {
    return leader_ && !lost_ ? std::max(known_at_, blocked_at_) + patience(state) : own_turn(state);
  }

private:
  /// Adds the gravest reason for which the leader should spare this node.
  [[nodiscard]] static append_reply with_load(append_reply answer, const core_state& state) {
    answer.loading = state.is_loading();
    if (answer.loading)
      answer.busy = state.is_busy();
    else if (state.delays_replies())
      answer.sync_time = std::max<interval>(state.sync_time, std::chrono::milliseconds{1});
    else
      answer.space = state.durable.space();
    return answer;
  }

  /// Sends `answer` once it is durable. On a slow disk, an early reply keeps the leader's quorum,
  /// and confirms only the durable entries. A heartbeat then needs no second reply.
  static void confirm(member_id leader, append_reply answer, bool has_entries, core_state& state,
                      outbox& out) {
    auto& disk = state.durable;
    const bool is_early = state.delays_replies() && !state.disk_hangs
                          && !disk.is_durable(disk.covering())
                          && disk.durable_vote().term == state.term();
    if (has_entries || !is_early)
      disk.send_when_durable(out, leader, answer);
    answer.match = std::min(answer.match, disk.acknowledged());
    if (is_early)
      out.send(leader, answer);
  }

  /// Returns the time of this node's campaign. While it is loading or its disk is slow, the other
  /// nodes have an election timeout to win. It still campaigns, because it may have the only log
  /// that can win.
  [[nodiscard]] instant own_turn(const core_state& state) const {
    const bool yields
        = (state.is_loading() || state.sync_time >= detail::slow_sync) && !state.votes_alone();
    return campaign_at_ + (yields ? state.options.election_timeout_min : interval{0});
  }

  void lose(core_state& state, instant now) {
    lost_ = true;
    lost_at_ = now;
    state.lost_leader = leader_;
    campaign_at_ = now + delay_in_schedule(state);
  }

  /// Gives the candidate that received this node's vote an election timeout to win.
  void voted(core_state& state, instant now) {
    leader_ = {};
    direct_ = false;
    campaign_at_ = now + fallback(state);
  }

  /// Gives the candidate that received a pre-vote two steps to win, even out of turn. Then the
  /// schedule resumes. The delay is at most an election timeout, because some candidates cannot
  /// win.
  void pre_voted(core_state& state, instant now) {
    const auto own = 2 * state.options.campaign_step + delay_among_voters(state, 0);
    campaign_at_ = std::max(campaign_at_, now + std::min(own, state.options.election_timeout_min));
  }

  /// Schedules a campaign after refusing a candidate with an older log. This node takes its turn
  /// among the voters without waiting for a listener.
  void refused_older_log(core_state& state, instant now) {
    if (!hears_leader(state, now))
      campaign_at_ = std::min(campaign_at_, now + delay_among_voters(state, 0));
  }

  /// Returns the time after which a silent leader counts as lost.
  static interval patience(const core_state& state) {
    return std::max(state.options.suspect_after,
                    abstention_for(lease_of(state.newest()), state.options));
  }

  /// Returns the time that another node has to win an election. That takes a sync at each side.
  static interval fallback(core_state& state) {
    const auto sync = state.delays_replies() ? state.sync_time : interval{0};
    return state.options.election_timeout_min + spread(state)
           + std::min(sync, detail::hanging_sync);
  }

  /// Returns a random delay, so that nodes with equal timeouts campaign at different times.
  static interval spread(core_state& state) {
    return state.random.between(interval{0}, state.options.election_timeout_max
                                                 - state.options.election_timeout_min);
  }

  /// Returns the delay after a lost election that lasted `took`. The winner may need as long again
  /// to receive its last stored vote and contact all nodes. To avoid deposing it, this node waits
  /// twice `took` plus its turn in the schedule. A random delay that grows with each defeat breaks
  /// ties (§9.3).
  interval after_defeat(core_state& state, interval took) const {
    const auto step = std::max(state.options.campaign_step, 2 * took);
    const auto span = step * (std::int64_t{1} << std::min(++state.defeats, 16u));
    return std::min(step + delay_in_schedule(state) + state.random.between(interval{0}, span),
                    fallback(state));
  }

  /// Returns this node's delay after the leader's loss. The listener that would get the seat is
  /// first.
  interval delay_in_schedule(core_state& state) const {
    if (!state.newest().content)
      return fallback(state);
    const auto& ranks = state.committed().content;
    const auto first
        = ranks ? understudy_of(*ranks, *state.newest().content, state.lost_leader) : member_id{};
    return first == state.self ? interval{0} : delay_among_voters(state, first ? 1 : 0);
  }

  /// Returns this node's delay among the voters. A node without a vote checks again after an
  /// election timeout. A node that cannot apply or store also waits that long. It still campaigns,
  /// because it may have the only log that can win.
  interval delay_among_voters(core_state& state, std::size_t first) const {
    const auto& in_force = state.newest().content;
    const auto position = in_force
                              ? campaign_position(*in_force, state.self, state.lost_leader, first)
                              : std::nullopt;
    if (!position || state.is_unfit() || state.durable.is_full())
      return fallback(state);
    return state.random.jittered(state.options.campaign_step
                                 * static_cast<std::int64_t>(*position));
  }

  member_id leader_;      ///< the leader whose loss starts the schedule
  bool direct_ = false;   ///< `leader_` has sent a message to this node
  instant heard_ = {};    ///< time of the leader's last message to this node
  instant known_at_ = {}; ///< last contact with `leader_`, direct or reported
  bool lost_ = false;     ///< `leader_` is disconnected or silent
  instant lost_at_ = {};
  instant blocked_at_ = {};
  instant campaign_at_ = {};
};

} // namespace understudy
