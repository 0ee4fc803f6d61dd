// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the members that stop, and removes the mark when they return; on the leader.
///
/// Members repeat their `stop_report`, so a new leader needs nothing from the previous one.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Keeps the newest report of each member, and changes one mark at a time.
class stop_handler {
public:
  explicit stop_handler(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  void heard(member_id from, const stop_report& what, const core_view& view) {
    if (find(*view.newest.content, from))
      reports_.insert_or_assign(from, report{what, what.step == stop_step::due});
  }

  /// Takes the core's result of a change.
  void taken(const change_taken& what, instant now) {
    slot_.taken(what, now + options_->seat_retry);
  }

  void pump(monitor_context s) {
    if (!s.is_firm() || !slot_.is_free(s.view, s.now, s.out))
      return;
    const auto& in = s.roster();
    if (std::exchange(roster_, s.view.newest.index) != s.view.newest.index)
      std::erase_if(reports_, [&](const auto& one) { return !find(in, one.first); });
    for (const auto& m : in.members)
      if (const auto found = reports_.find(m.id);
          found != reports_.end() && contradicts(found->second.what, m))
        return set_mark(m.id, !m.stopping, s);
  }

  [[nodiscard]] bool is_busy(const core_view& view) const { return slot_.is_open(view); }

  /// Returns true if the seats of the stopping voters have to pass now. A voter has drained its
  /// callers, or the stops would take the majority with them. That case cannot wait for the drain,
  /// because a scheduler may kill the nodes at any moment.
  [[nodiscard]] bool is_due(monitor_context& s) const {
    auto furthest = stop_step::none;
    for (const auto id : stopping_voters(s.roster()))
      if (const auto found = reports_.find(id); found != reports_.end())
        furthest = std::max(furthest, found->second.what.step);
    if (furthest != stop_step::announced)
      return furthest == stop_step::due;
    const auto replies = [&](member_id id) { return id == s.self || is_in_contact(s.view, id); };
    if (remainder_has_majority(s.roster(), replies))
      return false;
    const auto due_at = gathered_at(s);
    if (s.now < due_at)
      s.out.wake(due_at);
    return s.now >= due_at;
  }

  /// Returns the marked members that wait for a reply, each once for a report.
  [[nodiscard]] std::vector<member_id> take_waiting(const configuration& in) {
    std::vector<member_id> all;
    for (auto& [id, one] : reports_)
      if (const auto* who = one.waits ? find(in, id) : nullptr; who && who->stopping) {
        one.waits = false;
        all.push_back(id);
      }
    return all;
  }

  /// Returns the way in which a member stops. A member that would leave sends no report.
  [[nodiscard]] stop_kind kind_of(const member& who) const {
    const auto found = reports_.find(who.id);
    const auto kind = found == reports_.end() ? stop_kind::leave : found->second.what.kind;
    return kind == stop_kind::step_aside && !who.durable ? stop_kind::leave : kind;
  }

private:
  struct report {
    stop_report what;
    bool waits; ///< for a `stop_decided`
  };

  /// Time for a further mark. A command that stops all nodes reaches them at different times, and
  /// no seat should pass between them.
  static constexpr interval gathering = std::chrono::seconds{1};
  static constexpr interval gathering_max = std::chrono::seconds{2};

  /// Returns the time at which the leader stops waiting for further marks.
  [[nodiscard]] static instant gathered_at(const monitor_context& s) {
    auto first = s.now;
    instant newest = {};
    for (const auto& [id, since] : s.signs.stops()) {
      newest = std::max(newest, since);
      if (has_vote(s.roster(), id))
        first = std::min(first, since);
    }
    return std::min(newest + gathering, first + gathering_max);
  }

  /// Only a member that has seen its mark can have returned. Other reports may be from before it.
  [[nodiscard]] bool contradicts(const stop_report& what, const member& who) const {
    return who.stopping ? what.step == stop_step::none && what.roster == roster_
                        : what.step != stop_step::none && who.status == standing::present;
  }

  void set_mark(member_id who, bool stops, monitor_context& s) {
    s.out.tell(change_roster{
        .what = mark_member{.who = who, .status = standing::present, .stopping = stops},
        .id = slot_.begin(s.tickets)});
    s.note(stops ? decision::instruction : decision::reinstatement, who,
           s.label(who) + (stops ? " announces a stop" : " has returned from its stop"));
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::map<member_id, report> reports_ = {};
  log_index roster_ = {}; ///< the newest configuration that `pump` has seen
  change_slot slot_ = {};
};

} // namespace understudy::detail
