// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a node's requests, and serves them or forwards them to the leader (S7).
///
/// Any node takes requests, whatever its role. The leader appends writes to the log, and serves
/// linearizable reads once it has confirmed its leadership. Every other node forwards writes to the
/// leader, and runs reads on its own copy if it can (local_reads.hpp). A forwarded request is never
/// forwarded again (C5).
///
/// A node that cannot reach the leader sends its calls to a relay, which forwards them like those
/// of a client. The relay sends them only to the leader, so a call makes at most this one extra
/// hop.
///
/// Each command is applied once (C6). If the leader is lost, the node sends the command to the next
/// leader under the same number. It retries until the outcome is known or the deadline passes.
///
/// `open_session` has no number. If its reply is lost, the retry may open a second session. The
/// unused session expires.

#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/calls/data_age.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/request_forwarder/call_tracker.hpp>
#include <understudy/detail/engine/request_forwarder/command_copies.hpp>
#include <understudy/detail/engine/request_forwarder/command_gate.hpp>
#include <understudy/detail/engine/request_forwarder/draining.hpp>
#include <understudy/detail/engine/request_forwarder/duplicate_filter.hpp>
#include <understudy/detail/engine/request_forwarder/fresh_data.hpp>
#include <understudy/detail/engine/request_forwarder/leader_finder.hpp>
#include <understudy/detail/engine/request_forwarder/local_reads.hpp>
#include <understudy/detail/engine/request_forwarder/members_server.hpp>
#include <understudy/detail/engine/request_forwarder/own_membership.hpp>
#include <understudy/detail/engine/request_forwarder/peer_batches.hpp>
#include <understudy/detail/engine/request_forwarder/reconciling.hpp>
#include <understudy/detail/engine/request_forwarder/serving.hpp>
#include <understudy/detail/engine/request_forwarder/session_owner.hpp>
#include <understudy/detail/engine/request_forwarder/successor_brake.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The request forwarder of one node.
class forwarder {
public:
  using peer_messages = type_list<requests, answers, members_request, relayed_requests>;
  using notices = type_list<core_view, proposed, read_ready, applied_outcomes, replica_answer,
                            local_call, peer_lost, sent_away, drain_calls, relay_chosen,
                            digests_compared, pulled_divergence>;

  forwarder(member_id self, const forwarder_inputs& options, random_source random,
            node_life life = node_life::first)
      : self_{self}, options_{options}, finder_{self}, membership_{self, life},
        calls_{options.limits(), options.suspect_after, random.next()},
        to_leader_{options.limits(), requests{.forwarded = true, .batch = {}}},
        to_relay_{options.limits()},
        for_members_{options.limits(), relayed_requests{.forwarded = true}},
        to_callers_{options.limits()} {}

  // -- callers -----------------------------------------------------------------------------------

  void on(local_call& m, instant now, outbox& out) {
    call c{.caller = m.id,
           .body = std::move(m.body),
           .urgent = m.urgent,
           .lane = m.lane,
           .http = std::move(m.http)};
    const auto* written = std::get_if<command>(&c.body);
    if (written && !written->session)
      c.from = detail::call_origin::own();
    c.offline = written && options_.accept_offline && !finder_.known();
    if (m.deadline == instant{})
      c.deadline = now + (c.offline ? options_.offline_patience : options_.calls.deadline_default);
    else
      c.deadline = std::min(m.deadline, now + options_.calls.deadline_max);
    c.crowded = c.from.is_own() && c.lane == detail::call_lane::plain && !c.http
                && calls_.own_open() >= rules_.session_window;
    if (c.crowded && (!options_.wait_for_window || calls_.is_nearly_full()))
      return calls_.refuse(c, errc::overloaded,
                           "this node has as many open commands as session_window allows");
    take(std::move(c), now, out);
  }

  void on(member_id from, requests& m, instant now, outbox& out) {
    take_all(m.batch, detail::call_origin::direct(from, m.forwarded), now, out);
  }

