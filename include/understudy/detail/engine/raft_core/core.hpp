// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The raft core: one node's part in the group, as a pure component.
///
/// It finds the role that a message is for: following.hpp, campaigning.hpp or leading.hpp. The
/// rules for role changes are in roles.hpp, for votes in voting.hpp, and for majorities in
/// quorum.hpp. Only the core writes the log, also on listeners.
///
/// Sections (§) are of the Raft paper (Ongaro and Ousterhout 2014) unless the thesis is named.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/raft_core/announcer.hpp>
#include <understudy/detail/engine/raft_core/commit_notes.hpp>
#include <understudy/detail/engine/raft_core/compaction.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/disk_watch.hpp>
#include <understudy/detail/engine/raft_core/first_entries.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/leader_sight.hpp>
#include <understudy/detail/engine/raft_core/pull_intake.hpp>
#include <understudy/detail/engine/raft_core/pull_server.hpp>
#include <understudy/detail/engine/raft_core/retention.hpp>
#include <understudy/detail/engine/raft_core/roles.hpp>
#include <understudy/detail/engine/raft_core/snapshot_loan.hpp>
#include <understudy/detail/engine/raft_core/snapshot_turn.hpp>
#include <understudy/detail/engine/raft_core/two_node_copy.hpp>
#include <understudy/detail/engine/raft_core/voting.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Raft for one member. Not thread-safe: one driver, one message at a time.
class raft_core {
public:
  using peer_messages
      = type_list<request_vote, vote_reply, append_entries, append_reply, install_snapshot,
                  snapshot_reply, timeout_now, pull_request, pull_more, turn_request, turn_reply>;
  using notices
      = type_list<store_written, store_failed, applied_through, snapshot_taken, snapshot_staged,
                  machine_failed, pulled_entries, pulled_chunk, pulled_divergence, leader_hint,
                  found_cluster, entered_cluster, track_members, change_roster, change_voters,
                  transfer_leadership, propose, read_request, peer_lost, order_snapshot, lead_alone,
                  found_together, entries_stored, stored_read, chunk_stored, not_written,
                  entries_awaited, verdict_taken>;

  /// `seed` determines only the jitter of timeouts. `found` is the stored state of a previous
  /// incarnation of `self`, and must have no gaps.
  raft_core(member_id self, const core_inputs& options, std::uint64_t seed,
            const recovered_state& found = {})
      : state_{self, options, seed}, roles_{state_}, intake_{options} {
    state_.recover(found);
    commits_.recover(found, state_);
    complete_first_entries(state_);
  }

  // -- elections ----------------------------------------------------------------------------

  void on(member_id from, request_vote& m, instant now, outbox& out) {
    const bool is_bound = roles_.hears_leader(state_, now)
                          || (m.round == round::pre_vote && state_.delays_election());
    const auto ruling = ballots_.answer(from, m, is_bound, state_, now, out);
    take_role(now, out);
    if (auto* follower = roles_.as<following>())
      follower->ruled(ruling, m.round, state_, now);
  }

  void on(member_id from, vote_reply& m, instant now, outbox& out) {
    see_term(m.term, now, out);
    if (m.verdict == verdict::removed) {
      state_.was_removed(from, out);
    } else if (auto* candidate = roles_.as<campaigning>()) {
      candidate->on(from, m, state_, now);
    }
    take_role(now, out);
  }

  /// Campaigns because the leader transfers leadership. Only a voter of the configuration in force
  /// does so (E4). The leader may not know yet that this node is busy.
  void on(member_id from, timeout_now& m, instant now, outbox& out) {
    const auto* follower = roles_.as<following>();
    if (!follower || m.term != state_.term() || follower->leader() != from || !state_.is_voter()
        || !state_.may_campaign() || state_.disk_stalls(now) || state_.is_busy()
        || state_.turn == turn_step::granted)
      return;
    state_.next = become_candidate{.round = round::vote, .by_transfer = true};
    take_role(now, out);
  }

  // -- replication --------------------------------------------------------------------------

  UNDERSTUDY_HOT void on(member_id from, append_entries& m, instant now, outbox& out) {
    if (m.term < state_.term())
      return out.send(from, append_reply{.term = state_.term(), .stream = m.stream});
    keep_time(now, out);
    roles_.follow(m.term, from, state_, now, out).on(from, m, state_, now, out);
    sight_.heard(m.commit, state_, now);
  }

