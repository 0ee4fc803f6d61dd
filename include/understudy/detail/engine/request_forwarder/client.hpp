// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends requests from outside the cluster, in a session that is valid at any node.
///
/// The client opens its session before its first command. It sends to one node until that node
/// fails, and continues at the next node with the same numbers. So commands in flight are applied
/// once (C6). If the session expires, the client opens a new session and settles the commands in
/// doubt. It resends only the commands that were not applied.
///
/// A node may lack the entries that a session query or a watcher needs. Then only that query tries
/// the other members.
///
/// From its start on, the client also long-polls its node for the member list. A node that
/// stays silent may be cut off, so the client then polls the next node as well. Until the first
/// reply it polls all nodes in turn.

#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/engine/request_forwarder/call_tracker.hpp>
#include <understudy/detail/engine/request_forwarder/known_nodes.hpp>
#include <understudy/detail/engine/request_forwarder/peer_batches.hpp>
#include <understudy/detail/engine/request_forwarder/silence_watch.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The caller's side of a portable session. It has a member_id of its own that never enters the
/// roster.
class client {
public:
  using peer_messages = type_list<answers, members_reply>;
  using notices
      = type_list<local_call, peer_lost, nodes_known, seed_met, seed_places, seed_refused>;

  /// The client tries `nodes` in order. It starts with the first node, unless `spread` is set.
  client(const client_options& options, std::vector<member_id> nodes, random_source random,
         message_limits network = {})
      : options_{options}, known_{std::move(nodes)},
        calls_{{options.calls, network}, options.attempt_timeout, random.next()},
        to_nodes_{call_inputs{options.calls, network}}, random_{random} {
    choose();
  }

  /// Replaces the nodes to call, preferred node first. The client learns the other members from
  /// them. It keeps its current node if that node is among them. They must belong to the same
  /// cluster, or to a cluster recovered from its data.
  void update_nodes(std::vector<member_id> nodes) {
    known_.name(std::move(nodes));
    asked_ = asked_for_ = {};
    failures_ = 0;
    if (!known_.counts(current_))
      current_ = known_.first();
  }

  void on(local_call& m, instant now, outbox&) {
    call c{.caller = m.id, .body = std::move(m.body), .lane = m.lane, .taken_at = now};
    if (closing_)
      return calls_.refuse(c, errc::stopped, "the client is closed");
    c.deadline = m.deadline == instant{} ? now + options_.calls.deadline_default
                                         : std::min(m.deadline, now + options_.calls.deadline_max);
    const auto* written = std::get_if<command>(&c.body);
    if (written && !written->session)
      c.from = detail::call_origin::own();
    calls_.take(std::move(c));
  }

  void on(member_id from, answers& m, instant now, outbox& out) {
    has_heard_ = true;
    silence_.heard(from);
    for (auto& a : m.batch) {
      auto* c = calls_.find(a.id);
      if (!c || c->phase != call_phase::sent || c->at != from) {
        calls_.note_late(a, now);
        continue;
      }
      if (a.result)
        take_success(*c, a.result->index, out);
      if (a.result || meaning_of(a.result.error().code) != attempt_meaning::elsewhere
          || detail::was_crowded_out(a.result.error().code, a.retry_after))
        failures_ = 0;
      else if (a.result.error().code == errc::timed_out && waits_for_entry(*c))
        take_miss(*c, now);
      else
        leave(from, now);
      if (is_watch_miss(*c, a) && ++c->misses < known_.size())
        calls_.lose_attempt(a.id);
      else
        calls_.end_attempt(a.id, std::move(a.result), a.retry_after, now);
    }
  }

  /// Accepts the member list of any cluster from the current node. From other nodes it accepts only
  /// lists of the known cluster. While no cluster is known, it also accepts the last polled node.
  void on(member_id from, members_reply& m, instant now, outbox& out) {
    has_heard_ = true;
    const bool same = known_.cluster() ? m.cluster == known_.cluster() : from == asked_;
    if (!options_.follow_members || !(same || from == current_) || !known_.learn(m))
      return;
    wire::detail::note_struct_marks(m.marks);
    asked_for_ = {};
    pause_ = same ? take_news(now) : question_pause;
    failures_ = 0;
    leave_stranger();
    out.tell(members_heard{known_.places()});
  }

  void on(nodes_known& m, instant, outbox&) { update_nodes(std::move(m.nodes)); }

  /// Refers to a node by the contact at which it was reached, and keeps its open attempts.
  void on(seed_met& m, instant, outbox&) {
    has_heard_ = true;
    refused_.erase(m.contact);
    const auto before = known_.met(m.contact, m.who);
    calls_.rename_node(before, m.contact);
    if (current_ == before)
      current_ = m.contact;
    if (current_ != m.contact) // stay at a node that has replied, because the roster may be old
      leave_stranger();
  }

