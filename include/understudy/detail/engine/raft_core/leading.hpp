// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes proposals as the leader, replicates them and determines what is committed.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/cluster/roster/zone_failures.hpp>
#include <understudy/detail/engine/raft_core/calendar_keeper.hpp>
#include <understudy/detail/engine/raft_core/command_order.hpp>
#include <understudy/detail/engine/raft_core/commit_timer.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>
#include <understudy/detail/engine/raft_core/read_lease.hpp>
#include <understudy/detail/engine/raft_core/reads.hpp>
#include <understudy/detail/engine/raft_core/replacement.hpp>
#include <understudy/detail/engine/raft_core/replication.hpp>
#include <understudy/detail/engine/raft_core/transfer.hpp>
#include <understudy/detail/engine/raft_core/turn_queue.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Implements the leader (§5.3, §5.4, §6; thesis, chapters 3, 4 and 6.4). A listener may lead, and
/// counts itself nowhere until it gets a seat (S5). A leader steps down when a committed change
/// removes its vote.
class leading {
public:
  /// Appends an entry of the new term, because only it commits the earlier entries (§5.4.2).
  leading(core_state& state, become_leader how, instant now)
      : lease_{state.log.last().index.next()}, turns_{now},
        calendar_{state.self, state.options.election_timeout_max, now},
        expired_at_{now - state.log.last_stamp().since_founding % sweep_period(state)}, since_{now},
        ran_at_{now}, founded_at_{now - state.log.last_stamp().since_founding},
        led_after_{state.log.last_stamp()}, first_index_{state.log.last().index.next()},
        weighed_through_{state.commit()}, uncommitted_bytes_{state.log.bytes_above(state.commit())},
        had_vote_{state.holds_seat()}, is_stopgap_{!how.by_transfer && state.is_loading()} {
    choose_peers(state, now); // before the entry, so that the first message carries it
    append(share(no_op{}), state, now);
    replication_.hurry_through(first_index_);
    state.led = state.term();
  }

  // -- requests to the leader ---------------------------------------------------------------

  void on(propose& m, core_state& state, instant now, outbox& out) {
    if (transfer_.active())
      return transfer_.keep(std::move(m));
    keep_calendar(state, now);
    proposed taken{.batch = m.batch, .first = state.log.last().index.next()};
    if (state.is_unfit()) {
      taken.why = why_halted(state, now);
      return out.tell(std::move(taken));
    }
    const bool has_space = replication_.can_store(state, log_space::ample);
    if (!has_space && !replication_.can_store(state, log_space::reserve)) {
      taken.why = state.log_is_full
                      ? state.why_log_is_full()
                      : public_failure(
                            errc::storage_full,
                            "too many voters have full disks or lost files: see nodectl status");
      taken.why.leader = state.self;
      return out.tell(std::move(taken));
    }
    for (auto& what : m.what) {
      if (uncommitted_bytes_ >= state.options.uncommitted_bytes_max) {
        taken.why = public_failure(errc::overloaded, "too many uncommitted bytes: try again later",
                                   state.self);
        break;
      }
      if (const auto* c = has_space ? nullptr : std::get_if<command>(what.get());
          c && c->body.size() > small_command_bytes) {
        taken.why = public_failure(
            errc::storage_full,
            "too many voters have space only for small commands, such as deletions", state.self);
        break;
      }
      const auto follows = m.follows.empty() ? request_number{} : m.follows[taken.count];
      const auto* c = follows != request_number{} ? std::get_if<command>(what.get()) : nullptr;
      if (c && !order_.admits(*c, follows, state.newest().content->rules))
        taken.early.push_back(taken.count);
      else
        append(std::move(what), state, now);
      ++taken.count;
    }
    commit_timer_.appended(state.log.last().index, taken.count - taken.early.size(), now);
    if (const auto pause = now - std::exchange(proposed_at_, now);
        m.urgent || pause >= state.options.commit_delay)
      replication_.hurry_through(state.log.last().index);
    out.tell(std::move(taken));
  }

