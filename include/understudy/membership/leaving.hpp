// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a node out of service, step by step and within a limit: for good, or only until it starts
/// again (docs/membership.md).
///
/// At no step do the remaining members lack anything that they need. A node that leaves gives up
/// its seat and its place in the roster. A node that only stops hands over leadership, answers its
/// open calls and keeps both.

#include <understudy/core/outbox.hpp>
#include <understudy/membership/handing_over.hpp>
#include <understudy/membership/leave_step.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/membership/orders.hpp>
#include <understudy/membership/scene.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/seats.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Whether nobody could take over from `self`: no other votes, or stands in line.
[[nodiscard]] inline bool is_last_member(const configuration& in, member_id self) {
  return std::ranges::none_of(in.members, [&](const member& m) {
    return m.id != self && (in_line(m) || has_vote(in, m.id));
  });
}

/// Whether others are on their way out as well. They need whoever is last, to answer what they have
/// open and to take them from the roster.
[[nodiscard]] inline bool is_needed_by_leavers(const configuration& in, member_id self) {
  return std::ranges::any_of(
      in.members, [&](const member& m) { return m.id != self && m.status == standing::leaving; });
}

/// The leaving node's side.
class leaver {
public:
  explicit leaver(std::shared_ptr<const monitor_options> options) : options_{std::move(options)} {}

  /// Begins to leave, or with `keep_seat` only to stop. A second call joins the first, and one that
  /// comes after the end gets the result.
  void start(interval limit, bool keep_seat, scene s) {
    if (step_ == leave_step::ended)
      return s.out.tell(end_);
    if (step_ != leave_step::none)
      return;
    until_ = s.now + (limit > interval{0} ? limit : options_->leave_limit);
    leader_known_ = s.now;
    keeps_seat_ = keep_seat;
    show(keep_seat ? leave_step::hand_over : leave_step::announce, s);
  }

  /// All calls of this node are answered.
  void drained() { drained_ = true; }

  /// The connection to `who` has ended.
  void lost(member_id who, const core_view& view, instant now) {
    if (who == view.leader)
      leader_lost_ = now;
  }

  /// Takes all steps that can be taken now. `outside`: this node is not in the roster.
  /// `marked_before`: its mark is from an earlier process.
  void pump(scene s, order_desk& desk, bool outside, bool marked_before = false) {
    if (step_ == leave_step::none && !marked_before && is_marked(s))
      start({}, false, s); // an operator ordered it at another node
    if (has_leader(s.view))
      leader_known_ = s.now;
    while (is_under_way() && (keeps_seat_ ? retreat(s, desk) : advance(s, desk, outside)))
      ;
    if (!is_under_way())
      return;
    if (is_stranded(s))
      return end(leave_outcome::kept_seat, "no leader is known: " + undone(s), s, desk);
    if (s.now >= until_)
      return end(leave_outcome::timed_out, undone(s), s, desk);
    s.out.wake(until_);
  }

  /// Whether leadership is being handed over: the change of the voters is better left to whoever
  /// leads then. Not for ever: it is the way out if nobody can be brought to lead.
  [[nodiscard]] bool is_handing_over() const { return tries_ > 0 && tries_ <= tries_max; }

  [[nodiscard]] leave_step step() const { return step_; }
  [[nodiscard]] bool has_begun() const { return step_ != leave_step::none; }
  [[nodiscard]] bool is_under_way() const { return has_begun() && step_ != leave_step::ended; }

private:
  static constexpr int tries_max = 5;
  /// Time without a leader after which a durable node stops waiting for one: the other members have
  /// probably stopped as well, and its place and its data are there when they return.
  static constexpr interval stranded_after = std::chrono::seconds{1};
  /// The same for a node that only stops, which has to end within 2 s.
  static constexpr interval stops_after = std::chrono::milliseconds{500};

  /// After the loss of the connection, other nodes may still name the leader for more than a
  /// second. It counts again only when it has given a sign that is certainly later.
  [[nodiscard]] bool has_leader(const core_view& view) const {
    return view.leader
           && (leader_lost_ == instant{}
               || view.leader_known > leader_lost_ + options_->suspect_after);
  }

  [[nodiscard]] bool is_stranded(scene& s) const {
    if (!options_->self.durable || has_leader(s.view))
      return false;
    const auto limit = keeps_seat_ ? stops_after : stranded_after;
    s.out.wake(leader_known_ + limit);
    return s.now - leader_known_ >= limit;
  }

  [[nodiscard]] static const member* own_entry(const scene& s) {
    const auto& known = s.view.committed.content;
    return known ? find(*known, s.self) : nullptr;
  }

  [[nodiscard]] static bool is_marked(const scene& s) {
    const auto* own = own_entry(s);
    return own && own->status == standing::leaving;
  }

  void enter(leave_step next, scene& s, order_desk& desk) {
    order_.withdraw(desk);
    retry_at_ = {};
    tries_ = 0;
    show(next, s);
  }

  void show(leave_step next, scene& s) {
    step_ = next;
    const std::string name{to_string(next)};
    s.out.tell(
        node_event{.what = node_event::kind::leaving, .who = s.self, .detail = name, .step = next});
    s.note(decision::leave, s.self, name);
    if (next == leave_step::drain)
      s.out.tell(drain_calls{});
  }