  UNDERSTUDY_HOT void on(member_id from, append_reply& m, instant now, outbox& out) {
    see_term(m.term, now, out);
    if (auto* leader = roles_.as<leading>())
      leader->on(from, m, state_, now);
  }

  void on(member_id from, install_snapshot& m, instant now, outbox& out) {
    if (m.term < state_.term())
      return out.send(
          from, snapshot_reply{.term = state_.term(), .key = m.chunk.key, .stream = m.stream});
    roles_.follow(m.term, from, state_, now, out).follow(from, now);
    intake_.on(from, m, state_, now, out);
  }

  void on(member_id from, snapshot_reply& m, instant now, outbox& out) {
    see_term(m.term, now, out);
    if (auto* leader = roles_.as<leading>())
      leader->on(from, m, state_, now);
  }

  void on(member_id from, turn_request& m, instant now, outbox& out) {
    if (auto* leader = roles_.as<leading>())
      leader->on(from, m, state_, now, out);
  }

  void on(member_id, turn_reply& m, instant now, outbox&) { turn_.on(m, state_, now); }

  // -- pulls --------------------------------------------------------------------------------

  void on(member_id from, pull_request& m, instant now, outbox& out) {
    pulls_.ask(from, m, state_, known_leader_now(now), now, out);
  }

  void on(member_id from, pull_more& m, instant now, outbox& out) {
    pulls_.ask(from, m, state_, known_leader_now(now), now, out);
  }

  void on(pulled_entries& m, instant now, outbox& out) {
    take_in(m.term, [&] { intake_.on(m, state_); }, now, out);
  }

  void on(pulled_chunk& m, instant now, outbox& out) {
    take_in(m.term, [&] { intake_.on(m, state_, now, out); }, now, out);
  }

  /// Reports a pull source whose log differs at the commit index. Such a source belongs to another
  /// history, so this node keeps its log.
  void on(pulled_divergence&, instant, outbox& out) {
    out.tell(node_event{.what = node_event::kind::protocol_violation,
                        .index = state_.commit(),
                        .detail = "a pull source has a different entry at a committed index"});
  }

  void on(leader_hint& m, instant now, outbox& out) {
    keep_time(now, out);
    sight_.told(m, roles_, state_, now, out);
  }

  // -- founding and membership --------------------------------------------------------------

  void on(found_cluster& m, instant now, outbox& out) {
    found_alone(m, state_);
    take_role(now, out);
    out.tell(founded_event(state_, role::leader));
  }

  void on(found_together& m, instant now, outbox& out) {
    take_step(m, state_, out);
    take_role(now, out);
  }

  void on(entered_cluster& m, instant, outbox&) {
    state_.entered = m.entered;
    announcer_.learn(m.roster);
  }
  void on(lead_alone& m, instant now, outbox& out) { roles_.allow(m, state_, now, out); }
  void on(track_members& m, instant now, outbox&) {
    if (auto* leader = roles_.as<leading>())
      leader->on(m, state_, now);
  }

  void on(change_roster& m, instant now, outbox& out) { change(m, now, out); }
  void on(change_voters& m, instant now, outbox& out) { change(m, now, out); }

  void on(transfer_leadership& m, instant now, outbox&) {
    if (auto* leader = roles_.as<leading>())
      leader->on(m, state_, now);
  }

  // -- requests -----------------------------------------------------------------------------

  UNDERSTUDY_HOT void on(propose& m, instant now, outbox& out) {
    if (auto* leader = roles_.as<leading>())
      return leader->on(m, state_, now, out);
    out.tell(proposed{.batch = m.batch, .why = {errc::not_leader, {}, leader_now(now)}});
  }

  void on(read_request& m, instant, outbox& out) {
    if (auto* leader = roles_.as<leading>())
      return leader->on(m);
    out.tell(read_ready{.ask = m.ask, .code = errc::not_leader});
  }

  void on(entries_awaited& m, instant, outbox&) {
    awaited_ = m.through;
    if (auto* leader = roles_.as<leading>())
      leader->on(m);
  }

  // -- storage and replica ------------------------------------------------------------------

  void on(store_written& m, instant now, outbox& out) {
    keep_time(now, out);
    state_.durable.confirmed(m, now, out);
    state_.time_disk(now);
    if (auto* candidate = roles_.as<campaigning>())
      candidate->count(state_);
    take_role(now, out);
  }

  void on(store_failed& m, instant, outbox&) { throw invariant_broken{"storage failed: " + m.why}; }
  void on(order_snapshot& m, instant, outbox&) { compaction_.order(m.id); }

