// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a node out of service, permanently or until it restarts. The steps have a common time
/// limit (docs/reference/membership.md).
///
/// The remaining members can continue at every step. A node that leaves gives up its seat and its
/// place in the roster. A node that only stops keeps its place, but hands over leadership and
/// answers its open calls. If it steps aside, it first offers its seat (leaving/own_stop.hpp).

#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/administration/orders.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/leave_step.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/own_stop.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/shutdowns.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns true if no member other than `self` votes or is in line.
[[nodiscard]] inline bool is_last_member(const configuration& in, member_id self) {
  return std::ranges::none_of(in.members, [&](const member& m) {
    return m.id != self && (in_line(m) || has_vote(in, m.id));
  });
}

/// Returns true if other members are leaving too. They need the last member to answer their open
/// calls and to remove them from the roster.
[[nodiscard]] inline bool is_needed_by_leavers(const configuration& in, member_id self) {
  return std::ranges::any_of(
      in.members, [&](const member& m) { return m.id != self && m.status == standing::leaving; });
}

/// Runs the steps of a leave on the leaving node.
class leaver {
public:
  explicit leaver(std::shared_ptr<const monitor_inputs> options) : options_{std::move(options)} {}

  /// Begins to leave or to stop. A second call joins the first. A call after the end gets the
  /// result.
  void start(const leave_cluster& how, monitor_context s) {
    if (step_ == leave_step::ended)
      return s.out.tell(end_);
    if (step_ != leave_step::none)
      return;
    const auto limit = how.limit > interval{0} ? how.limit : options_->leave_limit;
    until_ = s.now + limit;
    offer_until_ = until_ - std::min(limit / 4, last_steps);
    leader_known_ = s.now;
    keeps_seat_ = how.steps_aside ? options_->self.durable : how.keep_seat;
    if (how.steps_aside)
      stop_.announce(s.now);
    shuts_down_ = keeps_seat_ && !how.steps_aside;
    show(shuts_down_ ? leave_step::hand_over : leave_step::announce, s);
  }

  [[nodiscard]] detail::own_stop& stop() { return stop_; }
  [[nodiscard]] const detail::own_stop& stop() const { return stop_; }

  void shutdown_confirmed_by(member_id who) { shutdown_.confirmed_by(who); }

  /// Records that all calls of this node are answered.
  void drained() { drained_ = true; }

  /// Records that the connection to `who` has ended.
  void lost(member_id who, const core_view& view, instant now) {
    if (who == view.leader)
      leader_lost_ = now;
  }

  /// Takes all steps that are possible now. `outside` is true if this node is not in the roster.
  /// `marked_before` is true if its mark is from an earlier process.
  void pump(monitor_context s, admin_sender& requests, const detail::silences& silent, bool outside,
            bool marked_before) {
    if (step_ == leave_step::none && !marked_before && is_marked(s))
      start({}, s); // an operator requested it at another node
    if (has_leader(s.view))
      leader_known_ = s.now;
    while (is_under_way()
           && (keeps_seat_ ? retreat(s, requests, silent) : advance(s, requests, outside)))
      ;
    if (!is_under_way())
      return;
    if (is_stranded(s, silent))
      return end(leave_outcome::kept_seat, "no leader is known: " + undone(s), s, requests);
    if (s.now >= until_)
      return end(leave_outcome::timed_out, undone(s), s, requests);
    s.out.wake(until_);
  }

  /// Returns true while this node transfers leadership, so that the next leader changes the voters.
  /// After `tries_max` attempts it returns false, and this node changes them itself.
  [[nodiscard]] bool is_handing_over() const { return tries_ > 0 && tries_ <= tries_max; }

  [[nodiscard]] leave_step step() const { return step_; }
  [[nodiscard]] bool has_begun() const { return step_ != leave_step::none; }
  [[nodiscard]] bool is_under_way() const { return has_begun() && step_ != leave_step::ended; }

private:
  static constexpr int tries_max = 5;
  /// Time at the end of the limit for handing over and draining, after a stop without a decision.
  static constexpr interval last_steps = std::chrono::seconds{1};
  /// Least time without a leader after which a durable node stops waiting. The other members have
  /// probably stopped too. The node keeps its place and its data for their return.
  static constexpr interval stranded_after = std::chrono::seconds{1};
  /// Replaces `stranded_after` for a node that only stops, which has to end within 2 s.
  static constexpr interval stops_after = std::chrono::milliseconds{500};

