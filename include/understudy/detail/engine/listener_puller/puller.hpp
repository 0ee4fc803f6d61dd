// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Fetches committed entries for a node that does not vote (S2, S11, S12).
///
/// The puller requests the committed entries after a position from a voter. It passes them to the
/// raft core, the log's only writer, and asks again once they are durable. The source holds the
/// request until it has entries. So the lag is about one round trip, and an idle cluster costs
/// almost nothing. `from` in a request is never ahead of the disk, because a cluster of two relies
/// on it for the second copy.
///
/// Most listeners only need the entries, and let their source hold a request for longer. The next
/// in line must notice the loss of the leader at once, and queries with `age_max` need recent news.
///
/// A node that lags lets the source send several replies in a row (`pull_more`). So its catch-up is
/// not limited to one reply for each round trip. A gap among these replies ends the request.
///
/// A voter without recent contact with a leader also pulls. It may have lost its vote, which only a
/// pull would reveal. An outgoing voter of a joint change pulls immediately, because the leader may
/// stop sending to it when the change ends. After a pause of its process, a voter pulls until it
/// knows the age of its data.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/listener_puller/answer_size.hpp>
#include <understudy/detail/engine/listener_puller/counters.hpp>
#include <understudy/detail/engine/listener_puller/pull_stream.hpp>
#include <understudy/detail/engine/listener_puller/source_choice.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace understudy {

/// Pulls from one source at a time, with one open request.
///
/// It needs a `stored_through` at the start, and for each `pulled_entries` and `pulled_chunk`,
/// even if the core could not use the data.
class puller {
public:
  using peer_messages = type_list<pull_reply>;
  using notices = type_list<core_view, stored_through, entered_cluster, peer_lost, keep_fresh>;

  /// Request numbers start at `random`, so that replies to a previous incarnation do not match.
  puller(member_id self, puller_options options, std::uint64_t random = 0)
      : self_{self}, options_{std::move(options)}, choice_{self, options_}, size_{options_},
        last_ask_{random} {}

  /// Takes the source's reply to the open request. Drops any other reply as late, because it could
  /// overlap with the data of a newer request (C10).
  void on(member_id from, pull_reply& m, instant now, outbox& out) {
    if (m.ask == generation{})
      return pass_to_core(from, m, out);
    if (!stream_ || stream_->is_late(from, m)) {
      ++counters_.late;
      return;
    }
    if (!stream_->is_next(m))
      return stream_.reset();
    const auto sent_by = std::min(now, timeout()); // this process may have been paused
    const auto waited = sent_by - stream_->allowed_at();
    const auto asked_from = stream_->end();
    const bool is_first = stream_->is_new();
    const bool has_more = m.has_more();
    const auto unstored = unstored_;
    size_.came(bytes_in(m), has_more, stream_->take(m, now));
    ++(from == view_.leader ? counters_.from_leader : counters_.from_followers);
    source_commit_ = std::max(source_commit_, m.commit);
    follows_snapshot_ = m.chunk || (follows_snapshot_ && has_more);
    transfer_until_
        = follows_snapshot_ ? now + transfer_timeouts * options_.source_timeout : instant{};
    switch (m.verdict) {
    case pull_verdict::entries:
      take_entries(from, asked_from, is_first, m, now, out);
      break;
    case pull_verdict::snapshot:
      take_chunk(from, m, now, out);
      break;
    case pull_verdict::diverged:
      // The core reports the divergence. The log's position is unchanged.
      out.tell(pulled_divergence{});
      choice_.failed(from, now);
      break;
    case pull_verdict::behind:
    case pull_verdict::refused:
      choice_.failed(from, now);
      break;
    }
    if (unstored_ == unstored || !has_more || size_.replies() == 1)
      stream_.reset();
    if (!m.leader || m.leader_silent >= options_.leaderless_after)
      leaderless_at_[from] = now;
    note_leader(m.leader); // a refusing source may name the only usable source
    // Sent after the entries, because a new term makes the core forget the leader.
    out.tell(leader_hint{m.leader, m.term, sent_by - m.leader_silent, m.commit,
                         in_reserve_ ? options_.idle_wait : interval{0}, m.trails, waited});
  }

  void on(core_view& v, instant, outbox&) {
    view_ = v;
    choose_members();
  }

  /// Takes the durable position of the core's log, which allows the next request.
  void on(stored_through& s, instant, outbox&) {
    stored_ = s;
    unstored_ -= std::min<std::size_t>(unstored_, s.pieces);
    if (!stream_ || stream_->is_new() || s.pieces == 0)
      return;
    // The core has refused the snapshot, or the leader has advanced the log meanwhile.
    if (s.last.index > stream_->end().index
        || (stream_->image() != snapshot_key{} && stream_->image() != s.resume))
      stream_.reset();
  }

  /// Takes the first sources of a node whose log is still empty.
  void on(entered_cluster& e, instant, outbox&) {
    cluster_ = e.cluster;
    roster_ = e.roster;
    choose_members();
  }