  /// Replaces a name with its resolved addresses. Requests to the name itself reached no node.
  void on(seed_places& m, instant, outbox&) {
    known_.learn_places(m.contact, std::move(m.places));
    if (!known_.has(current_))
      choose();
    calls_.lose_attempts_at([&](member_id at) { return at == m.contact && !known_.has(at); });
  }

  /// Tries another node. Once all nodes have refused this client, its calls fail with the reason.
  void on(seed_refused& m, instant now, outbox&) {
    refused_.insert(m.contact);
    refusal_ = m.why.detail;
    leave(m.contact, now);
    if (std::ranges::all_of(known_.in_order(), [&](member_id n) { return refused_.contains(n); })) {
      calls_.close_all(m.why);
      refused_.clear();
    }
    calls_.lose_attempts_at([&](member_id at) { return at == m.contact; });
  }

  void on(peer_lost& m, instant now, outbox&) {
    if (m.who == current_)
      asked_for_ = {}; // the node may have lost the `members_request`, so repeat it
    note_missed(m.who, now, now);
    leave(m.who, now);
    calls_.lose_attempts_at([&](member_id at) { return at == m.who; });
  }

  /// Leaves the work to `settle`, which the driver calls next.
  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    calls_.look_at_due(now, [&](call& c) { take_silence(c, now); });
    calls_.regroup(now);
    calls_.want_session(now);
    calls_.number_waiting(options_.window, now);
    if (closing_)
      close_session_when_done(now);
    send_held(now, out);
    ask_for_members(now, out);
    deliver(out);
    if (const auto due = calls_.next_due(now))
      out.wake(*due);
  }

  /// Refuses new calls, lets the open calls finish, and then closes the session.
  void close() { closing_ = true; }
  [[nodiscard]] bool closed() const { return closing_ && closed_session_ && calls_.size() == 0; }

  /// Closes every call immediately: with `stopped` if it was certainly not applied, otherwise with
  /// `outcome_unknown`. The session is left to expire.
  void stop(instant, outbox& out) {
    closing_ = closed_session_ = true;
    calls_.close_all();
    deliver(out);
  }

  [[nodiscard]] member_id node() const { return current_; } ///< the current target of calls
  [[nodiscard]] cluster_id cluster() const { return known_.cluster(); }
  [[nodiscard]] session_id session() const { return calls_.window().session(); }
  [[nodiscard]] std::size_t open_calls() const { return calls_.size(); }
  [[nodiscard]] const char* broken_rule() const { return calls_.broken_rule(); }
  [[nodiscard]] call_space space() const { return calls_.space(); }
  [[nodiscard]] const client_options& options() const { return options_; }
  [[nodiscard]] std::uint64_t retries() const { return calls_.retries(); }

