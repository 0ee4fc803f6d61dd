// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The membership monitor (S12) founds or enters a cluster, admits nodes, assigns seats and leaves.
///
/// The monitor acts on the configurations that the raft core shows it, and sends its changes to the
/// core, which appends or refuses them. Each task is a class of its own.

#include <understudy/core/outbox.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/administration/admin_handler.hpp>
#include <understudy/detail/engine/membership_monitor/administration/divergence_watch.hpp>
#include <understudy/detail/engine/membership_monitor/administration/end_watch.hpp>
#include <understudy/detail/engine/membership_monitor/administration/lag_watch.hpp>
#include <understudy/detail/engine/membership_monitor/administration/layout_watch.hpp>
#include <understudy/detail/engine/membership_monitor/administration/orders.hpp>
#include <understudy/detail/engine/membership_monitor/administration/protocol_raise.hpp>
#include <understudy/detail/engine/membership_monitor/administration/settings_watch.hpp>
#include <understudy/detail/engine/membership_monitor/administration/silence_reporter.hpp>
#include <understudy/detail/engine/membership_monitor/administration/version_watch.hpp>
#include <understudy/detail/engine/membership_monitor/bootstrapper.hpp>
#include <understudy/detail/engine/membership_monitor/entering/admission.hpp>
#include <understudy/detail/engine/membership_monitor/entering/reentry.hpp>
#include <understudy/detail/engine/membership_monitor/entering/relaying.hpp>
#include <understudy/detail/engine/membership_monitor/entering/reminders.hpp>
#include <understudy/detail/engine/membership_monitor/journal.hpp>
#include <understudy/detail/engine/membership_monitor/leader_probe.hpp>
#include <understudy/detail/engine/membership_monitor/leadership.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/leaving.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/own_mark.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/reinstating.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/shutdowns.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/option_checks.hpp>
#include <understudy/detail/engine/membership_monitor/seats/leader_zone.hpp>
#include <understudy/detail/engine/membership_monitor/seats/seating.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/voter_links.hpp>
#include <understudy/detail/engine/membership_monitor/signs.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The status of the membership monitor.
struct membership_status {
  membership state = membership::entering;
  failure obstacle = {}; ///< the reason why the node has failed or still waits
  leave_step leaving = leave_step::none;
  std::optional<plan_result> plan = {}; ///< the newest plan; only on the leader
  bool cut_off = false;                 ///< the node has no proof that its requests reach a leader
  std::vector<divergence> divergences = {};
  member_id relay = {}; ///< the voter through which the node reaches the leader; none: directly
  bool trails = false;  ///< the node applies entries more than `lag_max` after the leader
  bool heeds_predecessor = false; ///< a `voting_predecessor` keeps the node unready
  bool announced_stop = false;
  std::vector<member_id> silent_voters = {}; ///< only while `heeds_predecessor` is true
  failure refusal = {}; ///< set if a peer has recently had no protocol version in common
};

/// The component that runs all membership tasks of a node.
class monitor {
public:
  using peer_messages
      = type_list<census_request, census_reply, enter_request, enter_reply, seat_request, presence,
                  order_request, order_reply, founding_report, digest_report, restore_report,
                  relayed, stop_report, stop_decided, silence_report, detail::shutdown_report>;
  using notices = type_list<core_view, change_taken, peer_lost, seed_met, seed_places, seed_refused,
                            cluster_met, local_order, leave_cluster, calls_drained, peer_reached,
                            peer_connected, digests_compared, stop_announced, state_digested>;

  /// `options` must be valid. A founder's cluster id and all jitter come from `random`.
  monitor(monitor_inputs options, random_source random)
      : options_{std::make_shared<const monitor_inputs>(std::move(options))}, random_{random},
        asker_{options_}, admin_{options_}, requests_{options_}, leaver_{options_},
        settings_watch_{options_}, version_watch_{options_}, tickets_{random_.next() >> 1},
        mark_{options_->self.id, options_->returning.has_value()} {
    UNDERSTUDY_ASSERT(complaints(*options_).empty(), "options are validated before the start");
  }

  // -- from other nodes ------------------------------------------------------------------------