  /// Only members may relay, because their gates have checked the requests.
  void on(member_id from, relayed_requests& m, instant now, outbox& out) {
    if (roster() && find(*roster(), from))
      take_all(m.batch, detail::call_origin::relayed(from, m.forwarded), now, out);
  }

  void on(member_id from, members_request& m, instant, outbox&) { members_.ask(from, m); }

  // -- the leader's replies ----------------------------------------------------------------------

  void on(member_id from, answers& m, instant now, outbox& out) {
    finder_.answered(from);
    for (auto& a : m.batch) {
      if (a.result && from == view().leader)
        served_until_ = now + options_.proof_time;
      const auto readers = reads_.take(a.id);
      for (const auto id : readers) {
        if (auto* c = attempt_at(from, id); c && a.result)
          reads_.ask_copy(calls_, id, a.result->index, view(), now, out);
        else if (c && meaning_of(a.result.error().code) == attempt_meaning::elsewhere)
          end_attempt(id, *c, answer{a}, now);
        else if (c) // a refusal of the index, such as by a part, is not one of the query
          calls_.lose_attempt(id, a.result.error().code);
      }
      if (const auto* c = attempt_at(from, a.id); c && readers.empty())
        end_attempt(a.id, *c, std::move(a), now);
      else
        calls_.note_late(a, now);
    }
  }

  // -- raft core ---------------------------------------------------------------------------------

  void on(core_view& v, instant now, outbox& out) {
    const bool new_term = v.term != view().term;
    const bool was_leading = view().leads;
    const bool new_leader = finder_.update(v);
    const bool halted = !std::exchange(unfit_, v.unfit) && v.unfit;
    if (v.newest.content)
      rules_ = v.newest.content->rules;
    if (v.committed.content)
      version_ = v.committed.content->machine_version;
    if (was_leading && (!v.leads || new_term || halted))
      lose_leadership();
    if (v.leads)
      calls_.lose_attempts_at([](member_id) { return true; });
    else if (new_leader && v.leader)
      calls_.lose_attempts_at([&](member_id at) { return at != v.leader; });
    if (new_leader && v.leader)
      calls_.meet_leader(v.leads);
    calls_.slow_down(brake_.is_on(v, now));
    copies_.forget_replies(now);
    members_.update(v.committed);
    follow_roster(v.committed);
    for (const auto id : fresh_.release())
      if (auto* c = calls_.find(id))
        ask(id, *c, {}, out);
  }

  void on(proposed& m, instant now, outbox&) {
    serving_.on(m, [&](ticket id, const failure& why) {
      for (const auto copy : copies_.take_refused(id))
        calls_.end_attempt(copy, std::unexpected{why}, interval{0}, now);
      calls_.end_attempt(id, std::unexpected{why}, interval{0}, now);
    });
  }

  void on(read_ready& m, instant now, outbox& out) {
    serving_.on(m, [&](ticket id) {
      auto* c = calls_.find(id);
      if (!c)
        return;
      if (m.code != errc::none)
        return calls_.end_attempt(id, fail(m.code, {}, view().leader), interval{0}, now);
      if (std::get<query>(c->body).kind != query_kind::read_index)
        return ask(id, *c, m.index, out);
      calls_.close(id, reply{.index = m.index});
      if (rules_.lease_ms > 0) // otherwise the round has spread the index
        reads_.await_entries(m.index, out);
    });
  }

  // -- replica -----------------------------------------------------------------------------------

  void on(applied_outcomes& m, instant now, outbox&) {
    const auto done = [&](ticket id, outcome& o) {
      auto result = std::move(o.result).transform([&](bytes body) {
        const auto index = o.applied_by == log_index{} ? o.index : o.applied_by;
        return reply{.body = std::move(body), .index = index, .copies = m.copies};
      });
      if (result && (!calls_.find(id) || calls_.counters().waiting > 0))
        copies_.keep_reply(id, *result, now);
      for (const auto copy : copies_.take_oldest(id))
        calls_.end_attempt(copy, expected<reply>{result}, interval{0}, now);
      calls_.end_attempt(id, std::move(result), interval{0}, now);
    };
    serving_.on(m, done, [this](ticket id) { lose_entry(id); });
  }

