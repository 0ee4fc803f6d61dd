// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state of a raft core in every role: ballot, log, commit index, and their durability.

#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/engine/raft_core/abstention.hpp>
#include <understudy/detail/engine/raft_core/counters.hpp>
#include <understudy/detail/engine/raft_core/durability.hpp>
#include <understudy/detail/engine/raft_core/log.hpp>
#include <understudy/detail/engine/raft_core/quorum.hpp>
#include <understudy/detail/engine/raft_core/read_cache.hpp>
#include <understudy/options/core_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Continue as a follower, of `leader` if it is known.
struct become_follower {
  member_id leader = {};
  std::optional<instant> stood_since = {}; ///< start of the election that this node lost
};

/// Start a campaign.
struct become_candidate {
  enum round round = round::pre_vote;
  bool by_transfer = false;
  bool lost_answers = false; ///< the lost leader has replied to the pre-vote
};

/// The election is won.
struct become_leader {
  bool by_transfer = false; ///< the previous leader chose this node
};

/// The role that a handler requests. The core takes it when the handler returns.
using next_role = std::variant<become_follower, become_candidate, become_leader>;

/// The step of a snapshot that needs a turn (snapshot_turn.hpp).
enum class turn_step : std::uint8_t { none, wanted, granted, writing };

/// State and steps that all roles share. Roles change the state only through these functions, so
/// each rule about ballot, log and commit index is in one place.
class core_state {
public:
  core_state(member_id id, const core_inputs& limits, std::uint64_t seed)
      : self{id}, options{limits}, random{seed}, durable{limits.volatile_log},
        silence{limits.heartbeat} {}

  const member_id self;
  const core_inputs options;
  random_source random;
  raft_log log;
  durability durable;
  read_cache reads;
  abstention silence;                    ///< time since the last contact with any leader
  std::shared_ptr<const snapshot> image; ///< the newest snapshot of this node's state
  log_index entered;                     ///< this node's enter entry, once the leader has named it
  log_index applied;                     ///< the last entry that the replica reported as applied
  std::optional<log_time> tick_at;       ///< see `applied_through`
  log_index purged_at;                   ///< see `applied_through`
  member_id lost_leader;                 ///< the leader that this node lost last
  std::uint32_t defeats = 0;             ///< elections lost since the last known leader
  log_position refused_with;             ///< the log's end at the last `newer_log` refusal
  term_number led;                       ///< the term in which this node led last
  bool half_installed = false;           ///< a snapshot has arrived in part
  bool stops_applying = false;
  detail::verdict_record judged;
  failure why_stopped;        ///< the reason for `is_unfit`
  bool is_wrong = false;      ///< see `machine_failed::is_wrong`
  bool removed = false;       ///< a committed configuration has removed this node permanently
  bool may_lead_alone = true; ///< this node may campaign as the only voter
  bool may_start = false;     ///< all founders have stored the first configuration: see `can_found`
  std::optional<next_role> next; ///< requested by the running handler
  generation streams;            ///< numbers the streams to peers, across all leaderships
  generation rounds;             ///< numbers the read rounds, across all leaderships
  core_counters counts;
  turn_step turn = turn_step::none;
  bool is_cold
      = false; ///< the replica has not caught up since it began to read or write a snapshot
  std::vector<std::shared_ptr<const snapshot>> replaced; ///< snapshots that wait to be discarded
  /// The reason why the state machine has not written its last snapshot; empty if it has.
  std::optional<failure> why_no_snapshot;
  bool log_is_full = false; ///< snapshots fail, and the log has reached `log_bytes_max`
  std::shared_ptr<const snapshot> borrowed; ///< a voter's snapshot that waits to become `image`
  interval sync_time{0};                    ///< of `durable`, as of the last step
  bool disk_hangs = false;                  ///< the open write has reached `hanging_sync`

  /// Restores the state that the store kept of the previous incarnation with the same id. It
  /// contains everything that this incarnation has confirmed. Entries that it never confirmed may
  /// be there without their ballot.
  void recover(const recovered_state& found) {
    UNDERSTUDY_ASSERT(log.last() == log_position{} && term() == term_number{},
                      "a node restores its state before it does anything else");
    if (found.base) {
      image = found.base;
      is_cold = true;
      log.restart_from(*image);
      commit_ = handed_ = image->at.index;
    }
    for (const auto& e : found.entries)
      log.append(e);
    ballot_ = found.vote;
    if (ballot_ != ballot{} || log.last() != log_position{})
      durable.recovered(log.last().index, ballot_);
    raise_term(log.last().term);
    if (const auto own = find_own_record(found, self))
      entered = own->self.entered;
    may_lead_alone = !options.asks_to_lead_alone || !votes_alone();
    // A node that last voted for itself may have led and written the end of its log. If it did not
    // lead, it only campaigns in vain.
    if (ballot_.vote == self)
      led = log.last().term;
  }