  void on(member_id from, census_request& what, instant now, outbox& out) {
    if (from == options_->self.id)
      return;
    if (what.founding)
      start_.met_founder(from, now);
    silent_.probed(from, now);
    out.send(from, start_.census(what.founding, is_member(), context_at(now, out)));
  }

  void on(member_id from, census_reply& what, instant now, outbox& out) {
    probe_.heard(from, what, view_, now);
    note_lag(from, what, now);
    give_up(start_.heard(from, what, leaver_.has_begun(), context_at(now, out)), out);
  }

  void on(member_id from, founding_report& what, instant now, outbox&) {
    start_.heard(from, what, now);
  }

  void on(member_id from, restore_report& what, instant now, outbox&) {
    start_.heard(from, what, now);
  }

  void on(member_id from, enter_request& what, instant now, outbox& out) {
    signs_.saw(from, now);
    if (what.newcomer.id != from) {
      out.tell(node_event{
          .what = node_event::kind::protocol_violation,
          .who = from,
          .detail = formatted("asked for admission under another id: {}", what.newcomer.id.value)});
      return;
    }
    if (is_member() && options_->relays)
      pass_on(what, context_at(now, out));
    if (is_member() && what.newcomer.machine_version == options_->self.machine_version)
      what.newcomer.machine_version // any other build corrects this as a member
          = detail::declared_version(what.newcomer, options_->types.structures,
                                     *view_.newest.content);
    if (!is_member())
      out.send(from, enter_reply{.code = errc::not_leader, .leader = start_.newcomer().leader()});
    else if (!is_marked_voter(*view_.committed.content, from))
      admission::request(what, leadership_ ? &leadership_->newcomers() : nullptr, view_, tickets_,
                         out);
    else if (leadership_)
      leadership_->asked_for_rank(from);
  }

  void on(member_id from, enter_reply& what, instant now, outbox& out) {
    if (!start_.may_ask_seeds(leaver_.has_begun()))
      return;
    const auto why = start_.heard(from, what, now, out);
    if (!why || start_.state() == membership::entering)
      return give_up(why, out);
    note_eviction(*why, now, out);
  }

  void on(member_id from, seat_request&, instant now, outbox&) {
    signs_.saw(from, now);
    if (leadership_ && is_member())
      leadership_->asked_for_seat(from, view_);
  }

  void on(member_id from, presence& what, instant now, outbox& out) {
    signs_.saw(from, now);
    raise_.on_presence(from, context_at(now, out));
    links_.heard(from, what, now);
  }

  void on(member_id from, order_request& what, instant now, outbox& out) {
    signs_.saw(from, now);
    admin_.take(from, what.id, std::move(what.what), context_at(now, out));
  }

  void on(member_id from, order_reply& what, instant now, outbox& out) {
    requests_.answered(from, what.id, what.result, context_at(now, out));
  }

  void on(member_id from, stop_report& what, instant now, outbox&) {
    signs_.saw(from, now);
    if (leadership_ && is_member())
      leadership_->heard(from, what, view_);
  }

  void on(member_id from, stop_decided& what, instant, outbox&) {
    if (from == view_.leader)
      leaver_.stop().heard(what);
  }

  void on(member_id from, silence_report& what, instant now, outbox&) {
    if (from == leader())
      silences_.heard(what, now);
  }

  void on(member_id from, detail::shutdown_report& what, instant now, outbox& out) {
    if (what.is_reply)
      return leaver_.shutdown_confirmed_by(from);
    out.send(from, detail::shutdown_report{.is_reply = true});
    shutdowns_.heard(from, *options_, context_at(now, out));
  }

  void on(member_id from, digest_report& what, instant now, outbox& out) {
    divergences_.heard(from, what, context_at(now, out));
  }

  void on(member_id from, relayed& m, instant now, outbox& out) {
    if (!options_->relays || !find(context_at(now, out).roster(), from))
      return;
    if (!m.is_last_hop)
      return pass_on(from, m, context_at(now, out));
    std::visit([&](auto& what) { on_relayed(from, m.peer, what, now, out); }, m.what);
  }

  // -- from this node --------------------------------------------------------------------------