private:
  /// Time without a new member list after which the client polls another node.
  static constexpr interval question_patience = std::chrono::seconds{10};
  /// Minimum time between two polls for the member list. After a newer list the client polls
  /// immediately, because the polled node may be the next to leave. It does so at most `news_max`
  /// times within this time, in case a faulty node always reports a newer list.
  static constexpr interval question_pause = std::chrono::seconds{1};
  static constexpr int news_max = 32;
  /// Time for which session queries avoid the current node after it has lacked a committed entry.
  static constexpr interval lag_detour = std::chrono::seconds{10};

  /// Returns true if a node with a longer history may serve this watcher.
  [[nodiscard]] static bool is_watch_miss(const call& c, const answer& a) {
    const auto* asked = std::get_if<query>(&c.body);
    return !a.result && asked && asked->kind == query_kind::watch
           && a.result.error().code == errc::history_lost;
  }

  /// Counts a newer member list, and returns the pause before the next poll.
  interval take_news(instant now) {
    if (now - news_since_ >= question_pause) {
      news_since_ = now;
      news_ = 0;
    }
    return ++news_ <= news_max ? interval{0} : question_pause;
  }

  /// Chooses the node to call. Relies on members coming first in `known_.in_order()`.
  void choose() {
    current_ = known_.first();
    const auto count = std::ranges::count_if(known_.in_order(),
                                             [this](member_id id) { return known_.counts(id); });
    if (options_.spread && count > 0)
      current_ = known_.in_order()[random_.below(static_cast<std::size_t>(count))];
  }

  /// Chooses another node if the current node is not a member.
  void leave_stranger() {
    if (!known_.counts(current_))
      choose();
  }

  /// Continues at the next node. Pauses after all nodes have failed in a row.
  void leave(member_id node, instant now) {
    if (node != current_ || known_.size() == 0)
      return;
    current_ = known_.after(node);
    lags_until_ = {};
    silence_.served();
    if (++failures_ % known_.size() == 0)
      rests_until_ = now + options_.calls.retry_after;
  }

  [[nodiscard]] static bool waits_for_entry(const call& c) {
    const auto* asked = std::get_if<query>(&c.body);
    return asked && asked->consistency == consistency::session;
  }

  void take_success(const call& c, log_index index, outbox& out) {
    newest_index_ = std::max(newest_index_, index);
    const auto* asked = std::get_if<query>(&c.body);
    if (!asked || asked->consistency == consistency::linearizable)
      silence_.served();
    if (known_.forget_former(c.at))
      out.tell(members_heard{known_.places()});
  }

  /// Takes an attempt without a reply in time, and leaves its node if that has failed.
  void take_silence(call& c, instant now) {
    const bool stays_silent = note_missed(c.at, c.sent_at, now);
    if (waits_for_entry(c) || c.misses > 0) // a watcher's search waits for each member only once
      ++c.misses;
    if (waits_for_entry(c)) {
      if (stays_silent)
        leave(c.at, now);
    } else if (c.at == current_
               && (now < c.deadline
                   || silence_.expired(c.sent_at, now) >= options_.attempt_timeout / 2)) {
      leave(c.at, now);
    }
  }

  bool note_missed(member_id node, instant sent_at, instant now) {
    silence_.keep_only([this](member_id other) { return known_.has(other); });
    return silence_.missed(node, sent_at, now);
  }

  /// Takes the reply that a node lacks the entry of a session query.
  void take_miss(call& c, instant now) {
    ++c.misses;
    if (c.at == current_ && std::get<query>(c.body).at_least <= newest_index_)
      lags_until_ = now + lag_detour;
  }

  /// Returns the node for the next attempt. A watcher tries silent members too, because only one
  /// member may have its history.
  [[nodiscard]] member_id target_of(const call& c, instant now) const {
    if (c.misses == 0 && (now >= lags_until_ || !waits_for_entry(c)))
      return current_;
    const bool tries_all = std::get<query>(c.body).kind == query_kind::watch;
    auto node = c.at ? c.at : current_;
    for (auto left = known_.size(); left > 0; --left) {
      node = known_.after(node);
      if (node == current_ || (known_.counts(node) && (tries_all || !silence_.avoids(node, now))))
        return node;
    }
    return current_;
  }

  void ask_for_members(instant now, outbox& out) {
    if (!options_.follow_members || closing_ || !current_)
      return;
    const bool waits = asked_for_ == current_;
    const auto due = asked_at_ + (waits ? question_patience : pause_);
    if (asked_at_ != instant{} && now < due)
      return out.wake(due);
    const bool in_turn = waits && (asked_ == current_ || !known_.cluster());
    asked_ = in_turn ? known_.after(asked_) : current_;
    asked_for_ = current_;
    asked_at_ = now;
    pause_ = question_pause;
    out.send(asked_, known_.question());
    out.wake(now + question_patience);
  }

  void send_held(instant now, outbox& out) {
    if (!calls_.anything_held() || !current_)
      return;
    if (now < rests_until_)
      return out.wake(rests_until_);
    calls_.each_held([&](ticket id, call& c) {
      const auto bytes = c.weight_bytes;
      const auto to = target_of(c, now);
      // The first wait for an entry leaves time to ask another node.
      const auto limit = !c.at && waits_for_entry(c) ? (c.deadline - now) / 2 : interval::max();
      to_nodes_.add(to, calls_.begin_attempt(id, to, now, limit), bytes, out);
    });
    to_nodes_.flush(out);
  }

  void close_session_when_done(instant now) {
    if (closed_session_ || calls_.size() > 0)
      return;
    closed_session_ = true;
    if (calls_.window().open())
      calls_.take_internal(close_session{calls_.window().session()}, now);
  }

  void hint_at_seeds(failure& why) const {
    if (why.code == errc::timed_out || why.code == errc::no_leader)
      why.detail += refusal_.empty()
                        ? "; no node has replied to this client yet, so check its seeds"
                        : "; a seed has refused this client: " + refusal_;
  }

  void deliver(outbox& out) {
    for (auto& e : calls_.ended()) {
      if (!has_heard_ && !e.result)
        hint_at_seeds(e.result.error());
      out.tell(local_answer{e.caller, std::move(e.result), e.retry_after});
    }
    calls_.ended().clear();
  }

  client_options options_;
  known_nodes known_;
  detail::silence_watch silence_;
  member_id current_ = {};
  member_id asked_ = {};     ///< target of the last poll for the member list
  member_id asked_for_ = {}; ///< `current_` at the last poll; none: a new poll is needed
  instant asked_at_ = {};
  interval pause_{0}; ///< time from the last poll to the next, if a new poll is needed
  instant news_since_ = {};
  int news_ = 0;                     ///< newer member lists since `news_since_`
  bool has_heard_ = false;           ///< any node has replied
  std::set<member_id> refused_ = {}; ///< see `seed_refused`
  std::string refusal_;              ///< the reason of the last `seed_refused`
  std::size_t failures_ = 0;         ///< consecutive nodes that have failed
  instant rests_until_ = {};
  log_index newest_index_ = {}; ///< in any reply
  instant lags_until_ = {};     ///< until then, session queries begin at another node
  bool closing_ = false;
  bool closed_session_ = false;
  call_tracker calls_;
  peer_batches<requests> to_nodes_;
  random_source random_;
};

} // namespace understudy