  void on(replica_answer& m, instant now, outbox& out) {
    reads_.note_reply(now);
    auto* c = calls_.find(m.id);
    if (!c || c->phase != call_phase::asking)
      return;
    if (c->reads_here)
      return reads_.end(calls_, *c, m, view(), out);
    const auto& asked = std::get<query>(c->body);
    if (asked.consistency == consistency::linearizable) {
      calls_.end_attempt(m.id, std::move(m.result).transform([&](bytes body) {
        return reply{.body = std::move(body), .index = m.applied};
      }),
                         interval{0}, now);
      return;
    }
    const auto age = data_age(view(), now, m.applied);
    if (m.result && is_too_old(asked, age))
      return fresh_.is_expected(now) ? fresh_.hold(m.id)
                                     : calls_.close(m.id, fail(errc::stale, {}, view().leader));
    if (m.result && is_cut_off_watch(asked, m.applied, age))
      return calls_.close(
          m.id, fail_publicly(errc::no_leader,
                              "this node has no contact with a leader, so it receives no changes"));
    calls_.close(m.id, std::move(m.result).transform([&](bytes body) {
      return reply{.body = std::move(body), .index = m.applied, .age = age};
    }));
  }

  void on(digests_compared& m, instant, outbox&) {
    if (m.difference)
      reads_.note_difference(m.peer);
  }

  // -- listener puller ---------------------------------------------------------------------------

  void on(pulled_divergence&, instant, outbox&) { reads_.note_difference(self_); }

  // -- membership monitor ------------------------------------------------------------------------

  /// Does not wait for the attempts at a leader that has already missed a reply.
  void on(relay_chosen& m, instant, outbox&) {
    if (m.via && !finder_.known())
      calls_.lose_attempts_at([&](member_id at) { return at == view().leader; });
    finder_.use_relay(m.via);
  }

  // -- driver ------------------------------------------------------------------------------------

  void on(peer_lost& m, instant now, outbox&) {
    calls_.lose_attempts_at([&](member_id at) { return at == m.who; });
    finder_.link_lost(m.who, now + options_.suspect_after);
    members_.forget(m.who);
  }

  /// Completes the open calls of an evicted node through the remaining members, as a client would.
  /// Its own roster may lack the eviction, and may list only members that have stopped.
  void on(sent_away& m, instant, outbox&) {
    if (!membership_.note_eviction())
      return;
    auto to_ask = roster() ? roster()->voters : std::vector<member_id>{};
    to_ask.push_back(m.leader);
    finder_.ask_around(to_ask);
  }

  /// Refuses new calls and lets the open calls finish, because the node is about to stop. Watchers
  /// would delay the stop, so their requests end immediately.
  void on(drain_calls&, instant, outbox&) {
    draining_.begin();
    const auto is_watch = [](const call& c) {
      return c.phase == call_phase::asking && std::get<query>(c.body).kind == query_kind::watch;
    };
    for (const auto id : calls_.select(is_watch))
      calls_.close(id, fail_publicly(errc::stopped, "the node is stopping"));
  }