  void end(leave_outcome how, std::string detail, scene& s, order_desk& desk) {
    order_.withdraw(desk);
    tries_ = 0;
    step_ = leave_step::ended;
    end_ = {how, std::move(detail)};
    auto text = how == leave_outcome::left          ? std::string{"left"}
                : how == leave_outcome::last_member ? std::string{"last member"}
                : how == leave_outcome::kept_seat   ? std::string{"keeps its seat"}
                                                    : std::string{"timed out"};
    if (!end_.detail.empty())
      text += ": " + end_.detail;
    s.note(decision::leave, s.self, text);
    s.out.tell(node_event{
        .what = node_event::kind::left, .who = s.self, .detail = std::move(text), .outcome = how});
    s.out.tell(end_);
  }

  /// Takes the open step of a node that only stops. Returns whether another one follows.
  bool retreat(scene& s, order_desk& desk) {
    if (step_ == leave_step::hand_over) {
      if (s.view.leads && tries_ <= tries_max && hand_over(s))
        return false;
      enter(leave_step::drain, s, desk);
      return true;
    }
    if (drained_ && is_refused_)
      end(leave_outcome::last_member, "nobody is left to take over", s, desk);
    else if (drained_)
      end(leave_outcome::kept_seat, {}, s, desk);
    return false;
  }

  /// Takes the open step, if that can be done now. Whether there is another one to look at.
  bool advance(scene& s, order_desk& desk, bool outside) {
    const auto* own = own_entry(s);
    if (step_ <= leave_step::hand_over && outside) { // nothing to give away
      enter(leave_step::drain, s, desk);
      return true;
    }
    if (step_ > leave_step::hand_over && own && own->status == standing::present) {
      enter(leave_step::announce, s, desk); // its request to enter was granted after all
      return true;
    }
    if (step_ <= leave_step::hand_over && own && is_last_member(*s.view.newest.content, s.self)) {
      if (is_needed_by_leavers(*s.view.newest.content, s.self) && s.now < until_)
        return false;
      end(leave_outcome::last_member, "nobody is left to take over", s, desk);
      return false;
    }
    switch (step_) {
    case leave_step::announce:
      if (!own || own->status == standing::present)
        return own && ask_for_mark(s, desk);
      enter(leave_step::hand_over, s, desk);
      return true;
    case leave_step::hand_over:
      if (!own || !is_relieved(s))
        return false;
      enter(leave_step::drain, s, desk);
      return true;
    case leave_step::drain:
      if (drained_)
        enter(leave_step::drop_out, s, desk);
      return drained_;
    case leave_step::drop_out:
      if (outside || ordered(drop_member{s.self}, s, desk))
        end(leave_outcome::left, {}, s, desk);
      return false;
    default:
      return false;
    }
  }

  /// Asks the leader for the mark, which the roster then shows. The leader refuses if all members
  /// leave: then this one only stops. Returns whether it does.
  bool ask_for_mark(scene& s, order_desk& desk) {
    const auto outcome = order_.pump(mark_member{s.self}, until_, options_->seat_retry, desk, s);
    if (!outcome || *outcome || outcome->error().code != errc::invalid_option)
      return false;
    keeps_seat_ = is_refused_ = true;
    enter(leave_step::drain, s, desk);
    return true;
  }

  /// Gives an order again and again; whether it was carried out just now. A node that the roster
  /// does not show any more has nothing left to be marked or dropped.
  bool ordered(order what, scene& s, order_desk& desk) {
    const auto outcome = order_.pump(std::move(what), until_, options_->seat_retry, desk, s);
    return outcome && (*outcome || outcome->error().code == errc::removed);
  }

  /// Whether others have leadership and vote. Until then, a leader hands over if there is somebody
  /// to lead; one that votes alone is replaced first, and its core hands over then.
  bool is_relieved(scene& s) {
    if (s.view.leads) {
      hand_over(s);
      return false;
    }
    tries_ = 0;
    const auto& newest = s.view.newest;
    return newest.index == s.view.committed.index && !newest.content->joint()
           && !has_vote(*newest.content, s.self);
  }

  /// Passes leadership on. Returns whether there is a member to pass it to.
  bool hand_over(scene& s) {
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

  [[nodiscard]] std::string undone(const scene& s) const {
    std::string text{to_string(step_)};
    switch (step_) {
    case leave_step::announce:
      return text + ": the mark is not committed";
    case leave_step::hand_over:
      return text
             + (s.view.leads ? ": nobody took over leadership" : ": nobody took over the vote");
    case leave_step::drain:
      return text + ": calls are open";
    default:
      return text + ": the roster still shows this node";
    }
  }

  std::shared_ptr<const monitor_options> options_;
  leave_step step_ = leave_step::none;
  instant until_ = {};
  own_order order_ = {};      ///< for the open step
  instant retry_at_ = {};     ///< leadership is handed over
  int tries_ = 0;             ///< to do so
  instant leader_known_ = {}; ///< when there was a leader last
  instant leader_lost_ = {};
  bool keeps_seat_ = false; ///< it only stops
  bool is_refused_ = false; ///< since all others leave as well
  bool drained_ = false;
  leave_ended end_ = {};
};

} // namespace understudy
