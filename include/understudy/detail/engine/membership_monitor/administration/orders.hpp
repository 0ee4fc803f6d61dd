// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends admin requests from any node to the leader.
///
/// A request keeps its number until the leader replies. The node repeats it to the same leader, and
/// sends it to a new leader immediately. A lost message therefore only causes a delay.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/membership_monitor/administration/admin_handler.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Sends the admin requests of an operator at this node, and of the node itself.
class admin_sender {
public:
  explicit admin_sender(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Takes an operator's request.
  void take(local_order& what, monitor_context s) {
    if (open_.size() >= admin_handler::orders_max)
      return s.out.tell(order_done{
          what.id, fail(errc::overloaded, "too many admin requests are open: try again later")});
    const bool given = what.deadline > instant{};
    open_.push_back({.id = s.tickets.next(),
                     .caller = what.id,
                     .own = false,
                     .what = std::move(what.what),
                     .deadline = given ? what.deadline : s.now + options_->order_patience});
  }

  /// Takes a request of this node. `result` returns the outcome.
  [[nodiscard]] ticket submit(order what, instant deadline, monitor_context s) {
    open_.push_back({.id = s.tickets.next(),
                     .caller = {},
                     .own = true,
                     .what = std::move(what),
                     .deadline = deadline});
    return open_.back().id;
  }

  /// Moves out the outcome of the node's own request; none while it is open.
  [[nodiscard]] std::optional<expected<log_index>> result(ticket id) {
    const auto found = results_.find(id);
    if (found == results_.end())
      return std::nullopt;
    auto outcome = std::move(found->second);
    results_.erase(found);
    return outcome;
  }

  /// Drops the node's own request and its outcome.
  void withdraw(ticket id) {
    std::erase_if(open_, [&](const open_order& o) { return o.id == id; });
    results_.erase(id);
  }

  /// Takes the reply of a node that received the request as the leader. A refusal proves nothing
  /// about other terms: a repeated eviction is refused because the first one has succeeded.
  void answered(member_id from, ticket id, const expected<log_index>& outcome, monitor_context s) {
    const auto found = std::ranges::find(open_, id, &open_order::id);
    if (found == open_.end() || !std::ranges::contains(found->asked, from))
      return;
    if (!outcome && outcome.error().code == errc::not_leader)
      return; // the request is sent again, or to the next leader
    finish(*found, found->crossed_terms ? in_doubt(*found, outcome) : outcome, s);
    open_.erase(found);
  }

  /// Sends the due requests, to `handler` if this node leads, and ends those that are out of time.
  /// With a `relay`, they travel through that member.
  void pump(monitor_context s, admin_handler& handler, member_id relay = {}) {
    std::erase_if(open_, [&](const open_order& one) { return is_over(one, s); });
    for (auto& one : open_) {
      send(one, s, handler, relay);
      s.out.wake(one.deadline);
      if (s.view.leader && !s.view.leads)
        s.out.wake(one.next);
    }
  }

  /// Takes the replies of `handler` to this node.
  void collect(monitor_context s, admin_handler& handler) {
    for (const auto& r : handler.take_own())
      answered(s.self, r.id, r.outcome, s);
  }

  /// Ends all requests of operators, because this node can no longer send any.
  void abandon(const failure& why, monitor_context s) {
    for (auto& one : open_)
      if (!one.own)
        finish(one, one.sent_to() ? fail(errc::outcome_unknown, why.detail) : std::unexpected{why},
               s);
    std::erase_if(open_, [](const open_order& o) { return !o.own; });
  }

private:
  struct open_order {
    ticket id;     ///< sent with the request
    ticket caller; ///< the caller's number for the request
    bool own;
    order what;
    instant deadline;
    std::vector<member_id> asked = {}; ///< newest last; any of them may still reply
    term_number term = {};
    instant next = {};
    bool crossed_terms = false; ///< was sent in more than one term

    [[nodiscard]] member_id sent_to() const { return asked.empty() ? member_id{} : asked.back(); }
  };

  /// Sends the request if it is due.
  void send(open_order& one, monitor_context& s, admin_handler& handler, member_id relay) {
    const auto leader = s.view.leader;
    if (!leader || (one.sent_to() == leader && one.term == s.view.term && s.now < one.next))
      return;
    one.crossed_terms = one.crossed_terms || (one.sent_to() && one.term != s.view.term);
    if (one.sent_to() != leader)
      one.asked.push_back(leader);
    one.term = s.view.term;
    one.next = s.now + options_->seat_retry;
    if (s.view.leads)
      handler.take(s.self, one.id, one.what, s);
    else if (relay && relay != leader)
      s.out.send(relay, relayed{.peer = leader, .what = order_request{one.id, one.what}});
    else
      s.out.send(leader, order_request{one.id, one.what});
  }

  /// Returns the result of a request that an earlier attempt may have executed. The node's own
  /// tasks get the refusal, because they read the effect from the roster.
  [[nodiscard]] static expected<log_index> in_doubt(const open_order& one,
                                                    const expected<log_index>& last) {
    if (last || one.own)
      return last;
    return fail(errc::outcome_unknown,
                last.error().detail + ". An earlier leader may have executed the request");
  }

  /// Returns true if the request is done. A transfer is done when another node leads, and every
  /// request at its deadline.
  [[nodiscard]] bool is_over(const open_order& one, monitor_context& s) {
    const auto* t = std::get_if<transfer_leadership>(&one.what);
    const auto leader = s.view.leader;
    if (t && one.sent_to() && leader && leader != one.sent_to() && (!t->to || leader == t->to)) {
      finish(one, s.view.committed.index, s);
      return true;
    }
    if (s.now < one.deadline)
      return false;
    finish(
        one,
        one.sent_to()
            ? fail(errc::outcome_unknown,
                   describe(one.what, s.roster())
                       + ": no reply in time. It may have taken effect. You can safely repeat it")
            : fail(errc::no_leader, describe(one.what, s.roster()) + ": no leader was available"),
        s);
    return true;
  }

  void finish(const open_order& one, expected<log_index> outcome, monitor_context& s) {
    if (!one.own)
      return s.out.tell(order_done{one.caller, std::move(outcome)});
    results_.insert_or_assign(one.id, std::move(outcome));
    s.out.wake(s.now); // so that the owner reads the result
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::vector<open_order> open_ = {};
  std::map<ticket, expected<log_index>> results_ = {};
};

/// A request of the node itself. The node repeats it after a pause until it succeeds.
class own_order {
public:
  /// Sends the request when it is due. Returns the outcome as soon as it is known.
  [[nodiscard]] std::optional<expected<log_index>>
  pump(order what, instant deadline, interval pause, admin_sender& sender, monitor_context s) {
    if (!id_ && s.now >= next_)
      id_ = sender.submit(std::move(what), deadline, s);
    auto outcome = sender.result(id_);
    if (outcome) {
      id_ = {};
      next_ = s.now + pause;
    }
    if (!id_ && !(outcome && *outcome))
      s.out.wake(next_);
    return outcome;
  }

  /// Drops the request and its outcome. The reply may have been lost.
  void withdraw(admin_sender& sender) {
    sender.withdraw(id_);
    *this = {};
  }

private:
  ticket id_ = {}; ///< the open request
  instant next_ = {};
};

} // namespace understudy
