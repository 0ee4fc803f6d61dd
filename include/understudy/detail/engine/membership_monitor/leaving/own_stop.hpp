// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Announces this node's stop, and waits for the leader's decision on its seat.
///
/// A node cannot know whether it will return. So it stays a member, and keeps its seat only if the
/// others need that for `min_voters`. The announcement comes first, so that nodes which stop
/// together never pass their seats to each other.

#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The stop of this node, up to the decision. `leaver` takes the remaining steps.
class own_stop {
public:
  explicit own_stop(std::shared_ptr<const monitor_inputs> options) : options_{std::move(options)} {}

  void announce(instant now) { announced_ = announced_.value_or(now); }

  void heard(const stop_decided& what) {
    if (is_due_)
      decided_ = what.roster;
  }

  [[nodiscard]] bool is_announced() const { return announced_.has_value(); }

  /// Returns true if this node has announced its stop, and the roster can and should show that.
  [[nodiscard]] bool wants_mark(const monitor_context& s) const {
    const auto* own = s.own_entry();
    if (!announced_ || !own || own->status != standing::present)
      return false;
    const auto& in = *s.view.committed.content;
    return !in.awaits_raise() && in.members.size() > 1;
  }

  /// Returns true if the members that continue need this node's vote to get a majority of their
  /// own. A node without a leader then keeps waiting, because they may only pause.
  [[nodiscard]] bool is_needed(const monitor_context& s, const silences& silent) const {
    const auto may_run = [&](member_id id) { return id != s.self && !s.signs.has_ended(id); };
    const auto runs
        = [&](member_id id) { return may_run(id) && !silent.contains(id) && !is_unsure_; };
    const auto needs_vote = [&](const configuration& in) {
      return has_vote(in, s.self) && !remainder_has_majority(in, runs)
             && quorum_of(in, [&](member_id id) { return id == s.self || may_run(id); });
    };
    return wants_mark(s) && (needs_vote(s.roster()) || needs_vote(*s.view.committed.content))
           && remainder_suffices(s.roster(), may_run);
  }

  /// Asks for the decision. Returns true once this node has no seat, or has to keep it.
  [[nodiscard]] bool settle(monitor_context& s) {
    if (!wants_mark(s))
      return true;
    is_unsure_ = is_unsure_ || std::ranges::any_of(s.roster().voters, [&](member_id id) {
                   return s.signs.has_timed_out(id) && !s.signs.has_ended(id);
                 });
    const auto due_at = announced_.value_or(s.now) + gathering;
    is_due_ = s.now >= due_at;
    if (!is_due_)
      s.out.wake(due_at);
    const auto& known = s.view.committed;
    if (decided_ && known.index >= *decided_)
      return true;
    return s.own_entry()->stopping && known.index == s.view.newest.index
           && !has_vote(*known.content, s.self);
  }

  [[nodiscard]] bool is_without_seat(const monitor_context& s) const {
    return wants_mark(s) && !has_vote(s.roster(), s.self);
  }

  /// Returns the report for the leader; none if it has no news. The roster must list this node.
  [[nodiscard]] std::optional<stop_report> report(const monitor_context& s) const {
    const auto step = !wants_mark(s) ? stop_step::none
                      : is_due_      ? stop_step::due
                                     : stop_step::announced;
    const bool has_returned = !announced_ && s.own_entry()->stopping;
    const auto kind = options_->at_stop;
    const bool leaves
        = kind == stop_kind::leave || (kind == stop_kind::step_aside && !options_->self.durable);
    if (step == stop_step::none && !has_returned && leaves)
      return std::nullopt;
    return stop_report{kind, step, has_returned ? s.view.committed.index : log_index{}};
  }

  /// Returns the harm that this node's stop does to the others, and the remedy; empty if none.
  [[nodiscard]] std::string warning(const monitor_context& s, const silences& silent) const {
    const auto& in = s.roster();
    const auto continues = [&](const member& m) {
      return m.id != s.self && m.status == standing::present && !m.stopping
             && !silent.contains(m.id) && !s.signs.has_timed_out(m.id);
    };
    if (!find(in, s.self) || std::ranges::none_of(in.members, continues))
      return {};
    const auto is_durable = [&](member_id id) { return find(in, id)->durable; };
    const auto running
        = std::ranges::count_if(in.voters, [&](member_id id) { return continues(*find(in, id)); });
    if (has_vote(in, s.self) && 2 * running <= std::ssize(in.voters))
      return "the other members take no writes until a majority of the voters "
             + names_among(in.members, in.voters)
             + " runs again. Keep this node's directory. To shrink a cluster, use leave, or first "
               "lower min_voters";
    if (is_without_seat(s) && options_->self.durable && std::ranges::none_of(in.voters, is_durable))
      return "no voter has a directory any more, so their stop would lose the data. Start the "
             "nodes "
             "without a directory as listeners";
    return {};
  }

private:
  /// Least time from the announcement to the decision. A command that stops several processes
  /// reaches them at different times.
  static constexpr interval gathering = std::chrono::milliseconds{500};

  std::shared_ptr<const monitor_inputs> options_;
  std::optional<instant> announced_ = {};
  std::optional<log_index> decided_ = {}; ///< the configuration with the leader's decision
  bool is_due_ = false;
  /// A connection to a voter has timed out. Followers have no connections to each other, so further
  /// voters may be silent without this node's knowledge.
  bool is_unsure_ = false;
};

} // namespace understudy::detail