  /// Returns true if a leader is known. Other nodes may still report a disconnected leader for more
  /// than a second. So it counts again only after contact that is certainly later than the loss.
  [[nodiscard]] bool has_leader(const core_view& view) const {
    return view.leader
           && (leader_lost_ == instant{}
               || view.leader_known > leader_lost_ + options_->suspect_after);
  }

  /// Returns the time to allow for an election, which may need this node's vote.
  [[nodiscard]] interval election_time(const monitor_context& s) const {
    return 2 * options_->election_timeout + std::chrono::milliseconds{s.roster().rules.lease_ms};
  }

  /// Returns true if the node should stop waiting for a leader. Without any directory, it waits as
  /// long as a member is left to take over the data.
  [[nodiscard]] bool is_stranded(monitor_context& s, const detail::silences& silent) const {
    const auto& all = s.roster().members;
    const bool may_give_up = options_->self.durable
                             || (stop_.wants_mark(s)
                                 && (std::ranges::any_of(all, &member::durable)
                                     || std::ranges::none_of(all, in_line)));
    if (!may_give_up || has_leader(s.view)
        || (step_ == leave_step::announce && stop_.is_needed(s, silent)))
      return false;
    const bool needs_leader = !keeps_seat_ || step_ == leave_step::announce;
    const auto limit = needs_leader ? std::max(stranded_after, election_time(s)) : stops_after;
    s.out.wake(leader_known_ + limit);
    return s.now - leader_known_ >= limit;
  }

  [[nodiscard]] static bool is_marked(const monitor_context& s) {
    const auto* own = s.own_entry();
    return own && own->status == standing::leaving;
  }

  void enter(leave_step next, monitor_context& s, admin_sender& requests) {
    order_.withdraw(requests);
    retry_at_ = {};
    tries_ = 0;
    show(next, s);
  }

  void show(leave_step next, monitor_context& s) {
    step_ = next;
    const std::string name{to_string(next)};
    s.out.tell(
        node_event{.what = node_event::kind::leaving, .who = s.self, .detail = name, .step = next});
    s.note(decision::leave, s.self, name);
    if (next == leave_step::drain)
      s.out.tell(drain_calls{});
  }

  void end(leave_outcome how, std::string detail, monitor_context& s, admin_sender& requests) {
    order_.withdraw(requests);
    tries_ = 0;
    step_ = leave_step::ended;
    if (shuts_down_) // after a timeout, this is the first report
      shutdown_.report(*options_, s, {});
    end_.how = how;
    end_.detail = std::move(detail);
    end_.without_seat = stop_.is_without_seat(s);
    auto text = how == leave_outcome::left          ? std::string{"left"}
                : how == leave_outcome::last_member ? std::string{"last member"}
                : how == leave_outcome::timed_out   ? std::string{"timed out"}
                : end_.without_seat                 ? std::string{"stays a member without a seat"}
                                                    : std::string{"keeps its seat"};
    for (const auto& more : {end_.detail, end_.warning})
      if (!more.empty())
        text += ": " + more;
    s.note(decision::leave, s.self, text);
    s.out.tell(node_event{
        .what = node_event::kind::left, .who = s.self, .detail = std::move(text), .outcome = how});
    s.out.tell(end_);
  }

  /// Takes the open step of a node that only stops. Returns true if another step follows.
  bool retreat(monitor_context& s, admin_sender& requests, const detail::silences& silent) {
    if (step_ == leave_step::announce) {
      if (!stop_.settle(s) && s.now < offer_until_) {
        s.out.wake(offer_until_);
        return false;
      }
      enter(leave_step::hand_over, s, requests);
      return true;
    }
    if (step_ == leave_step::hand_over) {
      if (s.view.leads && tries_ <= tries_max && hand_over(s))
        return false;
      end_.warning = stop_.warning(s, silent);
      if (s.view.leader && !s.view.leads) // `evict_after_ms` counts from here
        s.out.send(s.view.leader, presence{});
      enter(leave_step::drain, s, requests);
      return true;
    }
    if (drained_ && is_refused_)
      end(leave_outcome::last_member, "no member is left to take over", s, requests);
    else if (drained_
             && (!shuts_down_ || shutdown_.report(*options_, s, silent) || s.now >= until_))
      end(leave_outcome::kept_seat, {}, s, requests);
    return false;
  }