  void on(const read_request& m) { reads_.ask(m); }
  void on(const entries_awaited& m) { replication_.hurry_through(m.through); }

  void on(const change_roster& m, core_state& state, instant now, outbox& out) {
    const auto& base = state.newest();
    const auto at = state.log.last().index.next();
    if (m.base != log_index{} && m.base != base.index)
      return out.tell(
          change_taken{m.id, fail_publicly(errc::busy, "the configuration has changed")});
    if (m.if_ready && !is_ready(m.if_ready, state, now))
      return out.tell(change_taken{m.id, fail_publicly(errc::busy, "the successor is not ready")});
    auto next = apply(*base.content, m.what, at);
    if (!next)
      return out.tell(change_taken{m.id, std::unexpected{next.error()}});
    if (*next == *base.content) // a retry of a change that is already in the log
      return out.tell(change_taken{m.id, base.index});
    // Each replica writes a snapshot for a new version, and stops if that throws.
    if (next->machine_version != base.content->machine_version && state.why_no_snapshot)
      return out.tell(change_taken{m.id, std::unexpected{*state.why_no_snapshot}});
    replacement_ = replacement_in(m, *base.content, at);
    put_in_force(std::move(*next), state, now);
    out.tell(change_taken{m.id, at, replacement_.has_value()});
  }

  void on(const change_voters& m, core_state& state, instant now, outbox& out) {
    auto next = joint_for(m, state, now);
    if (!next)
      return out.tell(change_taken{m.id, std::unexpected{next.error()}});
    replacement_.reset();
    const auto at = state.log.last().index.next();
    put_in_force(std::move(*next), state, now);
    out.tell(change_taken{m.id, at});
  }

  void on(const track_members& m, core_state& state, instant now) {
    tracked_ = m;
    choose_peers(state, now);
  }

  void on(const transfer_leadership& m, core_state& state, instant now) {
    const auto to = m.to ? m.to : successor(state, now);
    // During a change of voters, only this leader can roll it back.
    if (!to || transfer_.active() || !can_succeed(to, state, now) || changes_voters(state))
      return;
    // In a burst or on slow disks, the successor first has to store the backlog.
    const auto backlog
        = std::min(2 * commit_timer_.latest(),
                   state.options.suspect_after + 2 * replication_.find(to)->sync_time);
    transfer_.begin(to, now + std::max(state.options.transfer_limit, backlog));
  }

  /// Replies to a voter that waits for its turn to write a snapshot.
  void on(member_id from, const turn_request& m, const core_state& state, instant now,
          outbox& out) {
    if (m.term == state.term() && has_vote(*state.newest().content, from))
      out.send(from, turn_reply{state.term(),
                                !transfer_.active() && turns_.ask(from, peers(), state, now)});
  }

  /// Hands over once it is this leader's turn to write a snapshot. Returns false if no other voter
  /// could lead, so that the wait is in vain.
  [[nodiscard]] UNDERSTUDY_RARE bool make_way(core_state& state, instant now) {
    if (transfer_.active() || tracked_.times_a_member
        || !turns_.ask(state.self, peers(), state, now))
      return true;
    const auto& in_force = *state.newest().content;
    auto line = report(state, now); // a marked voter would hand the leadership back
    std::erase_if(line, [sitting = detail::sitting(in_force), &in_force](const peer_progress& p) {
      return !std::ranges::contains(sitting, p.id) || !can_lead_soon(in_force, p);
    });
    if (const auto to = any_successor(in_force, line))
      on(transfer_leadership{to}, state, now);
    return !line.empty();
  }

  // -- replies of peers ---------------------------------------------------------------------

  void on(member_id from, const append_reply& m, core_state& state, instant now) {
    if (m.term != state.term())
      return;
    const bool claims = std::ranges::contains(tracked_.claimants, from);
    const bool before = claims && is_ready(from, state, now);
    replication_.on(from, m, state, now);
    calendar_.on_clock(from, calendar_time{m.calendar}, reads_.proven_at(m.read_round), now);
    if (claims && before != is_ready(from, state, now))
      news_ = true;
  }