  void on(core_view& what, instant now, outbox& out) {
    if (leadership_ && (!what.leads || what.term != view_.term)) {
      leadership_.reset();
      signs_.restart_clocks();
    }
    if (what.leads && !leadership_)
      leadership_.emplace(options_);
    view_ = std::move(what);
    for (auto& one : view_.peers)
      one.verdict = divergences_.judge().verdict_on(one.id);
    UNDERSTUDY_ASSERT(!view_.committed.content || view_.newest.content,
                      "a committed configuration is in the log");
    mark_.update(view_);
    reentry_.update(view_, now);
    if (is_member()) {
      if (!shown_)
        arrive(out);
      settings_watch_.see(view_.committed, out);
      if (leadership_)
        leadership_->newcomers().refresh(view_, out);
    }
    check_own_membership(now, out);
  }

  void on(change_taken& what, instant now, outbox& out) {
    if (!admin_.taken(what, context_at(now, out)) && leadership_)
      leadership_->taken(what, context_at(now, out));
  }

  void on(digests_compared& what, instant now, outbox& out) {
    divergences_.compared(what, context_at(now, out));
  }

  void on(state_digested& what, instant now, outbox&) { divergences_.take(what, now); }

  void on(seed_met& m, instant, outbox&) { start_.met(m); }
  void on(seed_places& m, instant, outbox&) { start_.learn(m); }
  void on(cluster_met& what, instant, outbox& out) { start_.met(what, view_, out); }
  void on(seed_refused& m, instant now, outbox&) {
    start_.refused(m.why);
    if (m.why.code == errc::version_unsupported)
      refusal_ = {m.why, now + options_->entering_patience};
  }
  void on(peer_reached& m, instant, outbox&) {
    if (m.who == options_->self.id)
      start_.has_moved();
    else if (leadership_)
      leadership_->reached(m, view_);
  }

  void on(peer_connected& what, instant, outbox&) {
    signs_.connected(what.who);
    ends_.connected(what.who);
  }

  void on(peer_lost& what, instant now, outbox&) {
    leaver_.lost(what.who, view_, now);
    signs_.lost(what, now);
    ends_.lost(what, view_, now);
    start_.lost(what);
    for (auto& p : view_.peers)
      if (p.id == what.who)
        p.caught_up = p.in_contact = false;
  }

  // -- from the driver -------------------------------------------------------------------------

  void on(local_order& what, instant now, outbox& out) {
    if (start_.state() == membership::failed)
      out.tell(order_done{what.id, std::unexpected{start_.reason()}});
    else if (leaver_.step() == leave_step::ended)
      out.tell(order_done{what.id, fail(errc::stopped, "this node has stopped: use another node")});
    else
      requests_.take(what, context_at(now, out));
  }

  void on(leave_cluster& what, instant now, outbox& out) {
    leaver_.start(what, context_at(now, out));
  }

  void on(stop_announced&, instant now, outbox&) { leaver_.stop().announce(now); }

  /// Takes an operator's request to found the cluster, which the next `settle` begins. Fails with
  /// `no_seed_answers` while a node is missing, and with another code if waiting cannot help.
  [[nodiscard]] expected<void> bootstrap() { return start_.release(view_, settled_); }

  /// Takes an operator's decision that the replies of this member count.
  [[nodiscard]] expected<void> trust() {
    outbox unused;
    return divergences_.trust(context_at(settled_, unused));
  }

  void on(calls_drained&, instant, outbox&) { leaver_.drained(), reentry_.drained(); }
  void wake(instant, outbox&) {}

