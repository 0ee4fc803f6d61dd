// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Validates and executes admin requests on the leader.
///
/// The leader replies when the configuration with the change is committed. A repeated request gets
/// the same reply. The leader refuses an invalid request immediately, and gives the reason.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/handing_over.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

namespace detail {

/// Describes each kind of admin request. A kind without a text does not compile.
struct order_text {
  const configuration& now;

  std::string operator()(const mark_member& m) const {
    return (m.status == standing::evicted   ? "evict "
            : m.status == standing::leaving ? "mark as leaving "
                                            : "mark as present ")
           + label_of(now, m.who);
  }
  std::string operator()(const pin_member& p) const {
    return (p.pinned ? "pin " : "unpin ") + label_of(now, p.who);
  }
  std::string operator()(const drop_member& d) const { return "drop " + label_of(now, d.who); }
  std::string operator()(const set_rules&) const { return "replace the settings"; }
  std::string operator()(const amend_rules& a) const {
    std::string values;
    for (const auto& row : setting_table)
      if (const auto found = std::ranges::find(a.values, row.name, &setting_value::name);
          found != a.values.end())
        values += formatted(" {}={}", found->name, found->value);
    return "change the settings" + values;
  }
  std::string operator()(const transfer_leadership& t) const {
    return "transfer leadership to " + (t.to ? label_of(now, t.to) : "any voter");
  }
  std::string operator()(const declare_versions& v) const {
    if (v.protocol_version == declare_versions::of_layout)
      return "record the types of " + label_of(now, v.who);
    return formatted("record that {} knows version {} of the state machine", label_of(now, v.who),
                     v.machine_version);
  }
  std::string operator()(const use_machine_version& v) const {
    return formatted("use version {} of the state machine", v.version);
  }
  std::string operator()(const use_protocol_version& v) const {
    return formatted("use version {} of the protocol", v.version);
  }
  std::string operator()(const declare_zone& z) const {
    return formatted("record that {} is in {}", label_of(now, z.who), checked_label(z.zone));
  }
  std::string operator()(const prefer_leader_zone& z) const {
    return "prefer a leader in " + (z.zone.empty() ? "any zone" : checked_label(z.zone));
  }

  /// The journal gets the text before the request is validated.
  static std::string checked_label(const std::string& zone) {
    return validate_zone(zone) ? zone_label(zone) : "a zone with an invalid name";
  }
};

} // namespace detail

/// Returns a human-readable description of an admin request.
[[nodiscard]] inline std::string describe(const order& what, const configuration& now) {
  return std::visit(detail::order_text{now}, what);
}

/// Returns the roster change that executes an admin request; none for a transfer.
[[nodiscard]] inline std::optional<roster_change> roster_change_of(const order& what) {
  if (const auto* m = std::get_if<mark_member>(&what))
    return mark_member{m->who, m->status, m->status == standing::evicted};
  return std::visit(
      [](const auto& one) -> std::optional<roster_change> {
        if constexpr (std::is_convertible_v<decltype(one), roster_change>)
          return one;
        else
          return std::nullopt;
      },
      what);
}

/// Returns an error if the leader, `self`, cannot execute a request from `from` on the newest
/// configuration.
[[nodiscard]] inline expected<void> judge(const order& what, member_id from, member_id self,
                                          const configuration& now) {
  if (!find(now, from))
    return fail(errc::removed,
                label_of(now, from) + " is not in the roster: use another node for admin requests");
  if (const auto* t = std::get_if<transfer_leadership>(&what)) {
    const auto line = detail::sitting(now);
    if (t->to == self || std::ranges::contains(line, t->to))
      return {};
    if (t->to)
      return fail(errc::invalid_option,
                  label_of(now, t->to) + " cannot lead: choose a voter without a mark or pin");
    if (std::ranges::all_of(line, [&](member_id id) { return id == self; }))
      return fail(errc::invalid_option, "no other voter can take over leadership");
    return {};
  }
  if (const auto* m = std::get_if<mark_member>(&what);
      m && m->status == standing::evicted && m->who == from)
    return fail(errc::invalid_option,
                label_of(now, from) + " cannot evict itself: let it leave instead");
  if (const auto* v = std::get_if<declare_versions>(&what); v && v->who != from)
    return fail(errc::invalid_option,
                "only " + label_of(now, v->who) + " can declare the versions that its build knows");
  if (const auto* z = std::get_if<declare_zone>(&what); z && z->who != from)
    return fail(errc::invalid_option, "only " + label_of(now, z->who) + " can declare its zone");
  if (const auto* d = std::get_if<drop_member>(&what)) {
    const auto* who = find(now, d->who);
    if (who && d->who != from && who->status != standing::evicted)
      return fail(errc::invalid_option,
                  "only " + label_of(now, d->who) + " can drop itself, because it is not evicted");
    if (who && who->status == standing::present)
      return fail(errc::invalid_option,
                  label_of(now, d->who)
                      + " is neither leaving nor evicted, so it stays in the roster");
  }
  const auto next = apply(now, *roster_change_of(what), {});
  if (!next)
    return std::unexpected{next.error()};
  if (seats(*next).count == 0 && seats(now).count > 0)
    return fail(errc::invalid_option, "no member would remain that may vote");
  return {};
}

