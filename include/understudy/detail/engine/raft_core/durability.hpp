// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks which changes are durable, and holds the messages that wait for them.
///
/// Each change of ballot, log or snapshot gets the number of the write that will store it. A vote
/// or an acknowledgement is held until the write that covers it is confirmed (I14). Confirmations
/// name the write, because an index may hold another entry after a truncation (R3). Missing
/// confirmations mean that the disk hangs.
///
/// On a full disk, the log writer confirms ballots while entries, truncations and snapshots wait
/// for space (D5). A message that asserts only the ballot and durable entries then waits only for
/// its ballot. After a crash the node's ballot may be newer than its log. It restarts with an
/// earlier log L, although it had a log M in memory. Everything that it did with M remains safe:
///
/// - Acknowledgements cover only durable entries. These are in L, or in a committed snapshot in L.
///   A node never truncates entries that it acknowledged and a leader committed. So L holds the
///   node's part in every commit, as after any other crash.
/// - Votes go to candidates whose log is at least as new as M. A later leader has each committed
///   entry because some voter acknowledged it before voting (§5.4.3). That entry was durable, and
///   every leader in between had it. So it was in M at the comparison, and is in L. Other entries
///   of L, such as a tail that M had dropped, counted in no commit. If L is newer than the winner's
///   log, this node only refuses more candidates, which is harmless.
/// - A candidate that wins with M leads from memory. A crash ends the leadership. The node never
///   leads in that term again, because its own vote is durable. So entries of equal term and index
///   never differ. The leader's copy of M counted in no commit.
/// - The node acts on configurations in M only while it has M. With L it behaves as if the later
///   entries had never arrived, which may happen to any node.
/// - An echo of a read round asserts that the node has not voted in a later term. Terms never
///   decrease.
///
/// A node must never forget its ballot (E1, E2), so it asserts a ballot only once that is durable.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

namespace understudy {

/// Collects changes into writes, and holds each message until its write is confirmed.
class durability {
public:
  explicit durability(bool volatile_log) : volatile_{volatile_log} {}

  /// Records a log recovered up to `last`. A killed process may leave unsynced data in the page
  /// cache. So the log counts as durable only after the store has synced again.
  void recovered(log_index last, ballot vote) {
    pending_last_ = last;
    newest_vote_ = vote;
    if (volatile_)
      durable_ = last;
    else
      open();
  }

  // -- changes ------------------------------------------------------------------------------

  void ballot_changed(ballot vote) {
    if (volatile_)
      return;
    open();
    pending_.vote = newest_vote_ = vote;
  }

  void appended(const entry& what) {
    if (volatile_) {
      durable_ = what.index;
      return;
    }
    open();
    pending_.entries.push_back(what);
    pending_last_ = what.index;
  }

  void truncated(log_index keep) {
    durable_ = std::min(durable_, keep);
    if (volatile_)
      return;
    for (auto& w : in_flight_)
      w.last = std::min(w.last, keep);
    open();
    std::erase_if(pending_.entries, [&](const entry& e) { return e.index > keep; });
    pending_.keep = pending_.keep ? std::min(*pending_.keep, keep) : keep;
    pending_last_ = keep;
  }

  /// Restarts the log at `base`. Its last index is durable only once the snapshot is, because the
  /// store has another log until then.
  void restarted(std::shared_ptr<const snapshot> base) {
    const auto at = base->at.index;
    durable_ = volatile_ ? at : std::min(durable_, at.previous());
    if (volatile_)
      return;
    for (auto& w : in_flight_)
      w.last = std::min(w.last, at.previous());
    open();
    pending_.entries.clear();
    pending_.keep = at; // the store may still have entries that this batch dropped
    pending_.base = std::move(base);
    pending_last_ = at;
    restart_ = snapshot_ = covering();
  }

  /// Records a snapshot of entries that the log already holds. The log continues after it.
  void snapshot_taken(std::shared_ptr<const snapshot> image) {
    if (volatile_)
      return;
    open();
    // Entries that the snapshot covers no longer need to be written.
    std::erase_if(pending_.entries, [&](const entry& e) { return e.index <= image->at.index; });
    pending_.base = std::move(image);
    snapshot_ = covering();
  }

  /// See `store_write::purges`.
  void purge_begun() {
    if (volatile_)
      return;
    open();
    pending_.purges = true;
  }

  // -- durable state ------------------------------------------------------------------------

  /// Returns the index up to which the current log is durable.
  [[nodiscard]] log_index durable() const { return durable_; }

  /// Returns the newest durable ballot.
  [[nodiscard]] const ballot& durable_vote() const { return durable_vote_; }

  /// Returns the index that may be acknowledged while writes wait. It is 0 until a snapshot that
  /// replaced the log is stored, because the stored entries may belong to another log.
  [[nodiscard]] log_index acknowledged() const {
    return is_durable(restart_) ? durable_ : log_index{};
  }

  /// Returns the write that covers all changes so far.
  [[nodiscard]] generation covering() const { return is_open_ ? newest_.next() : newest_; }

  [[nodiscard]] bool is_durable(generation write) const { return write <= confirmed_; }

  /// Returns true if the newest snapshot has its final name, and the files before it are removed.
  [[nodiscard]] bool has_snapshot() const { return is_durable(snapshot_); }

  /// Returns true if the ballot of `write` is durable, even if its entries are not.
  [[nodiscard]] bool is_voted(generation write) const { return write <= ballots_; }

