// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Uses plan() to predict the voters after members have failed, left or stopped.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/survival.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan.hpp>
#include <understudy/status/forecast.hpp>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

[[nodiscard]] inline stop_kind stop_kind_of(const plan_input& in, member_id id) {
  const auto found = std::ranges::find(in.outlooks, id, &outlook::id);
  return found == in.outlooks.end() ? stop_kind::leave : found->at_stop;
}

[[nodiscard]] inline bool has_stalled_disk(const plan_input& in, member_id id) {
  const auto found = std::ranges::find(in.outlooks, id, &outlook::id);
  return found != in.outlooks.end() && found->stalls;
}

inline void pass_over_silent(plan_input& in) {
  for (auto& one : in.outlooks)
    one.passed_over = one.passed_over || (!one.in_contact && one.id != in.self);
}

/// Applies `what` to `content`, and to the leader's view of that member.
inline void suppose(plan_input& in, configuration& content, const supposed& what) {
  const auto who = std::ranges::find(content.members, what.who, &member::id);
  if (who == content.members.end())
    return;
  if (const auto kind = stop_kind_of(in, what.who);
      what.fate == fate::stops && kind != stop_kind::leave) {
    if (kind == stop_kind::step_aside) {
      who->stopping = true;
      pass_over_silent(in);
    }
    return;
  }
  const bool dies = what.fate == fate::dies;
  who->status = std::max(who->status, dies ? standing::evicted : standing::leaving);
  if (dies) // the seat stays open for long enough that silent listeners are passed over
    pass_over_silent(in);
  const bool stalls = has_stalled_disk(in, what.who);
  std::erase_if(in.outlooks, [&](const outlook& o) { return o.id == what.who; });
  in.outlooks.push_back(
      {.id = what.who, .caught_up = !dies, .in_contact = !dies, .stalls = stalls});
}

[[nodiscard]] inline bool answers(const plan_input& in, member_id id) {
  const auto found = std::ranges::find(in.outlooks, id, &outlook::id);
  return id == in.self || (found != in.outlooks.end() && found->in_contact);
}

/// Returns the leader for the forecast. If `self` is leaving or gone, that is a voter in line that
/// replies. Without such a voter, a leaving `self` leads until it is replaced.
[[nodiscard]] inline member_id next_leader(const plan_input& in, const configuration& content) {
  const auto* own = find(content, in.self);
  if (own && own->status == standing::present)
    return in.self;
  for (auto id : sitting(content))
    if (id != in.self && answers(in, id))
      return id;
  return own && own->status == standing::leaving ? in.self : member_id{};
}

} // namespace detail

/// Returns the successive results of plan() after all events in `what`. Assumes that changes in
/// progress succeed.
[[nodiscard]] inline forecast plan_if(plan_input in, const std::vector<supposed>& what) {
  auto content = in.newest->joint() ? finish_joint(*in.newest) : *in.newest;
  in.committed = in.term_committed = in.decides_stops = true;
  for (const auto& one : what)
    detail::suppose(in, content, one);
  const auto next = detail::next_leader(in, content);
  in.self_unfit = in.self_unfit && next == in.self;
  in.self = next;

  forecast result;
  for (auto steps_left = content.members.size();; --steps_left) {
    in.newest = std::make_shared<const configuration>(content);
    result.steps.push_back(plan(in));
    const auto& last = result.steps.back();
    if (last.reason != plan_reason::change || steps_left == 0)
      break;
    content = finish_joint(begin_joint(content, last.voters).value());
    std::erase_if(content.members, [&](const member& m) {
      return m.status != standing::present && !has_vote(content, m.id);
    });
  }
  result.voters = content.voters;
  const auto answers = [&](member_id id) {
    const auto ends
        = [id](const supposed& one) { return one.who == id && one.fate == fate::stops; };
    return detail::answers(in, id) && !detail::has_stalled_disk(in, id)
           && !find(content, id)->stopping && std::ranges::none_of(what, ends);
  };
  const auto living = std::ranges::count_if(content.voters, answers);
  result.zones = survival_of(content, answers);
  result.majority = 2 * static_cast<std::size_t>(living) > content.voters.size();
  result.complete = open_seats(content) == 0 && seats(content).count > 0;
  return result;
}

/// Returns true if a majority still stores writes after `who` has stopped. If it leaves, it must
/// lose its vote, and every seat must be taken.
[[nodiscard]] inline bool is_safe_to_stop(const plan_input& in, member_id who) {
  const auto then = plan_if(in, {{who, fate::stops}});
  if (detail::stop_kind_of(in, who) != stop_kind::leave)
    return then.majority;
  return then.majority && then.complete && !std::ranges::contains(then.voters, who);
}

} // namespace understudy