  /// Runs all time-dependent work, once for each batch of messages.
  void settle(instant now, outbox& out) {
    settled_ = now;
    signs_.refresh(view_, now);
    if (leadership_ && is_member() && std::exchange(inherited_in_, view_.term) != view_.term)
      silences_.hand_on(*view_.committed.content, signs_);
    const auto s = context_at(now, out);
    start_.pump(s, is_member(), leaver_.has_begun(), random_);
    leaver_.pump(s, requests_, silences_, is_outside(), mark_.has_left_before());
    if (start_.state() == membership::failed && !leaver_.has_begun())
      reentry_.pump(s, start_.known_cluster(view_));
    reminders_.address_to(view_.leads ? member_id{} : leader());
    if (is_member()) {
      probe_.pump(s, reminders_);
      asker_.pump(s, reminders_);
      if (!leaver_.has_begun())
        ask_for_rank(*options_, s, reminders_);
      report_stop(s);
      shutdowns_.pump(*options_, s, silences_);
      if (leadership_)
        lead(s);
      silences_.pump(*options_, s);
      if (!awaiting_raise()) {
        version_watch_.pump(s, requests_);
        layouts_.pump(*options_, s, requests_);
      }
      if (!leaver_.has_begun() && !leaver_.stop().is_announced())
        leader_zone_.pump(s, links_, options_->election_timeout,
                          leadership_ && leadership_->must_stay());
      if (!awaiting_raise()) // the replies and states of old data prove no difference
        divergences_.pump(s, options_->compare_states_every);
      admin_.hold_switch(options_->accepts_replay ? "" : divergences_.problem_of_states(s));
      for (const auto who : ends_.pump(s))
        detail::silence_reporter::report_end(who, *options_, s, ends_);
      silent_.pump(*options_, s, ends_);
      links_.pump(s, presence_pause());
      if (!predecessor_.is_over())
        predecessor_.pump(*options_, s, silences_.voters_of(*view_.committed.content));
      lag_.update(view_.leads ? view_.last.index : view_.applied, now);
    } else if (start_.may_ask_seeds(leaver_.has_begun())) {
      start_.remind_through_voters(presence_pause(), now, out);
    }
    if (is_member() || start_.newcomer().accepted())
      report_presence(s);
    requests_.pump(s, admin_, probe_.relay());
    admin_.pump(s);
    requests_.collect(s, admin_);
    divergences_.announce(out);
  }

  // -- for status ------------------------------------------------------------------------------
  [[nodiscard]] membership_status status() const {
    membership_status result{.state = start_.state(),
                             .obstacle = start_.obstacle(leaver_.has_begun()),
                             .leaving = leaver_.step()};
    if (settled_ != instant{}) // a monitor that a part has replaced never runs
      result.cut_off = probe_.is_cut_off(settled_);
    result.heeds_predecessor = settled_ != instant{} && !predecessor_.is_over();
    if (result.heeds_predecessor)
      result.silent_voters = predecessor_.silent();
    result.announced_stop = leaver_.stop().is_announced();
    if (settled_ < refusal_.second)
      result.refusal = refusal_.first;
    result.trails = lag_.trails();
    result.divergences = divergences_.found();
    result.relay = probe_.relay();
    if (leadership_)
      result.plan = leadership_->plan();
    return result;
  }

  /// Returns this node's newest decisions about seats, with their reasons.
  [[nodiscard]] const class journal& journal() const { return journal_; }

  /// Returns the digest of this node's state at the newest comparison.
  [[nodiscard]] digest_sum compared_state() const { return divergences_.state(); }

  [[nodiscard]] const detail::verdict_record& verdict() const {
    return divergences_.judge().record();
  }

  /// Returns the state of the raft core, as this monitor last received it.
  [[nodiscard]] const core_view& view() const { return view_; }

  /// Predicts the voters after `what`. Fails with `not_leader` unless this node leads.
  [[nodiscard]] expected<forecast> what_if(const std::vector<supposed>& what) const {
    if (!leadership_ || !is_member())
      return fail(errc::not_leader, {}, view_.leader);
    return leadership_->what_if(what, view_, signs_, settled_);
  }

  /// Returns true if the group can do without `who`: see `is_safe_to_stop`. Fails with `not_leader`
  /// unless this node leads, and with `removed` if `who` is not a member.
  [[nodiscard]] expected<bool> safe_to_stop(member_id who) const {
    if (!leadership_ || !is_member())
      return fail(errc::not_leader, {}, view_.leader);
    return leadership_->safe_to_stop(who, view_, signs_, settled_);
  }

private:
  /// Runs the tasks of the leader, and replies to the members whose stops are decided.
  void lead(monitor_context s) {
    if (s.roster().awaits_raise())
      return raise_.lead(s);
    leadership_->pump(s, leaver_.has_begun(), leaver_.is_handing_over(), shutdowns_);
    const stop_decided reply{view_.committed.index};
    for (const auto id : leadership_->take_decided(view_))
      if (id != s.self) {
        s.out.send(id, reply);
      } else if (leaver_.step() == leave_step::announce) {
        leaver_.stop().heard(reply);
        s.out.wake(s.now);
      }
  }