  /// Stops campaigning, because the voter `says` reported that the cluster removed this node.
  void was_removed(member_id says, outbox& out) {
    if (!std::exchange(removed, true))
      out.tell(node_event{.what = node_event::kind::enter_failed,
                          .who = says,
                          .code = errc::removed,
                          .detail = "the cluster removed this node: restart it to rejoin"});
    next = become_follower{};
  }

  /// Records that the state machine has stopped. If it threw halfway, the log restores its state.
  void machine_stopped(const understudy::machine_failed& m, outbox& out) {
    stops_applying = true;
    is_wrong = m.is_wrong;
    if (m.torn)
      out.tell(rebuild_state{
          image, log.slice(std::max(covered(), log.base().index).next(), m.index.previous()),
          log.stored().between(covered(), std::min(log.base().index, m.index.previous()))});
    stop_serving(m.index, m.why, out);
  }

  void take_verdict(const detail::verdict_record& own, outbox& out) {
    const auto before = std::exchange(judged, own).verdict;
    if (before == own.verdict || stops_applying)
      return;
    if (!detail::serves(own.verdict))
      stop_serving(own.last, detail::reason_of(own), out);
    else if (!detail::serves(before))
      out.tell(node_event{.what = node_event::kind::machine_resumed, .who = self});
  }

  /// Returns true if this node cannot apply or serve, so it should not lead.
  [[nodiscard]] bool is_unfit() const { return stops_applying || !detail::serves(judged.verdict); }

  /// Returns true if the snapshot may have a difference from the right members.
  [[nodiscard]] bool withholds_snapshot() const {
    return is_wrong || (!detail::takes_snapshots(judged.verdict) && covered() > judged.agreed);
  }

  [[nodiscard]] term_number term() const { return ballot_.term; }
  [[nodiscard]] const ballot& vote() const { return ballot_; }
  [[nodiscard]] log_index commit() const { return commit_; }

  /// Returns the durable state that other nodes may rely on. For a node without a vote, it includes
  /// no entries.
  [[nodiscard]] confirmed_state confirmed() const {
    const auto last = durable.durable();
    const auto vote = durable.durable_vote();
    const bool is_counted = holds_seat() && log.term_at(last) == vote.term;
    return {vote, is_counted ? last : log_index{}};
  }
  [[nodiscard]] log_index handed() const { return handed_; }

  /// Returns the last index that the newest snapshot covers.
  [[nodiscard]] log_index covered() const { return image ? image->at.index : log_index{}; }

  [[nodiscard]] failure why_log_is_full() const {
    return detail::wrapped(errc::storage_full, "the log has reached core.log_bytes_max, because ",
                           *why_no_snapshot);
  }

  /// Returns the index after which another node's snapshot is of use. A node that cannot write
  /// snapshots also takes a snapshot of entries that it has.
  [[nodiscard]] log_index needs_snapshot_after() const {
    return why_no_snapshot ? covered() : commit_;
  }

  /// Returns entries as `raft_log::slice` does, for any `from` after `log.oldest()`. Returns none
  /// while they are read from a file.
  [[nodiscard]] std::optional<entry_run> entries_from(log_index from, log_index through,
                                                      std::size_t entries_max,
                                                      std::size_t bytes_max = SIZE_MAX) {
    if (from > log.base().index) [[likely]]
      return log.slice(from, through, entries_max, bytes_max);
    return reads.entries(log.stored().find(from), from,
                         std::min<std::size_t>(entries_max, through - from + 1), bytes_max);
  }

  /// Returns the configuration in force: the newest in the log, committed or not (thesis §4.1).
  [[nodiscard]] const placed_configuration& newest() const { return log.newest_configuration(); }

  /// Returns the newest committed configuration, which determines ranks and claims.
  [[nodiscard]] const placed_configuration& committed() const {
    return log.configuration_at(commit_);
  }

  /// Returns true if this node votes in the configuration in force.
  [[nodiscard]] bool is_voter() const {
    return newest().content && has_vote(*newest().content, self);
  }

  /// Returns true if this node alone makes up the quorum of the configuration in force.
  [[nodiscard]] bool votes_alone() const {
    const auto& in_force = newest().content;
    return in_force && !in_force->joint() && in_force->voters == std::vector{self};
  }