  void on(applied_through& m, instant, outbox&) {
    state_.applied = std::max(state_.applied, m.index);
    state_.tick_at = m.tick_at;
    compaction_.purge(m.purged_at, state_);
  }

  void on(snapshot_taken& m, instant now, outbox& out) { compaction_.on(m, state_, now, out); }
  void on(snapshot_staged& m, instant now, outbox& out) { compaction_.on(m, state_, now, out); }
  void on(stored_read& m, instant, outbox&) { state_.reads.on(m); }

  void on(not_written& m, instant now, outbox& out) {
    compaction_.on(m, state_, now, out);
    if (m.waits_for == log_index{} && !detail::awaits_decision(state_.judged.verdict))
      loan_.retry(state_, intake_, out);
  }

  void on(entries_stored& m, instant, outbox&) {
    for (auto& run : m.runs)
      state_.log.add_stored(std::move(run));
  }

  /// The term of the chunk's sender was adopted when the chunk arrived.
  void on(chunk_stored& m, instant now, outbox& out) {
    take_in({}, [&] { intake_.on(m, state_, now, out); }, now, out);
    loan_.advance(state_, intake_, out);
  }

  void on(machine_failed& m, instant now, outbox& out) {
    state_.machine_stopped(m, out);
    wake(now, out);
  }

  void on(verdict_taken& m, instant now, outbox& out) {
    state_.take_verdict(m.record, out);
    if (started_)
      wake(now, out);
  }

  void on(peer_lost& m, instant now, outbox& out) {
    pulls_.lost(m.who);
    if (auto* leader = roles_.as<leading>())
      leader->lost(m.who, state_, now, out);
    if (auto* follower = roles_.as<following>())
      follower->lost(m.who, state_, now);
    reconsider_vote(now, out);
    take_role(now, out);
  }

  // -- time ---------------------------------------------------------------------------------

  void wake(instant now, outbox& out) {
    keep_time(now, out);
    if (!started_ && state_.image)
      out.tell(restore_snapshot{state_.image});
    if (auto* follower = roles_.as<following>()) {
      if (!started_)
        *follower = following{state_, {}, now};
      follower->wake(state_, now);
      reconsider_vote(now, out);
    } else if (auto* candidate = roles_.as<campaigning>()) {
      candidate->wake(state_, now);
    } else {
      roles_.as<leading>()->wake(state_, now, out);
    }
    started_ = true;
    take_role(now, out);
  }

  UNDERSTUDY_HOT void settle(instant now, outbox& out) {
    keep_time(now, out);
    ballots_.remind_candidate(state_, now, out);
    if (auto* leader = roles_.as<leading>())
      leader->settle(state_, now, out);
    else if (auto* candidate = roles_.as<campaigning>())
      candidate->count(state_);
    take_role(now, out);
    if (leads())
      pulls_.remind_absent(state_, now, out);
    else
      sight_.update(state_);
    if (pulls_.waiting() > 0)
      pulls_.serve(state_, known_leader_now(now), now, out);
    hand_over(now, out);
    compact(now, out);
    state_.durable.flush(now, out);
    state_.reads.settle(now, out);
    commits_.settle(state_, leads(), now, out);
    intake_.report(state_, now, out);
    state_.half_installed = intake_.half_installed(now);
    state_.is_cold = state_.is_busy();
    announce(now, out);
    out.wake(next_wake(now));
  }

  // -- for drivers, tests and status --------------------------------------------------------
  [[nodiscard]] const raft_log& log() const { return state_.log; }
  [[nodiscard]] ballot vote() const { return state_.vote(); }
  [[nodiscard]] log_index commit() const { return state_.commit(); }
  [[nodiscard]] log_index heard_commit() const { return sight_.committed(); }
  [[nodiscard]] log_index handed() const { return state_.handed(); }
  [[nodiscard]] log_index durable() const { return state_.durable.durable(); }
  [[nodiscard]] bool leads() const { return roles_.as<leading>() != nullptr; }
  [[nodiscard]] bool campaigning_now() const { return roles_.as<campaigning>() != nullptr; }
  [[nodiscard]] const placed_configuration& newest() const { return state_.newest(); }
  [[nodiscard]] const placed_configuration& committed() const { return state_.committed(); }
  [[nodiscard]] const std::shared_ptr<const snapshot>& image() const { return state_.image; }
  [[nodiscard]] const core_state& state() const { return state_; }
  [[nodiscard]] const leading* leadership() const { return roles_.as<leading>(); }
  [[nodiscard]] const pull_server& pulls() const { return pulls_; }

private:
  /// Measures the disk, and notices a pause of this process, because the core wakes at each
  /// heartbeat.
  void keep_time(instant now, outbox& out) {
    auto passed = now - std::exchange(stepped_at_, now);
    if (!started_ || passed == interval{0})
      return;
    if (passed > state_.options.suspect_after) {
      state_.durable.skip(std::exchange(passed, {}));
      sight_.resumed(now);
    }
    state_.time_disk(now);
    disk_.update(state_.durable, passed, now, out);
  }