  /// Returns this node's configuration if it awaits its raise, and otherwise null. A newcomer may
  /// pass such a configuration while it catches up, but is not in it.
  [[nodiscard]] const configuration* awaiting_raise() const {
    const auto& in = view_.committed.content ? view_.committed.content : view_.newest.content;
    return in && in->awaits_raise() && find(*in, options_->self.id) ? in.get() : nullptr;
  }

  /// Shows the leader that this node runs.
  void report_presence(monitor_context s) {
    if (const auto* old = awaiting_raise(); old && !view_.leads)
      return raise_.follow(*old, presence_pause(), requests_, s);
    raise_.withdraw(requests_);
    reminders_.repeat(reminder::of_presence, presence_pause(), links_.report(s.self), s);
  }

  /// Sends the leader a changed `stop_report` at once, and then repeats it.
  void report_stop(monitor_context s) {
    const auto report = leaver_.stop().report(s);
    if (std::exchange(stop_report_, report) != report)
      reminders_.end(reminder::of_stop);
    if (!report)
      return;
    const bool is_urgent = report->step != stop_step::none || s.own_entry()->stopping;
    if (leadership_)
      leadership_->heard(s.self, *report, view_);
    else if (view_.leader)
      reminders_.repeat(reminder::of_stop, is_urgent ? options_->seat_retry : presence_pause(),
                        *report, s);
  }

  void on_relayed(member_id via, member_id from, census_request&, instant now, outbox& out) {
    signs_.saw_relayed(from, now, 2 * options_->election_timeout);
    silent_.probed(from, now);
    out.send(via, relayed{.peer = from,
                          .what = start_.census(false, is_member(), context_at(now, out))});
  }

  void on_relayed(member_id via, member_id from, census_reply& what, instant now, outbox&) {
    probe_.heard_through(via, from, what, now);
    note_lag(from, what, now);
  }

  void on_relayed(member_id via, member_id from, order_request& what, instant now, outbox& out) {
    admin_.take(from, what.id, std::move(what.what), context_at(now, out));
    reply_through<order_reply>(via, from, out);
  }

  void on_relayed(member_id, member_id from, order_reply& what, instant now, outbox& out) {
    on(from, what, now, out);
  }

  /// The voter reports the admission itself, so only a refusal has to travel back.
  void on_relayed(member_id via, member_id from, enter_request& what, instant now, outbox& out) {
    if (!leadership_ || !is_member() || what.newcomer.id != from
        || !has_vote(*view_.newest.content, via))
      return;
    if (!has_vote(*view_.newest.content, from)) // a newcomer sends no probes yet
      signs_.saw_relayed(from, now, 2 * options_->election_timeout);
    if (find(*view_.committed.content, from))
      return;
    admission::request(what, &leadership_->newcomers(), view_, tickets_, out);
    reply_through<enter_reply>(via, from, out);
  }

  /// A newcomer receives this reply as a plain message.
  void on_relayed(member_id, member_id, enter_reply&, instant, outbox&) {}

  void note_lag(member_id from, const census_reply& what, instant now) {
    if (from == view_.leader && what.applied > view_.applied)
      lag_.leader_applied(what.applied, now);
  }

  /// Returns true if this node's copy of the committed roster lists it. The node never acts on
  /// configurations from before its own entry (B5).
  ///
  /// An evicted node may still vote and even lead. It counts as a member until the roster drops it.
  [[nodiscard]] bool is_member() const {
    return (start_.state() != membership::failed || sent_away_) && is_listed();
  }

  [[nodiscard]] bool is_listed() const {
    return view_.committed.content && find(*view_.committed.content, options_->self.id);
  }

  /// Returns true if this node is neither in the roster nor about to appear in it.
  [[nodiscard]] bool is_outside() const {
    return !is_listed() && (has_been_listed() || !start_.is_expected());
  }

  /// Returns true if this node's log has reached or passed a committed roster that lists it. A slow
  /// newcomer may have been evicted in the meantime.
  [[nodiscard]] bool has_been_listed() const {
    return shown_
           || (start_.newcomer().accepted() && view_.committed.content
               && view_.committed.index >= start_.newcomer().accepted_at());
  }

  /// Returns the receiver of reminders. Until this node knows a leader or its log lists it, that
  /// is the leader that admitted it.
  [[nodiscard]] member_id leader() const {
    return view_.leader || is_listed() ? view_.leader : start_.newcomer().leader();
  }