  /// Returns true if this node is the listener that campaigns when the leader is lost (S5). The
  /// committed roster decides, and must list this node. The node needs a running state machine and
  /// disk space, and must not be receiving a snapshot.
  [[nodiscard]] bool is_understudy() const {
    const auto& ranks = committed();
    return lost_leader && ranks.content && !half_installed && !is_unfit() && !durable.is_full()
           && understudy_of(*ranks.content, *newest().content, lost_leader) == self;
  }

  /// Returns true if the log ends with uncommitted entries that this node appended as leader,
  /// possibly without a vote. They may roll back a change of voters that blocks all other nodes.
  [[nodiscard]] bool has_unfinished() const {
    return led != term_number{} && log.last().term == led && log.last().index > commit();
  }

  /// Returns true if this node refused a candidate because of its log, which is unchanged and not
  /// known to be committed. The node may then have to lead, even without a vote. After a failed
  /// change of voters, only intended or former voters may hold its entries (E12). Candidates ask
  /// only their voters, so a removed node cannot return this way.
  [[nodiscard]] bool is_in_the_way() const {
    return refused_with == log.last() && log.last().index > commit();
  }

  /// Returns true if a founder may still change the first entries of this log: no leader has
  /// appended an entry yet.
  [[nodiscard]] bool can_found() const {
    return commit_ == log_index{}
           && (log.last() == log_position{} || is_first_only(newest(), log.last().index));
  }

  /// Returns true if this node may campaign. A change that removes its vote can be undone until it
  /// is committed. Meanwhile this node may have the only log that can win (§4.2.2 of the thesis,
  /// E12). For that reason a node with a failed state machine may also campaign, but only to hand
  /// over. A node never acts on configurations from before it entered (B5).
  [[nodiscard]] bool may_campaign() const {
    return (holds_seat() || is_understudy() || has_unfinished() || is_in_the_way())
           && log.last().index >= entered && !removed && (may_lead_alone || !votes_alone())
           && (may_start || !can_found());
  }

  /// Returns the remaining time for which this node withholds its vote, also from itself. A
  /// leader's read lease may rely on replies of this node or of its previous incarnation.
  [[nodiscard]] interval abstains_for(instant now) const {
    const auto whole = abstention_for(lease_of(newest()), options);
    return std::max(interval{0}, whole - silence.passed(now));
  }

  /// Returns true if writes are waiting because this node's disk hangs or is full (D14).
  [[nodiscard]] bool disk_stalls(instant now) const {
    return durable.stalls(now, options.election_timeout_max);
  }

  void time_disk(instant now) {
    sync_time = durable.sync_time(now);
    disk_hangs = durable.waited(now) >= detail::hanging_sync;
  }

  /// Returns true if replies that wait for the disk would be late for a heartbeat.
  [[nodiscard]] bool delays_replies() const { return sync_time >= options.heartbeat; }

  /// Returns true if the election of this term waits for this node to store its vote, and the disk
  /// does not hang.
  [[nodiscard]] bool stores_vote() const {
    return ballot_.vote && !options.volatile_log && durable.durable_vote() != ballot_
           && !disk_hangs;
  }

  [[nodiscard]] bool delays_election() const { return stores_vote() && delays_replies(); }

  /// Returns true if the state machine is reading or writing a snapshot, or has more than
  /// `catch_up_gap` committed entries to apply. All writes would wait if this node led.
  [[nodiscard]] bool is_loading() const {
    return !stops_applying
           && (turn == turn_step::writing || applied < covered()
               || commit_ - applied > options.catch_up_gap);
  }

  /// Returns true if a snapshot is the reason for `is_loading`. That may take many seconds, so the
  /// node must not receive the leadership.
  [[nodiscard]] bool is_busy() const { return is_cold && is_loading(); }

  /// Returns the last committed roster that lists this node, or null. A listener may receive its
  /// mark and its removal at once.
  [[nodiscard]] configuration_ptr last_listing() const {
    for (const auto* in = &committed(); in->content;) {
      if (find(*in->content, self))
        return in->content;
      if (in->index <= std::max(entered, log.base().index))
        break;
      in = &log.configuration_at(in->index.previous());
    }
    return nullptr;
  }

  /// Returns true if this node has a vote in the newest or in the committed configuration.
  [[nodiscard]] bool holds_seat() const {
    return is_voter() || (committed().content && has_vote(*committed().content, self));
  }