  void on(peer_lost& lost, instant now, outbox&) {
    leaderless_at_.erase(lost.who);
    if (lost.gone)
      choice_.gone(lost.who, now);
    else
      interrupted(lost.who, now);
    if (stream_ && stream_->source() == lost.who)
      stream_.reset();
  }

  void on(keep_fresh& m, instant, outbox&) {
    fresh_until_ = m.until;
    if (stream_ && stream_->is_new() && wait_ > options_.wait)
      stream_.reset();
  }

  /// Does nothing, because the following `settle` does the work.
  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    look_for_election(now);
    if (view_.leads) {
      stream_.reset();
      unstored_ = 0;
      source_commit_ = {}; // a leader has all committed entries
      return;
    }
    if (now >= timeout()) {
      ++counters_.silent;
      size_.missed();
      interrupted(stream_->source(), now, options_.source_timeout);
      stream_.reset();
    }
    // An open request runs until its timeout. Otherwise occasional contact with the leader would
    // cancel each request, and a dead source would go undetected.
    if (!active(now) && timeout() == instant::max()) {
      stream_.reset();
      unstored_ = 0;
      source_commit_ = {}; // the leader sends any missing entries now
      return out.wake(view_.leader_heard + options_.leaderless_after);
    }
    if (active(now) && stream_)
      ask_for_more(now, out);
    else if (active(now) && unstored_ == 0)
      ask(now, out);
    if (timeout() != instant::max())
      out.wake(timeout());
  }

  /// Returns true if this node pulls at `now`.
  [[nodiscard]] bool active(instant now) const {
    if (view_.leads)
      return false;
    return !votes_ || view_.needs_pull || !view_.leader
           || now >= view_.leader_heard + options_.leaderless_after;
  }

  /// Returns true if a majority of the voters runs, although it has lately reported no leader.
  [[nodiscard]] bool sees_election() const { return sees_election_; }

  /// Returns the source of the last request; none before the first request.
  [[nodiscard]] member_id source() const { return source_; }
  /// Returns the number of entries that sources reported as committed and this node has not stored.
  [[nodiscard]] std::uint64_t lag() const {
    return source_commit_ > stored_.last.index ? source_commit_ - stored_.last.index : 0;
  }
  [[nodiscard]] const puller_counters& counters() const { return counters_; }