  /// Returns the time between heartbeats to the leader, which may otherwise receive nothing from a
  /// listener.
  [[nodiscard]] interval presence_pause() const {
    if (!view_.committed.content)
      return options_->presence_every;
    if (is_member() && !predecessor_.is_over()) // the predecessor's eviction needs this contact
      return std::min(options_->presence_every, options_->suspect_after / 4);
    const auto evict_after = view_.committed.content->rules.evict_after();
    return std::min<interval>(options_->presence_every, evict_after / 4);
  }

  [[nodiscard]] monitor_context context_at(instant now, outbox& out) {
    return {options_->self.id, view_, signs_, now, tickets_, journal_, out};
  }

  /// Checks the committed roster for a removal that this node did not request.
  void check_own_membership(instant now, outbox& out) {
    if (has_been_listed() && !leaver_.has_begun())
      if (const auto why = mark_.loss(*view_.committed.content))
        note_eviction(*why, now, out);
  }

  void note_eviction(const failure& why, instant now, outbox& out) {
    if (!std::exchange(sent_away_, true)) {
      out.tell(understudy::sent_away{why.leader ? why.leader : view_.leader});
      announce_end(node_event::kind::evicted, view_.committed.index, why,
                   reentry_.decide(view_, true), out);
    }
    if (view_.leads || start_.state() == membership::failed)
      return; // a leader has to transfer leadership first
    start_.give_up(why);
    requests_.abandon(why, context_at(now, out));
  }

  void give_up(const std::optional<failure>& why, outbox& out) {
    if (!why)
      return;
    start_.give_up(*why);
    const bool again
        = why->code == errc::removed && reentry_.decide(view_, start_.newcomer().accepted());
    if (again)
      out.tell(understudy::sent_away{why->leader});
    announce_end(node_event::kind::enter_failed, {}, *why, again, out);
  }

  void announce_end(node_event::kind what, log_index at, const failure& why, bool enters_again,
                    outbox& out) const {
    out.tell(node_event{
        .what = what,
        .who = options_->self.id,
        .index = at,
        .code = why.code,
        .detail = enters_again ? "the cluster removed this node: it enters again under a new id"
                               : why.detail,
        .enters_again = enters_again});
  }

  /// Handles the first committed roster that lists this node.
  void arrive(outbox& out) {
    const auto* self = find(*view_.committed.content, options_->self.id);
    start_.arrived(*self, view_.committed, out);
    shown_ = true;
    out.tell(
        node_event{.what = node_event::kind::entered, .who = self->id, .index = self->entered});
  }

  std::shared_ptr<const monitor_inputs> options_;
  random_source random_;
  bootstrapper start_{options_};
  seat_asker asker_;
  std::optional<leadership> leadership_ = {}; ///< set while this node leads
  reminders reminders_ = {};
  leader_probe probe_{options_->election_timeout, options_->relays};
  admin_handler admin_;
  admin_sender requests_;
  leaver leaver_;
  settings_watch settings_watch_;
  version_watch version_watch_;
  detail::protocol_raise raise_{options_};
  detail::layout_watch layouts_ = {};
  leader_zone_keeper leader_zone_ = {};
  divergence_watch divergences_{options_->compares_digests, options_->accepts_replay,
                                options_->verdict};
  detail::end_watch ends_ = {};
  detail::silence_reporter silent_ = {};
  detail::voter_links links_ = {};
  detail::silences silences_ = {};
  detail::shutdowns shutdowns_ = {};
  term_number inherited_in_ = {}; ///< the last term in which `signs_` took over the `silences_`
  std::optional<stop_report> stop_report_ = {}; ///< the last one that this node made
  detail::lag_watch lag_{options_->lag_max};
  predecessor_wait predecessor_ = {};
  ticket_sequence tickets_;
  own_mark mark_;
  reentry reentry_{options_};
  signs_of_life signs_ = {};
  class journal journal_ = {};
  instant settled_ = {};
  core_view view_ = {};
  std::pair<failure, instant> refusal_ = {}; ///< see `membership_status`, and when it expires
  bool shown_ = false;                       ///< the committed roster has shown this node
  bool sent_away_ = false; ///< this node has learned that it was evicted or removed
};

} // namespace understudy