  void on(member_id from, const snapshot_reply& m, core_state& state, instant now) {
    if (m.term == state.term())
      replication_.on(from, m, now);
  }

  void lost(member_id who, core_state& state, instant now, outbox& out) {
    replication_.lost(who);
    if (transfer_.active() && transfer_.to() == who)
      end_transfer(state, now, out);
  }

  // -- time, and the end of a batch ---------------------------------------------------------

  void wake(core_state& state, instant now, outbox& out) {
    skip_pause(state, now);
    if (transfer_.active() && now >= transfer_.until())
      end_transfer(state, now, out);
    if (!in_contact_with_quorum(state, now))
      state.next = become_follower{}; // another node may lead already (check-quorum, E11)
    is_stopgap_ = is_stopgap_ && state.is_loading();
    if (should_pass_on(state, now))
      pass_on(state, now);
    expire_idle_sessions(state, now);
    keep_calendar(state, now);
    tick(state, now);
  }

  void settle(core_state& state, instant now, outbox& out) {
    skip_pause(state, now);
    keep_calendar(state, now);
    commit(state);
    if (state.newest().content->joint()) {
      continue_change(state, now);
      commit(state); // a group of one commits what it has just appended
    }
    if (replacement_) {
      continue_replacement(*replacement_, state, now, out);
      commit(state);
    }
    commit_timer_.committed(state.commit(), now, state.counts.commit_latency);
    weigh_committed(state);
    if (reads_.waits() && leased(state, now)) {
      reads_.answer_all(state.commit(), out);
      ++state.counts.lease_reads;
    }
    reads_.begin_round(state, term_committed(state), now);
    replication_.send(state, reads_.round(), now, out);
    if (reads_.waits())
      reads_.confirm(replication_.echoed_by_quorum(state, reads_.round()), out);
    if (transfer_.active() && !transfer_.asked())
      ask_successor(transfer_.to(), state, out);
    had_vote_ = had_vote_ || state.is_voter();
    if (is_dismissed(state))
      hand_on(state, now, out);
  }

  /// Ends the leadership, and refuses the waiting reads and proposals.
  void step_down(outbox& out) {
    reads_.refuse_all(out);
    for (auto& kept : transfer_.end())
      out.tell(proposed{.batch = kept.batch, .why = {errc::not_leader, {}, {}}});
  }

  // -- status -------------------------------------------------------------------------------

  [[nodiscard]] const progress_list& peers() const { return replication_.peers(); }

  /// Returns true if an entry of this leader's term is committed.
  [[nodiscard]] bool term_committed(const core_state& state) const {
    return state.commit() >= first_index_;
  }

  /// Returns the index of the first entry of this leader's term.
  [[nodiscard]] log_index first_index() const { return first_index_; }

  /// Returns the time on this node's clock from which log time counts. A pause moves it.
  [[nodiscard]] instant founded_at() const { return founded_at_; }
  [[nodiscard]] log_time led_after() const { return led_after_; }

  [[nodiscard]] std::vector<wrong_clock> wrong_clocks(const core_state& state) const {
    return calendar_.wrong_clocks(state.newest().content->voters, founded_at_);
  }

  /// Returns true if the lease holds, so that reads need no round.
  [[nodiscard]] bool leased(const core_state& state, instant now) const {
    return lease_.holds(state, replication_, reads_, now);
  }

  /// Returns true if a claimant has caught up or fallen back since the last call.
  [[nodiscard]] bool take_news() { return std::exchange(news_, false); }

  /// Returns true if a quorum has replied within `election_timeout_max`. New peers count as having
  /// replied.
  [[nodiscard]] bool in_contact_with_quorum(const core_state& state, instant now) const {
    return quorum_of(*state.newest().content, [&](member_id id) {
      if (id == state.self)
        return true;
      const auto* peer = replication_.find(id);
      return peer && peer->in_contact(now, state.options.election_timeout_max);
    });
  }