  /// Leaves the work to `settle`, which the driver calls next.
  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    const auto note_silence = [&](const call& c) {
      if (now < c.deadline) // otherwise the caller's deadline may just have been short
        finder_.silent(c.at);
    };
    calls_.look_at_due(now, note_silence, finder_.known() || finder_.relay());
    reads_.leave_blocked_replica(calls_, view(), now, out);
    reconcile_offline();
    calls_.regroup(now);
    number_own(now, out);
    send_held(now, out);
    serving_.flush(out);
    deliver(out);
    members_.flush(out);
    reconciling_.tell_when_done(self_, out);
    draining_.tell_when_done(calls_.waited_for(), out);
    if (const auto due = calls_.next_due(now))
      out.wake(*due);
    if (served_until_ > now)
      out.wake(*served_until_);
    else
      served_until_.reset();
  }

  /// Closes every call: with `stopped` if it was certainly not applied, otherwise with
  /// `outcome_unknown`. All later calls fail with `stopped`.
  void stop(instant, outbox& out) {
    draining_.begin();
    calls_.close_all();
    deliver(out);
  }

  [[nodiscard]] std::size_t open_calls() const { return calls_.size(); }
  [[nodiscard]] const char* broken_rule() const { return calls_.broken_rule(); }
  [[nodiscard]] call_space space() const {
    const auto now = calls_.space(rules_.session_window);
    return {now.free, roster() ? now.most : calls_.space().most}; // the cluster may allow more
  }
  /// Returns the number of open calls without internal calls, at most `calls_max`.
  [[nodiscard]] std::size_t waited_for() const { return calls_.waited_for(); }
  /// Returns true if the leader has served a request of this node within `proof_time`. A saturated
  /// connection drops or delays the monitor's probes, but still carries these results.
  [[nodiscard]] bool is_served() const { return served_until_.has_value(); }
  [[nodiscard]] const forwarder_inputs& options() const { return options_; }
  [[nodiscard]] std::uint64_t retries() const { return calls_.retries(); }
  [[nodiscard]] const call_counters& counters() const { return calls_.counters(); }
  /// Returns the outcomes of the calls that were open when this node took a seat or found a leader.
  [[nodiscard]] const reconcile_counters& reconciled() const { return reconciling_.total(); }