  void see_term(term_number term, instant now, outbox& out) {
    roles_.see_term(term, {}, state_, now, out);
  }

  /// Replies again to a candidate that was refused because of a live leader, if that is now lost.
  void reconsider_vote(instant now, outbox& out) {
    if (roles_.hears_leader(state_, now) || state_.delays_election())
      return;
    const auto ruling = ballots_.leader_lost(state_, now, out);
    if (auto* follower = roles_.as<following>(); follower && ruling)
      follower->ruled(*ruling, round::pre_vote, state_, now);
  }

  void take_role(instant now, outbox& out) { roles_.take_next(state_, now, out); }

  /// Applies pulled data and the term of its source. That term is at least the term of the leader
  /// that committed the data. So no leader of this or a later term can contradict it. A newer term
  /// makes every node a follower. A changed log makes a candidate a follower, because it asked for
  /// votes with another log.
  template <class Step>
  void take_in(term_number committed_by, Step step, instant now, outbox& out) {
    see_term(committed_by, now, out);
    const auto term = state_.term();
    const auto last = state_.log.last();
    step();
    const bool newer = state_.term() > term;
    const bool changed = state_.log.last() != last;
    UNDERSTUDY_ASSERT(!leads() || newer || !changed, "a leader lacked a committed entry (§5.4.3)");
    if (newer || (changed && campaigning_now()))
      state_.next = become_follower{};
    take_role(now, out);
  }

  template <class Change> void change(Change& m, instant now, outbox& out) {
    if (auto* leader = roles_.as<leading>())
      return leader->on(m, state_, now, out);
    out.tell(change_taken{m.id, fail(errc::not_leader, {}, leader_now(now))});
  }

  void compact(instant now, outbox& out) {
    if (compaction_.is_ready(state_))
      compaction_.keep(state_, needed_from(now), out);
    const auto* follower = roles_.as<following>();
    turn_.settle(state_, roles_.as<leading>(), follower ? follower->leader() : member_id{}, now,
                 out);
    compaction_.consider(state_, now, out);
    if (now < next_release_)
      return;
    next_release_ = now + state_.options.heartbeat;
    const auto needed = needed_from(now);
    retention::release(state_, compaction_.lacks_space() ? state_.commit() : needed, out);
  }

  /// Returns the lowest index after which a peer or puller still needs entries.
  [[nodiscard]] UNDERSTUDY_RARE log_index needed_from(instant now) {
    const auto pulled
        = pulls_.needed_from(state_.commit(), now, state_.options.election_timeout_max);
    const auto* leader = roles_.as<leading>();
    return leader ? leader->needed_from(pulled, now) : pulled;
  }

  [[nodiscard]] member_id leader_now(instant now) const {
    return sight_.leader(roles_, state_, now);
  }

  [[nodiscard]] known_leader known_leader_now(instant now) const {
    return sight_.for_pullers(roles_, state_, now);
  }

  void hand_over(instant now, outbox& out) {
    release limit{state_.commit(), 1};
    if (leads())
      limit = copy_.decide(state_, pulls_, now);
    copies_ = limit.copies;
    if (!leads() && state_.handed() < limit.through) {
      // To wake the replica costs more than to apply an entry, so a small batch waits for more.
      const bool can_grow = state_.is_voter() && limit.through < state_.log.last().index
                            && limit.through < state_.applied + state_.options.apply_window;
      if (can_grow && state_.handed() >= awaited_ && now < next_hand_over_)
        return out.wake(next_hand_over_);
      next_hand_over_ = now + std::min(state_.options.commit_delay, state_.options.heartbeat);
    }
    state_.hand_over(limit.through, leads(), limit.copies, out);
  }

  void announce(instant now, outbox& out) {
    auto* leader = roles_.as<leading>();
    const bool ready = leader && leader->take_news();
    if (ready || announcer_.is_news(summarize(now)) || now >= next_view_)
      publish_view(now, out);
  }