  /// Returns the time up to which this leader assumes that it has no successor. It counts from the
  /// rounds that a quorum has echoed, so a pause of this process cannot extend it.
  [[nodiscard]] instant fresh_until(const core_state& state) const {
    return quorum_value(*state.newest().content, [&](member_id id) {
      if (id == state.self)
        return instant::max();
      const auto* peer = replication_.find(id);
      const auto proven = peer ? reads_.proven_at(peer->read_round) : instant{};
      return std::max(proven, since_) + state.options.election_timeout_max;
    });
  }

  /// Returns the lowest index, at most `otherwise`, after which a peer still needs entries. Ignores
  /// peers that have been silent for `transfer_patience`.
  [[nodiscard]] log_index needed_from(log_index otherwise, instant now) const {
    for (const auto& [id, peer] : replication_.peers())
      if (now - peer.last_answer <= transfer_patience)
        otherwise = std::min(otherwise, peer.needs_behind());
    return otherwise;
  }

  [[nodiscard]] std::vector<peer_progress> report(const core_state& state, instant now) const {
    std::vector<peer_progress> all;
    for (const auto& [id, peer] : replication_.peers())
      all.push_back(progress_of(id, peer, state, now));
    return all;
  }

  [[nodiscard]] instant deadline(const core_state& state) const {
    return std::min(replication_.deadline(state),
                    transfer_.active() ? transfer_.until() : next_tick(state));
  }

private:
  /// Minimum time between ticks. It bounds the work of a deadline that is always due.
  static constexpr interval tick_pause = std::chrono::milliseconds{10};

  /// Leaves a pause of this leader out of log time, because no owner could renew anything in it.
  /// The core wakes at each heartbeat, so an idle leader has no such gap. A part of each gap
  /// counts, so that deadlines still pass under a leader that is always late.
  void skip_pause(const core_state& state, instant now) {
    if (const auto gap = now - std::exchange(ran_at_, now);
        gap > state.options.election_timeout_max)
      founded_at_ += gap - state.options.election_timeout_min;
  }

  /// Returns when to append the `no_op` that the state machine needs. Only one is under way at a
  /// time, because it changes the deadlines.
  [[nodiscard]] instant next_tick(const core_state& state) const {
    if (!state.tick_at || state.applied < std::max(first_index_, tick_index_) || state.is_unfit()
        || transfer_.active() || !replication_.can_store(state, log_space::reserve))
      return instant::max();
    return std::max(founded_at_ + state.tick_at->since_founding, ticked_at_ + tick_pause);
  }

  void tick(core_state& state, instant now) {
    if (now < next_tick(state))
      return;
    append(share(no_op{}), state, now);
    ticked_at_ = now;
    tick_index_ = state.log.last().index;
    replication_.hurry_through(tick_index_);
  }

  /// Stores the offset between the calendar and log time, if it has changed.
  void keep_calendar(core_state& state, instant now) {
    const auto& o = state.options;
    if (!o.read_calendar || transfer_.active() || state.is_unfit()
        || !replication_.can_store(state, log_space::reserve))
      return;
    skip_pause(state, now);
    const auto in = state.newest().content;
    const auto report = calendar_.step(in->voters, o.read_calendar(now), founded_at_, now);
    if (!report)
      return;
    for (auto& body : o.encode_calendar(*report, in->machine_version, in->protocol_version))
      append(share(no_op{std::move(body)}), state, now);
    replication_.hurry_through(state.log.last().index);
  }

  void append(std::shared_ptr<const payload>&& what, core_state& state, instant now) {
    // Log time continues from the end of the log, at the pace of this leader's clock.
    skip_pause(state, now);
    const auto stamp = std::max(state.log.last_stamp(), log_time{now - founded_at_});
    entry e{state.log.last().index.next(), state.term(), stamp, std::move(what)};
    uncommitted_bytes_ += e.weight_bytes();
    state.append(std::move(e));
  }

  void put_in_force(configuration next, core_state& state, instant now) {
    if (const auto& in = *state.newest().content;
        next.machine_version != in.machine_version || next.protocol_version != in.protocol_version)
      calendar_.repeat();
    append(share(configuration_ptr{std::make_shared<configuration>(std::move(next))}), state, now);
    replication_.hurry_through(state.log.last().index);
    choose_peers(state, now);
  }

