// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Requests seats on listeners, and assigns them on the leader (S4, S8, S9).

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/spread.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/zone_failures.hpp>
#include <understudy/detail/engine/membership_monitor/entering/reminders.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan.hpp>
#include <understudy/detail/engine/membership_monitor/seats/sentences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Asks the leader for a seat while this listener may take one.
class seat_asker {
public:
  explicit seat_asker(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  void pump(monitor_context s, reminders& to_leader) {
    if (!s.view.leader || s.view.leads || !may_ask(s.view, s.now, s.out))
      return to_leader.end(reminder::of_seat);
    to_leader.repeat(reminder::of_seat, options_->seat_retry, seat_request{s.view.last}, s);
  }

private:
  /// Returns true if this node may ask for a seat. The committed configuration decides, as on every
  /// node. If the newest one already gives this node a seat, the node does not ask.
  [[nodiscard]] bool may_ask(const core_view& view, instant now, outbox& out) {
    const auto self = options_->self.id;
    const auto& known = *view.committed.content;
    auto first = claimants(known);
    if (first != waited_for_) {
      waited_for_ = std::move(first);
      waiting_since_ = now;
    }
    if (has_vote(*view.newest.content, self))
      return false;
    if (std::ranges::contains(waited_for_, self))
      return true;
    const auto passed_over = [&](member_id id) { return std::ranges::contains(waited_for_, id); };
    if (!std::ranges::contains(claimants(known, passed_over), self))
      return false;
    const auto patience_ends = waiting_since_ + options_->catch_up_limit;
    if (now >= patience_ends)
      return true;
    out.wake(patience_ends);
    return false;
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::vector<member_id> waited_for_ = {}; ///< members that may take the open seats first
  instant waiting_since_ = {};
};

/// Assigns seats on the leader. Has the core bring the claimants up to date, and changes the voters
/// when the plan requires it.
class seat_giver {
public:
  explicit seat_giver(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Records a member's request for a seat. `pump` decides on it.
  void asked(member_id from, const core_view& view) {
    const auto* who = find(*view.committed.content, from);
    if (who && in_line(*who) && !std::ranges::contains(asked_, from))
      asked_.push_back(from);
  }

  /// Takes the core's result of a change.
  void taken(const change_taken& what, instant now) {
    slot_.taken(what, now + options_->seat_retry);
  }

  /// Updates the plan and starts the next change of the voters. The core also brings `substitutes`
  /// up to date. While `busy` is true, another change is on its way to the core, and the voters
  /// stay. `delegated` lists the voters that the core will seat without a request. With
  /// `must_stay`, the core keeps the leadership during its snapshot. With `stop_is_due`, the
  /// seats of the stopping voters have to pass now.
  void pump(monitor_context s, const std::vector<member_id>& substitutes,
            const std::vector<member_id>& delegated, bool busy, bool must_stay,
            bool stop_is_due = false) {
    since_ = since_.value_or(s.now);
    has_decided_stops_ = false;
    patience_ = stop_is_due ? options_->catch_up_limit / 4 : options_->catch_up_limit;
    find_absent(s);
    refresh_claims(s);
    track(substitutes, times_a_member(s) || must_stay, s.out);
    wake_for_bounds(s);
    if (busy || !slot_.is_free(s.view, s.now, s.out))
      return;
    auto input = input_of(s);
    input.decides_stops = decides_stops(s, stop_is_due);
    auto next = plan(input);
    has_decided_stops_ = input.decides_stops && is_final(next.reason, s) && !awaits_majority(s);
    const bool is_delegated = next.reason == plan_reason::change && next.voters == delegated;
    if (next != last_ && !is_delegated)
      s.note(decision::plan, {}, text_of(next, s.roster()), sentence_of(next, s.roster()));
    last_ = std::move(next);
    if (last_->reason != plan_reason::change || is_delegated)
      return;
    s.out.tell(change_voters{
        .base = s.view.newest.index, .voters = last_->voters, .id = slot_.begin(s.tickets)});
  }

  /// Returns the newest plan, if there is one.
  [[nodiscard]] const std::optional<plan_result>& last() const { return last_; }

  /// Returns true if the stopping voters that still have their seats have to keep them.
  [[nodiscard]] bool has_decided_stops() const { return has_decided_stops_; }

  /// Returns the input of plan() for a forecast. It treats a listener with recent contact as ready,
  /// because listeners pull all the time.
  [[nodiscard]] plan_input supposed_input(const core_view& view, const signs_of_life& signs,
                                          instant now) const {
    auto in = input_of(view, signs, now);
    for (auto& one : in.outlooks) {
      if (detail::peer_of(view, one.id)) {
        one.asked = true;
        continue;
      }
      const bool heard
          = signs.is_alive(one.id, now - options_->presence_every - options_->suspect_after);
      one.asked = one.caught_up = one.in_contact = heard;
    }
    return in;
  }

private:
  struct claimant {
    member_id id;
    instant since;      ///< not caught up since then
    bool noted = false; ///< the journal shows that it was passed over
  };

  /// Returns true if `id` is absent, or has not caught up for `limit`.
  [[nodiscard]] bool has_missed(interval limit, member_id id, instant now) const {
    const auto found = std::ranges::find(claims_, id, &claimant::id);
    return (found != claims_.end() && now - found->since >= limit)
           || std::ranges::contains(absent_, id);
  }

  [[nodiscard]] bool passed_over(member_id id, instant now) const {
    return has_missed(patience_, id, now);
  }

  /// Updates `absent_`. A voter that stops cannot wait until a silent listener has missed
  /// `catch_up_limit`. An open seat does not wait either, because a dead voter that has lost its
  /// seat is the first in line.
  void find_absent(monitor_context& s) {
    absent_.clear();
    const auto& in = s.roster();
    if (std::ranges::none_of(in.members,
                             [&](const member& m) { return m.stopping && has_vote(in, m.id); })
        && !(detail::has_quick_seats(in) && open_seats(in) > 0))
      return;
    for (const auto& m : in.members) {
      if (m.id == s.self || !in_line(m) || has_vote(in, m.id))
        continue;
      if (detail::is_silent(*options_, s, m))
        absent_.push_back(m.id);
      else if (!detail::is_in_contact(s.view, m.id))
        s.out.wake(overdue_at(*options_, s, m) + interval{1});
    }
  }

  /// Returns true once a stop is due, or a stopping voter has ended. A new leader first waits for
  /// the replies of all voters, because the plan unseats those that are silent.
  [[nodiscard]] bool decides_stops(monitor_context& s, bool stop_is_due) const {
    const auto replies
        = [&](member_id id) { return id == s.self || detail::is_in_contact(s.view, id); };
    if (!stop_is_due && std::ranges::all_of(detail::stopping_voters(s.roster()), replies))
      return false;
    const auto all_have_replied = since_.value_or(s.now) + options_->suspect_after;
    if (s.now >= all_have_replied || std::ranges::all_of(s.roster().voters, replies))
      return true;
    s.out.wake(all_have_replied);
    return false;
  }

  /// Returns true if a plan with this reason expects no further change. A claimant that was passed
  /// over early may still take the seat.
  [[nodiscard]] bool is_final(plan_reason reason, const monitor_context& s) const {
    const auto passed
        = [&](member_id id) { return has_missed(options_->catch_up_limit, id, s.now); };
    return reason == plan_reason::awaits_claimants ? claimants(s.roster(), passed).empty()
                                                   : is_at_rest(reason);
  }

  /// Returns true if the stops would cost the majority, but silent members may still save it.
  [[nodiscard]] bool awaits_majority(const monitor_context& s) const {
    const auto replies
        = [&](member_id id) { return id == s.self || detail::is_in_contact(s.view, id); };
    const auto may_run = [&](member_id id) { return !is_lost(id, s.view, s.signs, s.now); };
    return !detail::remainder_has_majority(s.roster(), replies)
           && detail::remainder_suffices(s.roster(), may_run);
  }

  /// Returns true if a member's process has ended, or its silence is too long for a pause.
  [[nodiscard]] bool is_lost(member_id id, const core_view& view, const signs_of_life& signs,
                             instant now) const {
    return id != options_->self.id && !detail::is_in_contact(view, id)
           && (signs.has_ended(id)
               || signs.was_silent(id, now - view.newest.content->rules.evict_after()));
  }

  /// Returns the time until which the zone of `who` must not replace a healthy voter.
  [[nodiscard]] static instant held_until(const member& who, const core_view& view) {
    return view.founded_at + held_back_until(*view.newest.content, who.zone).since_founding;
  }

  /// Updates `invited_`: the first listener that may restore the spread, and those passed over.
  void invite_for_spread(monitor_context& s) {
    invited_.clear();
    const auto& known = *s.view.committed.content;
    for (const auto id : spread_claimants(known)) {
      if (const auto until = held_until(*find(known, id), s.view); s.now < until) {
        s.out.wake(until);
        continue;
      }
      if (id == s.self) // the leader needs no replication, and the plan knows if it is fit
        continue;
      invited_.push_back(id);
      if (!passed_over(id, s.now))
        return;
    }
  }

  /// Updates `claims_`: the members that may take a seat, and those passed over.
  void refresh_claims(monitor_context& s) {
    const auto passed = [&](member_id id) { return passed_over(id, s.now); };
    bool any_passed = !absent_.empty();
    for (auto& c : claims_) {
      if ((c.id == options_->self.id && !s.view.unfit) || detail::is_caught_up(s.view, c.id)) {
        c.since = s.now;
        c.noted = false;
      }
      const bool is_relayed = needs_relay(c.id, options_->election_timeout, s);
      if (is_relayed)
        c.since = std::min(c.since, s.now - options_->catch_up_limit);
      any_passed = any_passed || passed(c.id);
      if (passed(c.id) && !std::exchange(c.noted, true))
        s.note(decision::passed_over, c.id,
               formatted("{}{}, so the next in line may take the seat", s.label(c.id),
                         is_relayed ? " reaches the leader only through another member"
                                    : " has not caught up for " + in_ms(s.now - c.since)));
    }
    const auto& known = *s.view.committed.content;
    auto may = claimants(known, passed);
    invite_for_spread(s);
    may.insert(may.end(), invited_.begin(), invited_.end());
    const bool open = open_seats(known) > 0;
    std::erase_if(claims_, [&](const claimant& c) {
      const auto* who = find(known, c.id);
      const bool stands = who && in_line(*who) && !std::ranges::contains(known.voters, c.id);
      return !std::ranges::contains(may, c.id) && !(open && stands && passed(c.id));
    });
    for (auto id : may)
      if (!std::ranges::contains(claims_, id, &claimant::id))
        claims_.push_back({id, s.now});
    if (any_passed) // only the next in line would ask, and only after `catch_up_limit`
      for (auto id : may)
        asked(id, s.view);
    for (const auto& c : claims_)
      if (!passed(c.id))
        s.out.wake(c.since + patience_);
  }

  /// Returns true if a member is marked, silent or claims a seat, until all time limits of this
  /// leadership have had the time to pass.
  [[nodiscard]] bool times_a_member(const monitor_context& s) const {
    const auto since = since_.value_or(s.now);
    const auto& roster = *s.view.newest.content;
    const auto longest = roster.rules.evict_after()
                         + std::max(2 * options_->leave_limit, options_->catch_up_limit);
    if (s.now - since > longest)
      return false;
    const auto recently
        = std::max(since + interval{1}, s.now - options_->presence_every - options_->suspect_after);
    return !claims_.empty() || std::ranges::any_of(roster.members, [&](const member& m) {
      return m.id != s.self && (m.status != standing::present || !s.signs.is_alive(m.id, recently));
    });
  }

  /// Tells the core which members to bring up to date: those that asked and may still get a seat,
  /// the `substitutes`, and those that may restore the spread.
  void track(const std::vector<member_id>& substitutes, bool is_timing, outbox& out) {
    std::erase_if(asked_,
                  [&](member_id id) { return !std::ranges::contains(claims_, id, &claimant::id); });
    auto all = asked_;
    for (const auto* unasked : {&substitutes, &std::as_const(invited_)})
      for (auto id : *unasked)
        if (!std::ranges::contains(all, id))
          all.push_back(id);
    if (tracked_ && tracked_->claimants == all && tracked_->asking == asked_
        && tracked_->times_a_member == is_timing)
      return;
    tracked_ = track_members{std::move(all), asked_, is_timing};
    out.tell(*tracked_);
  }

  /// Wakes at the end of each leaving voter's time limit, because no message marks it.
  void wake_for_bounds(monitor_context& s) const {
    for (auto id : s.view.newest.content->voters)
      if (const auto since = s.signs.leaving_since(id); since && !is_overdue(*since, s.now))
        s.out.wake(*since + options_->leave_limit);
  }

  [[nodiscard]] bool is_overdue(instant since, instant now) const {
    return now - since >= options_->leave_limit;
  }

  [[nodiscard]] plan_input input_of(const monitor_context& s) const {
    return input_of(s.view, s.signs, s.now);
  }

  /// Returns the input of plan(), with the members in roster order.
  [[nodiscard]] plan_input input_of(const core_view& view, const signs_of_life& signs,
                                    instant now) const {
    plan_input in{.self = options_->self.id,
                  .newest = view.newest.content,
                  .committed = view.committed.index == view.newest.index,
                  .term_committed = view.term_committed,
                  .self_unfit = view.unfit};
    const bool evicts_late = in.newest->rules.evict_after() > detail::restart_time;
    for (const auto& m : view.newest.content->members) {
      const auto* peer = detail::peer_of(view, m.id);
      const auto leaving = signs.leaving_since(m.id);
      in.outlooks.push_back(
          {.id = m.id,
           .asked = std::ranges::contains(asked_, m.id),
           .caught_up = peer && peer->caught_up,
           .in_contact = peer && peer->in_contact,
           .passed_over = passed_over(m.id, now),
           .overdue = leaving && is_overdue(*leaving, now),
           .held_back = now < held_until(m, view),
           .lost = peer && is_lost(m.id, view, signs, now),
           .away = evicts_late && signs.was_silent(m.id, now - detail::restart_time)});
    }
    return in;
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::vector<member_id> asked_ = {};   ///< in the order of their requests
  std::vector<member_id> invited_ = {}; ///< these do not ask, because no seat is open
  std::vector<member_id> absent_ = {};  ///< the silent listeners, while a seat has to pass
  std::vector<claimant> claims_ = {};
  interval patience_ = options_->catch_up_limit; ///< for a claimant; shorter while a stop waits
  std::optional<track_members> tracked_ = {};    ///< the last lists sent to the core
  std::optional<instant> since_ = {};            ///< start of this leadership
  change_slot slot_ = {};
  std::optional<plan_result> last_ = {};
  bool has_decided_stops_ = false;
};

} // namespace understudy