private:
  /// Number of source timeouts for which a node waits for the source of its snapshot.
  static constexpr int transfer_timeouts = 6;

  /// Takes the reply to the core's own request for a snapshot (raft_core/snapshot_loan.hpp). At its
  /// source, that request has replaced the open one.
  void pass_to_core(member_id from, pull_reply& m, outbox& out) {
    if (stream_ && stream_->source() == from)
      stream_.reset();
    if (!m.chunk)
      return;
    ++unstored_;
    out.tell(pulled_chunk{std::move(*m.chunk), m.term});
  }

  /// Handles a timeout or a lost connection. Other sources have other snapshots, so a transfer
  /// would begin again there.
  void interrupted(member_id who, instant now, interval waited = {}) {
    if (who == source_ && now < transfer_until_)
      retry_at_ = now + options_.backoff_min;
    else
      choice_.failed(who, now, waited);
  }

  /// Returns the time at which the source counts as silent; the maximum if no reply is awaited.
  [[nodiscard]] instant timeout() const {
    if (!stream_ || stream_->awaited() == 0)
      return instant::max();
    const auto longer = stream_->is_new() ? wait_ - options_.wait : interval{0};
    return stream_->waits_since() + options_.source_timeout + longer;
  }

  /// Returns the newest configuration in the log, which may still be rolled back. A new node uses
  /// the roster that admitted it until its log has caught up.
  [[nodiscard]] const placed_configuration& newest_roster() const {
    return view_.newest.content && view_.newest.index >= roster_.index ? view_.newest : roster_;
  }

  void choose_members() {
    const auto& use = newest_roster();
    if (!use.content || use.content == members_)
      return;
    members_ = use.content;
    cluster_ = members_->cluster;
    const auto lists = [&](const std::vector<member_id>& half) {
      return std::find(half.begin(), half.end(), self_) != half.end();
    };
    votes_ = lists(members_->voters);
    in_reserve_ = is_in_reserve(*members_, self_);
    choice_.update(*members_, last_leader_);
  }

  void look_for_election(instant now) {
    std::erase_if(leaderless_at_,
                  [&](const auto& one) { return now - one.second > 2 * options_.backoff_max; });
    const auto runs = [&](member_id id) { return id == self_ || leaderless_at_.contains(id); };
    sees_election_ = !leaderless_at_.empty() && members_ && quorum_of(*members_, runs);
  }

  void note_leader(member_id leader, instant heard = {}) {
    if (!leader)
      return;
    last_leader_ = leader;
    choice_.add_leader(leader, heard);
  }

  void ask(instant now, outbox& out) {
    if (now < retry_at_)
      return out.wake(retry_at_);
    note_leader(view_.leader, view_.leader_heard);
    const auto pick = choice_.pick(now, last_leader_, stored_.received > 0 || follows_snapshot_);
    if (!pick)
      return;
    if (pick->not_before > now)
      return out.wake(pick->not_before);
    // A source that is new or has failed may have nothing to send, which must show soon.
    const bool idles = in_reserve_ && now >= fresh_until_ && pick->source == source_
                       && choice_.is_sound(source_);
    wait_ = idles ? std::max(options_.wait, options_.idle_wait) : options_.wait;
    if (pick->source != source_) {
      source_ = pick->source;
      transfer_until_ = {};
      const auto& roster = newest_roster().content;
      out.tell(node_event{.what = node_event::kind::source_changed,
                          .who = source_,
                          .who_name = roster ? name_among(roster->members, source_) : ""});
    }
    ++counters_.asked;
    ++last_ask_;
    stream_.emplace(source_, last_ask_, stored_.last, now);
    out.send(source_, pull_request{.cluster = cluster_,
                                   .ask = last_ask_,
                                   .from = stored_.last,
                                   .wait = wait_,
                                   .bytes_max = size_.bytes(),
                                   .resume = stored_.resume,
                                   .received = stored_.received});
  }

  /// Allows as many further replies as the window has space for.
  void ask_for_more(instant now, outbox& out) {
    const auto used = stream_->awaited() + unstored_;
    if (stream_->is_new() || used >= size_.replies())
      return;
    out.send(stream_->source(), pull_more{.ask = stream_->ask(),
                                          .replies = stream_->allow(size_.replies() - used, now),
                                          .bytes_max = size_.bytes(),
                                          .stored = stored_.last});
  }

  /// Passes entries to the core only if they continue this log without a gap (M19). The core checks
  /// again, but this check makes the puller leave a faulty source.
  void take_entries(member_id from, log_position asked_from, bool is_first, pull_reply& m,
                    instant now, outbox& out) {
    if (m.previous != asked_from || !chained(m)) {
      ++counters_.refused;
      choice_.failed(from, now);
      return;
    }
    const bool news = !m.entries.empty() || m.commit > stored_.commit;
    // An empty reply is a failure if the source has lost the leader, or the leader has reported
    // more entries. Otherwise nodes that missed a change would ask each other forever (M20).
    const bool elsewhere = !m.leader || m.leader_silent >= options_.leaderless_after
                           || view_.leader_commit > stored_.commit;
    if ((!news && elsewhere) || (m.trails >= options_.leaderless_after && !m.has_more()))
      choice_.failed(from, now);
    else
      choice_.succeeded(from);
    if (is_first && asked_from != stored_.last) {
      ++counters_.refused; // the leader has advanced the log meanwhile
      return;
    }
    if (!news)
      return; // the core has nothing to store
    counters_.entries += m.entries.size();
    counters_.bytes += bytes_in(m);
    ++unstored_;
    out.tell(pulled_entries{m.previous, std::move(m.entries), m.commit, m.term});
  }

  void take_chunk(member_id from, pull_reply& m, instant now, outbox& out) {
    if (!m.chunk) {
      ++counters_.refused;
      choice_.failed(from, now);
      return;
    }
    choice_.succeeded(from);
    counters_.bytes += bytes_in(m);
    ++unstored_;
    out.tell(pulled_chunk{std::move(*m.chunk), m.term});
  }

  /// Returns the size of the entries or the snapshot chunk in a reply.
  [[nodiscard]] static std::uint64_t bytes_in(const pull_reply& m) {
    std::uint64_t sum = m.chunk ? m.chunk->data.size() : 0;
    for (const auto& e : m.entries)
      sum += e.weight_bytes();
    return sum;
  }

  /// Returns true if the entries have no gaps, their terms never decrease, and the source has
  /// committed them all.
  [[nodiscard]] static bool chained(const pull_reply& m) {
    auto last = m.previous;
    for (const auto& e : m.entries) {
      if (e.index != last.index.next() || e.term < last.term || !e.what)
        return false;
      last = e.position();
    }
    return m.entries.empty() || last.index <= m.commit;
  }

  member_id self_;
  puller_options options_;
  source_choice choice_;
  answer_size size_;

  core_view view_ = {};
  member_id last_leader_ = {}; ///< from the core or a source; kept while the leader is unknown
  cluster_id cluster_ = {};
  placed_configuration roster_ = {}; ///< the configuration that admitted this node
  configuration_ptr members_ = nullptr;
  bool votes_ = false;
  bool in_reserve_ = false;
  instant fresh_until_ = {};
  interval wait_{0}; ///< of the last request

  stored_through stored_ = {};
  std::size_t unstored_ = 0; ///< replies that wait for a `stored_through` from the core
  std::optional<pull_stream> stream_;
  bool follows_snapshot_ = false; ///< only the source of the snapshot may have the entries after it
  instant transfer_until_ = {};   ///< end of the wait for a silent source of a snapshot
  instant retry_at_ = {};
  generation last_ask_;
  member_id source_ = {};
  log_index source_commit_ = {};
  std::map<member_id, instant> leaderless_at_; ///< the sources' last replies without a leader
  bool sees_election_ = false;
  puller_counters counters_;
};

} // namespace understudy