  /// Returns the time between `expire_sessions` entries. A new leader continues the period by log
  /// time, so that frequent elections do not keep sessions open.
  [[nodiscard]] static interval sweep_period(const core_state& state) {
    using std::chrono::milliseconds;
    const milliseconds expiry{state.newest().content->rules.session_expiry_ms};
    return std::clamp<milliseconds>(expiry / 10, std::chrono::seconds{1}, std::chrono::days{1});
  }

  /// Appends an entry that ends idle sessions, at most 1 s or a tenth of their expiry late (C9).
  void expire_idle_sessions(core_state& state, instant now) {
    if (now - expired_at_ < sweep_period(state)
        || !replication_.can_store(state, log_space::reserve))
      return;
    expired_at_ = now;
    append(share(expire_sessions{}), state, now);
    replication_.hurry_through(state.log.last().index);
  }

  void choose_peers(core_state& state, instant now) {
    replication_.choose_peers(state, tracked_.claimants, now);
  }

  /// Commits the entries that a quorum holds durably. Only an entry of this term is committed by
  /// counting, and it commits the earlier entries (§5.4.2, R1). The leader counts itself in the
  /// halves that list it, and only with its durable entries (R6).
  void commit(core_state& state) {
    const auto held = quorum_value(*state.newest().content, [&](member_id id) {
      if (id == state.self)
        return state.durable.durable();
      const auto* peer = replication_.find(id);
      return peer ? peer->match() : log_index{};
    });
    if (held > state.commit() && held >= first_index_)
      state.advance_commit(held);
  }

  void weigh_committed(const core_state& state) {
    while (weighed_through_ < state.commit())
      uncommitted_bytes_ -= state.log.at(++weighed_through_).weight_bytes();
  }

  /// Returns the joint configuration that starts a change of the voters (§6), if it may start now.
  ///
  /// The newest configuration and an entry of the leader's own term must be committed (M1). A
  /// majority of the old and of the new voters must reply, or the change could block elections
  /// (M3). Each new voter must be ready now, even if it was ready when the change was planned (M4).
  [[nodiscard]] expected<configuration> joint_for(const change_voters& m, const core_state& state,
                                                  instant now) const {
    const auto& base = state.newest();
    if (m.base != base.index || base.index > state.commit() || !term_committed(state))
      return fail_publicly(errc::busy, "the configuration has changed or is not committed");
    auto next = begin_joint(*base.content, m.voters);
    if (!next)
      return next;
    if (!quorum_of(*next, [&](member_id id) { return answers(id, state, now); }))
      return fail_publicly(errc::busy, "too few of the old or the new voters reply");
    for (const auto id : next->voters)
      if (id != state.self && !has_vote(*base.content, id) && !is_ready(id, state, now))
        return fail(errc::busy, label_of(*next, id) + " is not ready to vote");
    if (m.failed_zone)
      add_zone_failure(*next, *m.failed_zone, m.failed_at);
    return next;
  }

  /// Completes a joint change, or rolls it back to the old voters.
  ///
  /// Both wait until an entry of this term is committed under the joint configuration. Until then
  /// another leader may lack that configuration and decide differently.
  ///
  /// A leader that began the change in this term may roll it back earlier, if the new voters have
  /// lost their majority. To complete the change, another leader needs an entry of a later term on
  /// a majority of the old voters. Then the rollback could not be committed.
  UNDERSTUDY_RARE void continue_change(core_state& state, instant now) {
    const auto newest = state.newest();
    const auto contact = [&](member_id id) { return is_reachable(id, state, now); };
    const bool new_voters_answer = majority_of(newest.content->voters, contact);
    const auto began = state.log.voters_since();
    const bool decided = state.commit() >= std::max(began, first_index_);
    const bool own = began >= first_index_;
    if (decided && new_voters_answer)
      put_in_force(finish_joint(*newest.content), state, now);
    else if ((decided || own) && !new_voters_answer)
      put_in_force(go_back(*newest.content), state, now);
  }