  /// Takes the open step of a leave, if possible now. Returns true if another step follows.
  bool advance(monitor_context& s, admin_sender& requests, bool outside) {
    const auto* own = s.own_entry();
    if (step_ <= leave_step::hand_over && outside) { // nothing to hand over
      enter(leave_step::drain, s, requests);
      return true;
    }
    if (step_ > leave_step::hand_over && own && own->status == standing::present) {
      enter(leave_step::announce, s, requests); // its request to enter was granted after all
      return true;
    }
    if (step_ <= leave_step::hand_over && own && is_last_member(*s.view.newest.content, s.self)) {
      if (is_needed_by_leavers(*s.view.newest.content, s.self) && s.now < until_)
        return false;
      end(leave_outcome::last_member, "no member is left to take over", s, requests);
      return false;
    }
    switch (step_) {
    case leave_step::announce:
      if (!own || own->status == standing::present)
        return own && ask_for_mark(s, requests);
      enter(leave_step::hand_over, s, requests);
      return true;
    case leave_step::hand_over:
      if (!own || !is_relieved(s))
        return false;
      enter(leave_step::drain, s, requests);
      return true;
    case leave_step::drain:
      if (drained_)
        enter(leave_step::drop_out, s, requests);
      return drained_;
    case leave_step::drop_out:
      if (outside || ordered(drop_member{s.self}, s, requests))
        end(leave_outcome::left, {}, s, requests);
      return false;
    default:
      return false;
    }
  }

  /// Asks the leader for the `leaving` mark. The leader refuses if all members leave, and this node
  /// then only stops. Returns true in that case.
  bool ask_for_mark(monitor_context& s, admin_sender& requests) {
    const auto outcome
        = order_.pump(mark_member{s.self}, until_, options_->seat_retry, requests, s);
    if (!outcome || *outcome || outcome->error().code != errc::invalid_option)
      return false;
    keeps_seat_ = is_refused_ = true;
    enter(leave_step::drain, s, requests);
    return true;
  }

  /// Repeats an admin request. Returns true if it has just succeeded. `removed` counts as success,
  /// because a node outside the roster needs no mark or drop.
  bool ordered(order what, monitor_context& s, admin_sender& requests) {
    const auto outcome = order_.pump(std::move(what), until_, options_->seat_retry, requests, s);
    return outcome && (*outcome || outcome->error().code == errc::removed);
  }

  /// Returns true once this node neither leads nor votes. Until then, a leader hands over if it has
  /// a successor. The only voter is replaced first, and its core then hands over.
  bool is_relieved(monitor_context& s) {
    if (s.view.leads) {
      hand_over(s);
      return false;
    }
    tries_ = 0;
    const auto& newest = s.view.newest;
    return newest.index == s.view.committed.index && !newest.content->joint()
           && !has_vote(*newest.content, s.self);
  }

  /// Transfers leadership. Returns true if there is a successor.
  bool hand_over(monitor_context& s) {
    const auto to = best_successor(s.view, s.self);
    if (!to) {
      tries_ = 0;
      return false;
    }
    if (s.now >= retry_at_) {
      retry_at_ = s.now + options_->seat_retry;
      ++tries_;
      s.out.tell(transfer_leadership{to});
    }
    s.out.wake(retry_at_);
    return true;
  }

  [[nodiscard]] std::string undone(const monitor_context& s) const {
    std::string text{to_string(step_)};
    switch (step_) {
    case leave_step::announce:
      return text + (keeps_seat_ ? ": its seat is undecided" : ": the mark is not committed");
    case leave_step::hand_over:
      return text
             + (s.view.leads ? ": no member took over leadership"
                             : ": no member took over the vote");
    case leave_step::drain:
      return text + ": calls are open";
    default:
      return text + ": the roster still shows this node";
    }
  }

  std::shared_ptr<const monitor_inputs> options_;
  leave_step step_ = leave_step::none;
  detail::own_stop stop_{options_};
  detail::own_shutdown shutdown_ = {};
  instant until_ = {};
  instant offer_until_ = {};  ///< a node that steps aside waits no longer for the decision
  own_order order_ = {};      ///< for the open step
  instant retry_at_ = {};     ///< time of the next attempt to transfer leadership
  int tries_ = 0;             ///< attempts to transfer leadership
  instant leader_known_ = {}; ///< last time at which a leader was known
  instant leader_lost_ = {};
  bool keeps_seat_ = false; ///< the node only stops
  bool shuts_down_ = false; ///< it stops without offering its seat
  bool is_refused_ = false; ///< the leader refused the mark, because all members leave
  bool drained_ = false;
  leave_ended end_ = {};
};

} // namespace understudy