  /// Adopts a newer term and clears the vote (§5.1). Only this function clears the vote, so that
  /// never happens within a term (E1).
  void raise_term(term_number to) {
    if (to <= ballot_.term)
      return;
    ballot_ = {to, {}};
    durable.forget_held();
    durable.ballot_changed(ballot_);
  }

  /// Gives this term's vote, to another node or to this one.
  void give_vote(member_id to) {
    UNDERSTUDY_ASSERT(!ballot_.vote || ballot_.vote == to, "one vote in each term (§5.2)");
    if (ballot_.vote == to)
      return;
    ballot_.vote = to;
    durable.ballot_changed(ballot_);
  }

  /// Appends a new entry from any source, and raises this node's term to the entry's term.
  /// Otherwise a node could hold a newer leader's entry and still vote in an older term.
  void append(entry&& what) {
    raise_term(what.term);
    durable.appended(what);
    log.append(std::move(what));
  }

  /// Stores `entries` that follow `previous`, from a leader or a pull source. Keeps matching
  /// entries and drops only a conflicting tail, never a committed entry (§5.3, R2). Returns the
  /// last index at which both logs agree.
  log_index merge(log_position previous, const entry_run& entries) {
    auto agreed = previous.index;
    for (const auto& e : entries) {
      if (e.index <= log.base().index) { // committed, and so equal (R13)
        agreed = e.index;
        continue;
      }
      if (log.matches(e.position())) {
        agreed = e.index;
        continue;
      }
      if (log.holds(e.index))
        truncate_above(e.index.previous());
      append(entry{e});
      agreed = log.last().index;
    }
    return std::max(agreed, previous.index);
  }

  /// Returns true if the log holds the entry at `where`, or it is before the base.
  [[nodiscard]] bool agrees_at(log_position where) const {
    return where.index < log.base().index || log.matches(where);
  }

  /// Marks everything up to `index` as committed. The commit index never decreases.
  void advance_commit(log_index index) {
    UNDERSTUDY_ASSERT(index <= log.last().index, "committed entries are in the log");
    commit_ = std::max(commit_, index);
  }

  /// Replaces the log with a snapshot that is ahead of the commit index. Ignores an older snapshot
  /// (N10). A log that holds the snapshot's last entry is kept (§7).
  void install(std::shared_ptr<const snapshot> what, outbox& out) {
    raise_term(what->at.term);
    if (log.holds(what->at.index) && agrees_at(what->at))
      advance_commit(what->at.index);
    if (what->at.index <= commit_)
      return borrow(std::move(what), out);
    log.restart_from(*what);
    durable.restarted(what);
    commit_ = handed_ = what->at.index;
    replace_image(what);
    is_cold = true;
    ++counts.installs;
    out.tell(restore_snapshot{std::move(what)});
  }

  void replace_image(std::shared_ptr<const snapshot> newer) {
    if (image && image != newer)
      replaced.push_back(image);
    image = std::move(newer);
  }

  /// Hands committed entries up to `through` to the replica, within `apply_window`. Entries from
  /// files go one run at a time, because only memory limits their size.
  void hand_over(log_index through, bool answer, std::uint32_t copies, outbox& out) {
    const auto limit = std::min({through, commit_, applied + options.apply_window});
    if (stops_applying || limit <= handed_)
      return;
    auto part = entries_from(handed_.next(), limit, options.apply_window);
    if (!part || (handed_ < log.base().index && applied < handed_))
      return;
    handed_ = part->back().index;
    out.tell(apply_entries{std::move(*part), answer, copies});
  }

private:
  void stop_serving(log_index at, const std::string& why, outbox& out) {
    why_stopped = {.code = errc::machine_stopped,
                   .detail = "the state machine stopped " + why,
                   .leader = self,
                   .public_text = "the state machine has stopped"};
    out.tell(node_event{.what = node_event::kind::machine_failed,
                        .who = self,
                        .index = at,
                        .code = errc::machine_stopped,
                        .detail = why});
  }

  /// Keeps a snapshot of committed entries for the compaction if this node needs it.
  void borrow(std::shared_ptr<const snapshot> what, outbox& out) {
    if (what->at.index > needs_snapshot_after() && agrees_at(what->at)
        && !detail::awaits_decision(judged.verdict))
      borrowed.swap(what);
    if (what)
      out.tell(discard_later{std::move(what)});
  }

  void truncate_above(log_index keep) {
    UNDERSTUDY_ASSERT(keep >= commit_, "committed entries are never truncated");
    log.truncate_above(keep);
    durable.truncated(keep);
    ++counts.truncations;
  }

  ballot ballot_;
  log_index commit_;
  log_index handed_;
};

} // namespace understudy