  /// Takes the next step of a replacement, once the previous step is committed.
  UNDERSTUDY_RARE void continue_replacement(replacement what, core_state& state, instant now,
                                            outbox& out) {
    const auto newest = state.newest();
    if (newest.index > state.commit() || newest.content->joint() || transfer_.active())
      return;
    const auto at = state.log.last().index.next();
    const auto take_step = [&](expected<configuration> next) {
      if (!next)
        return;
      put_in_force(std::move(*next), state, now);
      out.tell(change_taken{what.id, at});
    };
    if (newest.index == what.marked_at) {
      if (const auto* old = replication_.find(what.voter); old && old->match() >= what.marked_at) {
        replacement_.reset(); // the monitor may reinstate the voter
        return out.tell(
            change_taken{what.id, fail_publicly(errc::busy, "the evicted voter replies")});
      }
      if (std::ranges::contains(tracked_.asking, what.successor)
          && is_ready(what.successor, state, now))
        take_step(joint_for(what.seat_change(*newest.content), state, now));
      return;
    }
    replacement_.reset();
    if (!has_vote(*newest.content, what.voter)) // otherwise the joint change was rolled back
      take_step(apply(*newest.content, drop_member{what.voter}, at));
  }

  /// Returns true if a committed configuration has removed this leader's vote (§6).
  [[nodiscard]] bool is_dismissed(const core_state& state) const {
    return had_vote_ && state.newest().index <= state.commit() && !state.is_voter();
  }

  [[nodiscard]] member_id successor(const core_state& state, instant now) const {
    return any_successor(*state.newest().content, report(state, now));
  }

  [[nodiscard]] bool can_succeed(member_id id, const core_state& state, instant now) const {
    const auto* peer = replication_.find(id);
    return peer && can_lead(*state.newest().content, progress_of(id, *peer, state, now));
  }

  /// Returns the error for proposals after the state machine has stopped. `machine_stopped` means
  /// that no other voter can lead either.
  [[nodiscard]] UNDERSTUDY_RARE failure why_halted(const core_state& state, instant now) const {
    const auto can_take_over
        = [&](const peer_progress& peer) { return can_lead_soon(*state.newest().content, peer); };
    if (std::ranges::any_of(report(state, now), can_take_over))
      return public_failure(errc::busy,
                            "the leader's state machine has stopped; another voter is to lead",
                            state.self);
    return state.why_stopped;
  }

  /// Steps down in favour of the best successor.
  UNDERSTUDY_RARE void hand_on(core_state& state, instant now, outbox& out) {
    if (const auto best = successor(state, now))
      out.send(best, timeout_now{state.term()});
    state.next = become_follower{};
  }

  /// Returns true if this leader cannot apply now, or if it cannot store and the faster voters form
  /// a quorum (D14). A quorum that needs a slow vote also needs a slow disk.
  [[nodiscard]] bool should_pass_on(const core_state& state, instant now) const {
    if (transfer_.active())
      return false;
    return state.is_unfit() || is_stopgap_
           || (state.disk_stalls(now) && quorum_of(*state.newest().content, [&](member_id id) {
                 return id != state.self && answers(id, state, now) && is_faster(id, state);
               }));
  }

  /// Returns true if the peer `id` has a better disk than this leader.
  [[nodiscard]] bool is_faster(member_id id, const core_state& state) const {
    return state.durable.is_full()
           || detail::stores_faster(replication_.find(id)->sync_time, state.sync_time);
  }

  /// Offers the leadership to each voter in turn. The leader stays until a voter takes over,
  /// because it may be the only node with all committed entries. A loading leader skips the
  /// voters that are loading too, and a stalled leader those that are slow too.
  void pass_on(core_state& state, instant now) {
    const auto next = std::ranges::find_if(replication_.peers(), [&](const auto& p) {
      return p.first > offered_to_ && can_succeed(p.first, state, now)
             && (state.is_unfit() || is_stopgap_ || is_faster(p.first, state))
             && !(is_stopgap_ && (p.second.loading || p.second.mode() != flow::replicate));
    });
    offered_to_ = next == replication_.peers().end() ? member_id{} : next->first;
    if (offered_to_)
      on(transfer_leadership{offered_to_}, state, now);
  }