  /// Returns true if the disk is full, so that everything except ballots waits for space.
  [[nodiscard]] bool is_full() const { return full_; }

  [[nodiscard]] log_space space() const { return space_; }

  /// Returns true if the disk is full, or the log is in its reserve.
  [[nodiscard]] bool is_short() const { return full_ || space_ != log_space::ample; }

  /// Returns true if the snapshot up to `covers` did not fit, so the store keeps the log instead.
  [[nodiscard]] bool lacks_snapshot(log_index covers) const {
    return left_out_ != log_index{} && left_out_ == covers;
  }

  /// Returns the free space that came with the last confirmation. Before the first confirmation the
  /// log has not grown, so the space counts as unlimited.
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }

  /// Returns the index after which the stored entries begin, as far as the store reports that.
  [[nodiscard]] log_index files_after() const {
    return volatile_ ? log_index{UINT64_MAX} : has_snapshot() ? files_after_ : log_index{};
  }

  /// Returns the time for which the open write has waited. A wait for space does not count.
  [[nodiscard]] interval waited(instant now) const {
    return in_flight_.empty() || full_ ? interval{0} : now - waits_since_;
  }

  /// Returns the time of the last write, or of the open write if that is longer.
  [[nodiscard]] interval sync_time(instant now) const { return std::max(took_, waited(now)); }

  /// Leaves a pause of this process out of the time of the open write.
  void skip(interval pause) { waits_since_ += pause; }

  /// Returns true if a write is in flight and no write was confirmed for longer than `limit`. A
  /// series of slow writes is not a stall.
  [[nodiscard]] bool stalls(instant now, interval limit) const {
    return !in_flight_.empty() && now - waits_since_ > limit;
  }

  /// Sends now if everything so far is durable, else as soon as it is.
  template <class Message> void send_when_durable(outbox& out, member_id to, Message what) {
    send_when({covering(), false}, to, std::move(what), out);
  }

  /// Sends a message that asserts only the ballot and durable entries. It waits for all changes so
  /// far, but on a full disk only for the ballot.
  void send_when_voted(outbox& out, member_id to, peer_message what) {
    send_when({covering(), true}, to, std::move(what), out);
  }

  /// Drops the held messages, because they belong to a past term.
  void forget_held() { held_.clear(); }

  /// Hands the collected changes to the log writer as one write.
  void flush(instant now, outbox& out) {
    if (!is_open_)
      return;
    is_open_ = false;
    if (in_flight_.empty())
      waits_since_ = now;
    pending_.write = ++newest_;
    in_flight_.push_back({newest_, pending_last_, newest_vote_});
    out.tell(std::exchange(pending_, {}));
  }

  /// Takes the log writer's confirmation of writes, or of their ballots only.
  void confirmed(const store_written& what, instant now, outbox& out) {
    if (what.write > confirmed_) {
      took_ = waited(now);
      waits_since_ = now;
    }
    confirmed_ = std::max(confirmed_, what.write);
    ballots_ = std::max({ballots_, confirmed_, what.ballots});
    full_ = ballots_ > confirmed_;
    took_ = full_ ? interval{0} : took_;
    left_out_ = what.left_out;
    free_bytes_ = what.free_bytes;
    space_ = what.space;
    files_after_ = what.files_after;
    for (const auto& w : in_flight_)
      if (w.write <= ballots_)
        durable_vote_ = w.vote;
    while (!in_flight_.empty() && in_flight_.front().write <= confirmed_) {
      durable_ = std::max(durable_, in_flight_.front().last);
      in_flight_.pop_front();
    }
    while (!held_.empty() && may_leave(held_.front().until)) {
      out.letters.push_back(std::move(held_.front().what));
      held_.pop_front();
    }
    if (!full_ || held_.empty())
      return;
    for (auto& [until, held] : std::exchange(held_, {})) // ballot-only messages overtake the rest
      send_when(until, held.to, std::move(held.what), out);
  }

private:
  struct write_in_flight {
    generation write;
    log_index last; ///< the end of the log that this write makes durable
    ballot vote;
  };
  struct awaited_write {
    generation write;
    bool ballot_only;
  };
  struct held_letter {
    awaited_write until;
    letter what;
  };

  [[nodiscard]] bool may_leave(awaited_write one) const {
    return one.ballot_only && full_ ? is_voted(one.write) : is_durable(one.write);
  }

  template <class Message>
  void send_when(awaited_write until, member_id to, Message&& what, outbox& out) {
    if (may_leave(until))
      out.send(to, std::forward<Message>(what));
    else
      held_.push_back({until, {to, std::forward<Message>(what)}});
  }

  void open() { is_open_ = true; }

  bool volatile_;
  bool is_open_ = false;
  generation newest_;    ///< the write last handed over
  generation confirmed_; ///< the write last confirmed
  generation ballots_;   ///< the last write whose ballot is confirmed
  generation restart_;   ///< the last write that restarted the log
  generation snapshot_;  ///< the last write with a snapshot
  bool full_ = false;
  log_space space_ = log_space::ample;
  log_index left_out_;
  log_index files_after_;
  std::uint64_t free_bytes_ = UINT64_MAX;
  instant waits_since_; ///< start of the wait for the next confirmation
  interval took_{0};    ///< length of the last such wait
  store_write pending_;
  log_index pending_last_;
  log_index durable_;
  ballot newest_vote_;
  ballot durable_vote_;
  std::deque<write_in_flight> in_flight_;
  std::deque<held_letter> held_;
};

} // namespace understudy