private:
  [[nodiscard]] const core_view& view() const { return finder_.view(); }
  /// Returns the newest configuration in the log, or null.
  [[nodiscard]] const configuration* roster() const { return view().newest.content.get(); }

  /// Returns the configuration that keeps `c` out of the log until its raise, or null. A follower
  /// checks that too, because its leader may run the previous release.
  [[nodiscard]] const configuration* unraised_for(const call& c) const {
    const auto* in = view().committed.content ? view().committed.content.get() : roster();
    return in && in->awaits_raise() && is_write(c.body) ? in : nullptr;
  }

  void take_all(std::vector<request>& batch, detail::call_origin from, instant now, outbox& out) {
    if (batch.empty() || !seen_.first_time(from.peer(), batch.front().id))
      return;
    for (auto& r : batch)
      take({.from = from,
            .caller = r.id,
            .body = std::move(r.body),
            .deadline = calls_.deadline_for(r.time_left, now),
            .follows = r.follows},
           now, out);
  }

  void take(call&& c, instant now, outbox& out) {
    c.taken_at = now;
    if (draining_.begun())
      return calls_.refuse(c, copies_of(c) ? errc::outcome_unknown : errc::stopped, "");
    const bool is_checked = c.from.is_relayed() && c.from.is_last_hop();
    if (!is_checked && roster() && uses_anothers_session(*roster(), c.from.peer(), c.body))
      return refuse_anothers_session(c);
    // Other members would decode the entry of such a request as a purge or a comparison.
    if (const auto* s = std::get_if<understudy::settle>(&c.body);
        s && detail::is_reserved(s->session))
      return calls_.refuse(c, errc::session_unknown, "");
    if (copies_of(c))
      return take_copy(std::move(c));
    if (const auto* old = c.from.peer() ? unraised_for(c) : nullptr)
      return calls_.refuse(c, errc::busy, awaited_raise(*old).detail);
    if (const auto* written = std::get_if<command>(&c.body))
      if (auto why = complaint(*written, c.from); why.code != errc::none)
        return calls_.refuse(c, std::move(why));
    const auto* asked = std::get_if<query>(&c.body);
    if (!c.from.is_last_hop() && !c.from.is_relayed()
        && !(asked && asked->kind == query_kind::watch)) {
      ++calls_.counters().taken;
      if ((asked ? asked->kind == query_kind::application : std::holds_alternative<command>(c.body))
          && !detail::goes_first(c.lane))
        ++calls_.counters().asked;
    }
    if (asked && asked->consistency != consistency::linearizable)
      return take_local_query(std::move(c), now, out);
    if (c.from.is_last_hop() && !view().leads)
      return calls_.refuse(c, errc::not_leader, "", view().leader);
    // Without a leader, a long silence would leave the sender in doubt.
    if (c.from.peer() && !asked && !finder_.known() && !finder_.target(now))
      c.deadline = std::min(c.deadline, now + options_.suspect_after * 3 / 2);
    offline_waiting_ = offline_waiting_ || c.offline;
    calls_.take(std::move(c));
  }

  /// Returns the copies that wait for an equal command; null if this leader has proposed none.
  [[nodiscard]] std::vector<ticket>* copies_of(const call& c) {
    const auto* written = c.from.is_own() ? nullptr : std::get_if<command>(&c.body);
    return written ? copies_.waiting_for(*written) : nullptr;
  }

  /// A copy adds no work, so it skips the line. Its first entry may still be applied.
  void take_copy(call&& c) {
    if (!calls_.has_space_for(c))
      return calls_.refuse(c, errc::outcome_unknown, "an earlier attempt is in the log");
    const auto id = calls_.admit(std::move(c));
    serve(id, *calls_.find(id));
  }

  /// Refuses a call in the session of another member. If the entry that admits that member is not
  /// committed, its index may be that of a client's session in the leader's log.
  void refuse_anothers_session(const call& c) {
    const auto& committed = view().committed.content;
    if (committed && uses_anothers_session(*committed, c.from.peer(), c.body))
      return calls_.refuse(c, errc::session_unknown, "the session belongs to another node");
    calls_.refuse(c, errc::busy, "this node does not know yet whose session this is");
  }

  /// Returns why a command cannot be proposed; `errc::none` if it can.
  [[nodiscard]] failure complaint(const command& c, detail::call_origin from) const {
    if (from.is_own() && membership_.removed())
      return public_failure(errc::removed, "this node has left the roster: restart it to rejoin");
    if (options_.check)
      if (auto good = options_.check(c.body); !good)
        return std::move(good.error());
    if (c.body.size() > rules_.command_bytes_max && !roster())
      return public_failure(errc::no_leader,
                            "this node does not know command_bytes_max of its cluster yet");
    if (c.body.size() > rules_.command_bytes_max)
      return public_failure(errc::too_large,
                            formatted("the command has {} bytes, but command_bytes_max is {}",
                                      c.body.size(), rules_.command_bytes_max));
    if (!c.session && !from.is_own())
      return public_failure(errc::session_unknown, "the command has no session: open one first");
    if (c.number - c.answered_below >= rules_.session_window)
      return public_failure(
          errc::overloaded,
          formatted("the session has too many open requests: session_window is {}",
                    rules_.session_window));
    return {};
  }

  /// Passes a query to this node's own replica, whichever node leads.
  void take_local_query(call c, instant now, outbox& out) {
    const auto& asked = std::get<query>(c.body);
    if (asked.consistency == consistency::local && asked.age_max > interval{0})
      fresh_.wanted(roster() && !has_vote(*roster(), self_), now, out);
    if (!view().leads && is_too_old(asked, data_age(view(), now)) && !fresh_.is_expected(now))
      return calls_.refuse(c, errc::stale, "", view().leader);
    const auto at_least = asked.consistency == consistency::session ? asked.at_least : log_index{};
    if (const auto id = calls_.admit(std::move(c)))
      ask(id, *calls_.find(id), at_least, out);
  }

  /// Returns true if a watcher has all changes of this node, but the cluster may have many more.
  [[nodiscard]] bool is_cut_off_watch(const query& asked, log_index applied, interval age) const {
    return !view().leads && age > 10 * options_.suspect_after && asked.kind == query_kind::watch
           && asked.watch.from > applied;
  }

  void ask(ticket id, call& c, log_index at_least, outbox& out) {
    detail::enter(c, call_phase::asking);
    const auto& asked = std::get<query>(c.body);
    const auto quiet_for = asked.consistency == consistency::session ? asked.age_max : interval{0};
    out.tell(ask_replica{id, asked.body, at_least, c.deadline, !c.from.peer(), quiet_for,
                         c.deadline, c.http, asked.kind, asked.watch});
  }

  /// Returns null if the attempt `id` at the node `at` was abandoned.
  [[nodiscard]] call* attempt_at(member_id at, ticket id) {
    auto* c = calls_.find(id);
    return c && c->phase == call_phase::sent && c->at == at ? c : nullptr;
  }

  void end_attempt(ticket id, const call& c, answer&& a, instant now) {
    if (!a.result && a.result.error().code == errc::not_leader)
      finder_.refused(c.at, a.result.error().leader);
    calls_.counters().reads_forwarded += a.result && !is_write(c.body) ? 1 : 0;
    calls_.end_attempt(id, std::move(a.result), a.retry_after, now);
  }

  // -- sessions and attempts ---------------------------------------------------------------------

  void follow_roster(const placed_configuration& committed) {
    const auto news = membership_.update(committed);
    calls_.open_as_member(membership_.session());
    if (news.session_open)
      calls_.window().opened(membership_.session());
    if (news.seated)
      reconciling_.begin(committed.index, calls_, [](const call&) { return true; });
    if (news.removed)
      finder_.ask_around(committed.content->voters);
  }

  /// Reconciles the commands that were accepted offline, once a leader is known.
  void reconcile_offline() {
    if (!offline_waiting_ || !finder_.known())
      return;
    offline_waiting_ = false;
    reconciling_.begin(membership_.seen(), calls_, [](const call& c) { return c.offline; });
  }

  /// Numbers this node's commands. Opens a portable session if the session of its enter entry was
  /// lost or belongs to a previous incarnation. That session then replaces the previous one, even
  /// if there is no command, so that the state machine releases what the previous one held.
  void number_own(instant now, outbox& out) {
    if (membership_.session())
      calls_.want_session(now);
    if (membership_.session() && !membership_.removed() && !draining_.begun())
      if (const auto later = calls_.want_resumed(membership_.session(), now))
        out.wake(*later);
    calls_.number_waiting(rules_.session_window, now);
  }

  void send_held(instant now, outbox& out) {
    if (!calls_.anything_held())
      return;
    if (view().leads)
      return calls_.each_held([&](ticket id, call& c) {
        if (!waits_for_raise(id, c, now) && is_in_use(id, c, now))
          serve(id, c);
      });
    const auto to = finder_.target(now);
    const auto relay = finder_.relay();
    if (const auto later = to ? std::nullopt : finder_.next_target(now))
      out.wake(*later);
    if (!to && !relay)
      return;
    const bool reads_here = !relay && !membership_.removed() && reads_.is_usable(view(), now);
    if (auto asked = reads_here ? reads_.ask_for_index(calls_, to, now) : std::nullopt)
      to_leader_.add(to, std::move(*asked), detail::call_overhead_bytes, out);
    calls_.each_held([&](ticket id, call& c) {
      if (waits_for_raise(id, c, now))
        return;
      if (reads_here && detail::local_reads::suits(c))
        return out.wake(reads_.gathers_until());
      if (std::exchange(c.reads_here, false))
        reads_.note_missed(c, now);
      const auto send = [&, bytes = c.weight_bytes](auto& batches, member_id at) {
        batches.add(at, calls_.begin_attempt(id, at, now), bytes, out);
      };
      if (!c.from.is_relayed())
        relay ? send(to_relay_, relay) : send(to_leader_, to);
      else if (to)
        send(for_members_, to);
    });
    to_leader_.flush(out);
    to_relay_.flush(out);
    for_members_.flush(out);
  }

  /// Returns true if the call has to be tried again after the raise of the protocol version.
  [[nodiscard]] bool waits_for_raise(ticket id, const call& c, instant now) {
    const auto* old = unraised_for(c);
    if (old)
      calls_.end_attempt(id, std::unexpected{awaited_raise(*old)}, interval{0}, now);
    return old != nullptr;
  }

  /// Returns true if the cluster uses a version of the state machine that has the command. A new
  /// leader is sure once an entry of its term is committed. Until then, newer commands wait.
  [[nodiscard]] bool is_in_use(ticket id, const call& c, instant now) {
    const auto* written = std::get_if<command>(&c.body);
    if (!written || c.settling || !options_.since_of)
      return true;
    const auto& in = view().committed.content;
    const auto since = options_.since_of(written->body, in ? in->protocol_version : 1);
    const auto why = since <= version_ ? gate_.refusal_of(written->body, in)
                                       : lacks_version(written->body, since);
    if (why && view().term_committed)
      calls_.end_attempt(id, std::unexpected{*why}, interval{0}, now);
    return !why;
  }

  [[nodiscard]] failure lacks_version(const bytes& body, std::uint32_t since) const {
    if (options_.since_of(body, protocol_newest) < since)
      return public_failure(errc::version_not_in_use,
                            "the command needs a newer version of its structure: "
                            "update all nodes, and run nodectl finish-update");
    return public_failure(
        errc::version_not_in_use,
        formatted("the command needs version {} of the state machine, but the cluster uses {}",
                  since, version_));
  }

  void serve(ticket id, call& c) {
    const auto* foreign = c.from.is_own() ? nullptr : std::get_if<command>(&c.body);
    if (auto* copies = copies_of(c)) {
      detail::enter(c, call_phase::proposed);
      calls_.end_flight(c);
      std::erase_if(*copies, [this](ticket earlier) { return !calls_.find(earlier); });
      copies->push_back(id);
      ++calls_.counters().copies;
    } else if (auto known = foreign ? copies_.kept_reply(*foreign) : std::nullopt) {
      calls_.end_flight(c);
      calls_.close(id, std::move(*known));
      ++calls_.counters().copies;
    } else if (is_write(c.body)) {
      detail::enter(c, call_phase::proposed);
      if (foreign)
        copies_.proposed(id, *foreign);
      // This node never resends a forwarded request, so the body can be moved.
      serving_.propose(
          id, payload_of(c.from.is_last_hop() ? std::move(c.body) : calls_.next_body(c), payloads_),
          c.from.is_last_hop() || c.urgent, calls_.follows(c));
    } else {
      detail::enter(c, call_phase::reading);
      c.reads_here = false;
      serving_.read(id);
    }
  }

  /// Ends the attempt of the oldest proposed call, and of its copies, without an outcome.
  void lose_entry(ticket id) {
    calls_.lose_attempt(id);
    for (const auto copy : copies_.take_oldest(id))
      calls_.lose_attempt(copy);
  }

  /// Sends the open commands again, because only the next leader knows whether they are committed.
  /// Also called if this leader cannot apply them, because its state machine has stopped.
  void lose_leadership() {
    serving_.give_up([this](ticket id) { lose_entry(id); });
    if (!view().leads)
      calls_.refuse_last_hops(view().leader);
  }

  void deliver(outbox& out) {
    for (auto& e : calls_.ended()) {
      reconciling_.closed(e);
      if (!e.origin) {
        out.tell(local_answer{e.caller, std::move(e.result), e.retry_after});
        continue;
      }
      const auto bytes = e.result ? e.result->body.size() : e.result.error().detail.size();
      to_callers_.add(e.origin, answer{e.caller, std::move(e.result), e.retry_after},
                      detail::call_overhead_bytes + bytes, out);
    }
    calls_.ended().clear();
    to_callers_.flush(out);
  }

  member_id self_;
  forwarder_inputs options_;

  leader_finder finder_;
  own_membership membership_;
  draining draining_;
  reconciling reconciling_;
  bool unfit_ = false;           ///< this node's state machine has stopped
  std::uint32_t version_ = 1;    ///< state machine version in the committed configuration
  bool offline_waiting_ = false; ///< commands were accepted without a known leader
  settings rules_ = {};
  std::optional<instant> served_until_ = {};

  call_tracker calls_;
  serving serving_;
  detail::command_copies copies_;
  detail::command_gate gate_{self_, options_.commands};
  detail::successor_brake brake_{options_.suspect_after / 2, options_.brake_limit};
  detail::local_reads reads_{self_};
  payload_pool payloads_;
  duplicate_filter seen_;
  members_server members_;
  peer_batches<requests> to_leader_;
  peer_batches<relayed_requests> to_relay_;
  peer_batches<relayed_requests> for_members_;
  peer_batches<answers> to_callers_;
  fresh_data fresh_{options_.suspect_after};
};

} // namespace understudy