  UNDERSTUDY_RARE void ask_successor(member_id to, const core_state& state, outbox& out) {
    const auto* peer = replication_.find(to);
    if (!peer || peer->match() < state.log.last().index)
      return;
    transfer_.ask();
    lease_.end_for_good();
    out.send(to, timeout_now{state.term()});
  }

  void end_transfer(core_state& state, instant now, outbox& out) {
    for (auto& kept : transfer_.end())
      on(kept, state, now, out);
  }

  /// Returns true if a joint configuration is in force but not yet committed.
  [[nodiscard]] static bool changes_voters(const core_state& state) {
    return state.newest().content->joint() && state.log.voters_since() > state.commit();
  }

  /// Returns true if `id` has replied lately, and to a recent request.
  [[nodiscard]] bool answers(member_id id, const core_state& state, instant now) const {
    const auto* peer = replication_.find(id);
    const auto limit = std::max(3 * state.options.heartbeat, state.options.suspect_after / 2);
    return id == state.self
           || (peer && peer->has_answered(now, limit)
               && now - reads_.proven_at(peer->read_round) <= 2 * limit);
  }

  [[nodiscard]] bool is_reachable(member_id id, const core_state& state, instant now) const {
    const auto* peer = replication_.find(id);
    return id == state.self || (peer && peer->is_of_use(now, state.options.suspect_after));
  }

  [[nodiscard]] bool is_ready(member_id id, const core_state& state, instant now) const {
    const auto* peer = replication_.find(id);
    return peer && caught_up(id, *peer, state, now);
  }

  /// A listener must also have stored and loaded its data. Otherwise a replacement could leave only
  /// voters that cannot serve. The lag counts from the commit index, because a burst is ahead of
  /// all peers.
  [[nodiscard]] bool caught_up(member_id id, const progress& peer, const core_state& state,
                               instant now) const {
    if ((peer.busy_since || peer.is_unproven()) && !has_vote(*state.newest().content, id))
      return false;
    return peer.caught_up(first_index_, state.commit(), state.options.catch_up_gap)
           && peer.is_of_use(now, state.options.suspect_after);
  }

  [[nodiscard]] peer_progress progress_of(member_id id, const progress& peer,
                                          const core_state& state, instant now) const {
    return {.id = id,
            .match = peer.match(),
            .caught_up = caught_up(id, peer, state, now),
            .in_contact = peer.has_answered(now, state.options.suspect_after),
            .unfit = peer.unfit,
            .loading = peer.loading,
            .busy = peer.busy_since.has_value(),
            .snapshot_bytes = peer.chunks().next(),
            .sync_time = peer.sync_time};
  }

  replication replication_;
  read_queue reads_;
  read_lease lease_;
  turn_queue turns_;
  detail::calendar_keeper calendar_;
  transfer transfer_;
  std::optional<replacement> replacement_;
  commit_timer commit_timer_;
  detail::command_order order_;
  track_members tracked_;
  instant expired_at_;        ///< time of the last `expire_sessions` entry
  instant proposed_at_ = {};  ///< time of the last proposal
  instant ticked_at_ = {};    ///< time of the last tick
  log_index tick_index_;      ///< index of the last tick
  instant since_;             ///< time of this node's election
  instant ran_at_;            ///< time of this leader's newest step
  instant founded_at_;        ///< log time is the time since then
  log_time led_after_;        ///< stamp of the last entry of the earlier terms
  log_index first_index_;     ///< index of the first entry of this term
  log_index weighed_through_; ///< the last entry that `uncommitted_bytes_` excludes
  std::size_t uncommitted_bytes_;
  bool had_vote_; ///< this node had a vote at some time in this leadership
  /// This node has been loading since it won its election. False after a transfer, so that nodes
  /// never pass the leadership back and forth.
  bool is_stopgap_;
  member_id offered_to_; ///< the last voter that `pass_on` chose
  bool news_ = false;    ///< a claimant has caught up, or fallen back
};

} // namespace understudy