/// Returns true if a member other than those in `leavers` is in line, so that the cluster continues
/// without them. A member that was silent for `evict_after` does not count. A paused member counts,
/// so the last member to leave may take the data with it.
[[nodiscard]] inline bool is_anyone_left(const std::vector<member_id>& leavers,
                                         monitor_context& s) {
  const auto& now = *s.view.newest.content;
  const auto silence_max = now.rules.evict_after();
  return std::ranges::any_of(now.members, [&](const member& m) {
    if (!in_line(m) || std::ranges::contains(leavers, m.id))
      return false;
    return m.id == s.self
           || (!s.signs.is_gone(m, s.now) && s.now - s.signs.last(m.id) <= silence_max);
  });
}

/// Admin requests from their arrival to the reply.
///
/// The leader holds a request to leave for a moment. If all members leave at the same time, the
/// marks would otherwise pass the seats from one member to the next. The last member would then
/// have the only copy of the data. So if no member would remain, the leader refuses all these
/// requests.
class admin_handler {
public:
  static constexpr std::size_t orders_max = 256; ///< maximum of open requests, and of replies kept

  explicit admin_handler(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Refuses new versions unless `why` is empty.
  void hold_switch(std::string why) { why_no_switch_ = std::move(why); }

  /// Takes a request from the monitor of a member, which may be this node.
  void take(member_id from, ticket id, order what, monitor_context s) {
    if (!s.view.leads || !s.view.newest.content)
      return send({from, id, fail(errc::not_leader, {}, s.view.leader)}, s);
    begin_term(s.view);
    const auto same = [&](const auto& one) { return one.from == from && one.id == id; };
    if (const auto old = std::ranges::find_if(done_, same); old != done_.end())
      return send(*old, s); // the reply was lost
    if (std::ranges::any_of(open_, same))
      return; // a retry: the reply follows
    if (open_.size() >= orders_max)
      return send(
          {from, id, fail(errc::overloaded, "too many admin requests are open: try again later")},
          s);
    s.note(decision::instruction, from, s.label(from) + " requests: " + describe(what, s.roster()));
    if (!why_no_switch_.empty()
        && (std::holds_alternative<use_machine_version>(what)
            || std::holds_alternative<use_protocol_version>(what)))
      return answer(from, id,
                    fail(errc::rejected,
                         formatted("{}: first replace the wrong member. If only an order or a "
                                   "cache differs, start the leader with --accept-replay {}",
                                   why_no_switch_, detail::build_digest())),
                    s);
    complete_versions(what, *s.view.newest.content);
    if (auto good = judge(what, from, s.self, *s.view.newest.content); !good)
      return answer(from, id, std::unexpected{good.error()}, s);
    if (const auto* t = std::get_if<transfer_leadership>(&what))
      return begin_transfer(from, id, t->to, s);
    open_.push_back({.from = from, .id = id});
    if (const auto* m = std::get_if<mark_member>(&what); m && m->status == standing::leaving) {
      open_.back().leaver = m->who;
      open_.back().held_until = s.now + leaves_held_max;
      for (auto& one : open_)
        if (one.leaver)
          one.next = std::min(one.held_until, s.now + leaves_held);
      return;
    }
    carry_out(open_.back(), *roster_change_of(what), s);
  }

  /// Takes the core's result of a change. Returns true if the change belongs to an admin request.
  bool taken(const change_taken& what, monitor_context s) {
    const auto found = std::ranges::find(open_, what.id, &open_order::change);
    if (!what.id || found == open_.end())
      return false;
    found->change = {};
    if (what.index) {
      found->at = *what.index;
      return true;
    }
    const auto over = *found;
    open_.erase(found);
    if (what.index.error().code == errc::not_leader)
      send({over.from, over.id, std::unexpected{what.index.error()}}, s);
    else
      answer(over.from, over.id, std::unexpected{what.index.error()}, s);
    return true;
  }

  /// Replies to the requests whose change is committed, and continues a transfer. When the term or
  /// the leadership ends, the node drops the other requests, because it cannot know their outcome.
  /// Their senders repeat them.
  void pump(monitor_context s) {
    begin_term(s.view);
    decide_leaves(s);
    for (std::size_t i = 0; i < open_.size();) {
      auto& one = open_[i];
      if (one.until ? push(one, s) : one.at == log_index{} || s.view.committed.index < one.at) {
        ++i;
        continue;
      }
      const auto over = one;
      open_.erase(open_.begin() + static_cast<std::ptrdiff_t>(i));
      if (over.until)
        answer(
            over.from, over.id,
            fail(errc::timed_out, (over.to ? s.label(over.to) + " did not take" : "no voter took")
                                      + " over leadership in time"),
            s);
      else
        answer(over.from, over.id, over.at, s);
    }
  }

  struct result {
    member_id from; ///< the member that sent the request
    ticket id;
    expected<log_index> outcome;
  };

  /// Moves out the replies to requests of this node.
  [[nodiscard]] std::vector<result> take_own() { return std::exchange(own_, {}); }

private:
  /// Time to hold a leave. A command that stops several processes reaches them at different times.
  static constexpr interval leaves_held = std::chrono::milliseconds{500};
  static constexpr interval leaves_held_max = std::chrono::milliseconds{1'200};

  struct open_order {
    member_id from;
    ticket id;
    member_id leaver = {};   ///< asks to leave; held until `next`
    instant held_until = {}; ///< latest end of `next`
    ticket change = {};      ///< the core has not replied yet
    log_index at = {};       ///< log index of the change
    member_id to = {};       ///< target of a transfer; none: the voter with the newest log
    std::optional<instant> until = {}; ///< end of a transfer
    instant next = {};
  };

  void begin_term(const core_view& view) {
    if (!view.leads || view.term != term_)
      open_.clear();
    term_ = view.term;
  }

  /// Adds the numbers of this build to a rise of the protocol. A sole structure then has all its
  /// versions, so a request for one of them changes nothing.
  void complete_versions(order& what, const configuration& in) const {
    const auto& own = options_->types.structures;
    const auto known = options_->self.machine_version;
    if (auto* rise = std::get_if<use_protocol_version>(&what))
      rise->numbers = detail::numbers_of(own, known);
    auto* use = std::get_if<use_machine_version>(&what);
    if (!use || !own.is_sole || use->version > known || use->version < in.machine_version)
      return;
    // If only other members know the version, they have adopted the structure. The roster refuses.
    const auto knows = [&](const member& m) { return m.machine_version >= use->version; };
    const auto* self = find(in, options_->self.id);
    if ((self && knows(*self)) || std::ranges::none_of(in.members, knows))
      use->version = in.machine_version;
  }

  void carry_out(open_order& one, roster_change what, monitor_context& s) {
    one.leaver = {};
    one.change = s.tickets.next();
    s.out.tell(change_roster{.what = std::move(what), .id = one.change});
  }

  /// Marks the members that have waited long enough. Refuses them if no member would remain.
  void decide_leaves(monitor_context& s) {
    std::vector<member_id> leavers;
    bool is_due = false;
    for (const auto& one : open_)
      if (one.leaver) {
        leavers.push_back(one.leaver);
        is_due = is_due || s.now >= one.next;
        s.out.wake(one.next);
      }
    if (!is_due)
      return;
    const bool may_go = is_anyone_left(leavers, s);
    for (auto& one : std::exchange(open_, {})) {
      if (!one.leaver || (may_go && s.now < one.next))
        open_.push_back(one);
      else if (!may_go)
        answer(one.from, one.id, fail(errc::invalid_option, "no member would remain that may vote"),
               s);
      else
        carry_out(open_.emplace_back(one), mark_member{one.leaver}, s);
    }
  }

  void begin_transfer(member_id from, ticket id, member_id to, monitor_context& s) {
    if (to == s.self)
      return answer(from, id, s.view.committed.index, s);
    if (std::ranges::any_of(open_, [](const open_order& o) { return o.until.has_value(); }))
      return answer(
          from, id,
          fail(errc::busy, "another transfer of leadership is in progress: try again later"), s);
    open_.push_back(
        {.from = from, .id = id, .to = to, .until = s.now + options_->order_patience / 2});
  }

  /// Tells the core to transfer leadership once the successor is up to date, because an earlier
  /// transfer would only delay writes. Returns false when the time is up. The sender of the request
  /// detects success.
  [[nodiscard]] bool push(open_order& one, monitor_context& s) const {
    if (s.now >= *one.until)
      return false;
    s.out.wake(*one.until);
    const auto to = one.to ? one.to : best_successor(s.view, s.self);
    if (s.now >= one.next && detail::is_caught_up(s.view, to)) {
      one.next = s.now + options_->seat_retry;
      s.out.tell(transfer_leadership{to});
    }
    if (one.next > s.now)
      s.out.wake(one.next);
    return true;
  }

  void answer(member_id to, ticket id, expected<log_index> outcome, monitor_context& s) {
    if (!outcome)
      s.note(decision::instruction, to,
             formatted("request of {} refused: {}", s.label(to),
                       detail::published(outcome.error()).public_text));
    if (done_.size() == orders_max)
      done_.pop_front();
    done_.push_back({to, id, std::move(outcome)});
    send(done_.back(), s);
  }

  void send(const result& what, monitor_context& s) {
    if (what.from == s.self)
      own_.push_back(what);
    else
      s.out.send(what.from, order_reply{what.id, what.outcome});
  }

  std::shared_ptr<const monitor_inputs> options_;
  term_number term_ = {};
  std::string why_no_switch_ = {};
  std::vector<open_order> open_ = {}; ///< at most `orders_max`
  std::deque<result> done_ = {};      ///< at most `orders_max`; a retry gets the stored reply
  std::vector<result> own_ = {};
};

} // namespace understudy