  UNDERSTUDY_RARE void publish_view(instant now, outbox& out) {
    next_view_ = now + state_.options.heartbeat;
    announcer_.announce(state_.self, full_view(summarize(now), now), out);
  }

  [[nodiscard]] view_summary summarize(instant now) const {
    const auto* leader = roles_.as<leading>();
    return {.term = state_.term(),
            .leader = leader_now(now),
            .leads = leads(),
            .campaigning = campaigning_now(),
            .term_committed = leader && leader->term_committed(state_),
            .unfit = state_.is_unfit(),
            .committed = state_.committed().index,
            .newest = state_.newest().index,
            .copies = copies_,
            .founding = view_founding(state_),
            // A source could replace the snapshot that the leader is sending.
            .needs_pull = sight_.needs_pull(now) && !state_.half_installed};
  }

  [[nodiscard]] core_view full_view(const view_summary& summary, instant now) const {
    const auto* leader = roles_.as<leading>();
    const auto listing = state_.last_listing();
    const auto* own = listing ? find(*listing, state_.self) : nullptr;
    const bool keeps_pin = own && has_lasting_pin(*listing, *own);
    const auto fresh_until = leader ? leader->fresh_until(state_) : instant::max();
    const bool is_writing = state_.durable.waited(now) > interval{0};
    return {.term = summary.term,
            .leader = summary.leader,
            .leader_heard = leader_sight::last_sign(roles_, now),
            .leader_known = sight_.last_news(roles_, now),
            .fresh_at = leader ? std::min(now, fresh_until) : sight_.fresh_at(),
            .leads = summary.leads,
            .campaigning = summary.campaigning,
            .term_committed = summary.term_committed,
            .unfit = summary.unfit,
            .confirmed = state_.confirmed(),
            .led_from = leader ? leader->first_index() : log_index{},
            .last = state_.log.last(),
            .commit = state_.commit(),
            .applied = state_.applied,
            .leader_commit = sight_.committed(),
            .committed = state_.committed(),
            .newest = state_.newest(),
            .peers = leader ? leader->report(state_, now) : std::vector<peer_progress>{},
            .copies = summary.copies,
            .founding = summary.founding,
            .disk_fails = state_.durable.is_full() || state_.disk_stalls(now),
            .evicted_by_operator
            = own && own->status == standing::evicted && own->pinned && !keeps_pin,
            .incoming = incoming(),
            .founded_at = leader ? leader->founded_at() : instant{},
            .fresh_before = sight_.fresh_at(),
            .has_lasting_pin = own ? std::optional{keeps_pin} : std::nullopt,
            .replica_pauses = state_.is_busy() || compaction_.pauses_replica(state_),
            .fresh_until = fresh_until,
            .slow_sync_time = disk_.slow_time(),
            .needs_pull = summary.needs_pull,
            .open_sync_time = is_writing ? state_.sync_time : interval{0},
            .led_after = leader ? leader->led_after() : log_time{},
            .verdict = state_.judged.verdict,
            .has_large_state = compaction::needs_turn(state_),
            .wrong_clocks = leader ? leader->wrong_clocks(state_) : std::vector<wrong_clock>{}};
  }

  /// Returns the snapshot that arrives, and the reason why the node cannot take or write one.
  [[nodiscard]] incoming_snapshot incoming() const {
    const bool is_loan = intake_.partial().at.index <= state_.commit(); // the node lacks no entry
    auto all
        = is_loan ? incoming_snapshot{.obstacle = intake_.incoming().obstacle} : intake_.incoming();
    if (all.obstacle.code == errc::none && state_.why_no_snapshot)
      all.obstacle = state_.log_is_full ? state_.why_log_is_full() : *state_.why_no_snapshot;
    return all;
  }

  [[nodiscard]] instant next_wake(instant now) const {
    return std::min({pulls_.deadline(), roles_.deadline(state_), now + state_.options.heartbeat});
  }

  core_state state_;
  roles roles_;
  pull_server pulls_;
  pull_intake intake_;
  ballot_box ballots_;
  compaction compaction_;
  detail::snapshot_loan loan_;
  snapshot_turn turn_;
  commit_notes commits_;
  two_node_copy copy_;
  announcer announcer_;
  leader_sight sight_;
  detail::disk_watch disk_;
  instant stepped_at_ = {};
  instant next_view_ = {};
  instant next_hand_over_ = {};
  log_index awaited_ = {}; ///< by the queries at this node
  instant next_release_ = {};
  std::uint32_t copies_ = 1;
  bool started_ = false;
};

} // namespace understudy
