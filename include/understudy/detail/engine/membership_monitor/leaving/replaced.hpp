// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Detects members that a newer member with the same name or address has replaced.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the members that entered after `who`, in its place. A durable node may return under its
/// id, unless a node with its name runs at its address: then its directory is lost.
[[nodiscard]] inline std::vector<member_id> replacements_of(const configuration& in,
                                                            const member& who) {
  const auto own = std::ranges::find(in.members, who.id, &member::id);
  const auto place = location_in(who.address);
  std::vector<member_id> found;
  for (const auto& newer : std::span{own + 1, in.members.end()})
    if ((!who.durable && !who.name.empty() && newer.name == who.name)
        || (!place.empty() && location_in(newer.address) == place
            && (!who.durable || newer.name == who.name)))
      found.push_back(newer.id);
  return found;
}

namespace detail {

/// Time in which a member is expected to restart. A longer `evict_after_ms` keeps its membership,
/// but the other members no longer wait for it.
inline constexpr interval restart_time = std::chrono::seconds{10};

/// Returns true if `id` may get a seat that is open, or that is changing hands.
[[nodiscard]] inline bool awaits_seat(const configuration& in, member_id id) {
  const auto* who = find(in, id);
  return who && in_line(*who)
         && (in.joint() ? !std::ranges::contains(in.outgoing, id)
                        : !has_vote(in, id) && open_seats(in) > 0);
}

} // namespace detail

/// Returns a voter whose seat has not passed yet, or null. `self` has taken its place, or is due
/// for a seat because that voter has stopped, is evicted, or is among the `silent` ones.
[[nodiscard]] inline const member* voting_predecessor(const configuration& in, member_id self,
                                                      const std::vector<member_id>& silent = {}) {
  const auto is_awaited = [&](const member& m) {
    if (m.stopping || m.status == standing::evicted)
      return detail::awaits_seat(in, self);
    // An even group has an open seat only as long as it counts the silent voter.
    return std::ranges::contains(silent, m.id)
           && (detail::awaits_seat(in, self)
               || detail::awaits_seat(after_eviction(in, m.id), self));
  };
  for (const auto& m : in.members)
    if (m.id != self && has_vote(in, m.id)
        && (std::ranges::contains(replacements_of(in, m), self) || is_awaited(m)))
      return &m;
  return nullptr;
}

/// Limits the time for which a new member is unready beside its `voting_predecessor`. Both may be
/// running nodes that share a name.
class predecessor_wait {
public:
  /// Call it until `is_over`, while the committed configuration lists this node. `silent` lists the
  /// silent voters.
  void pump(const monitor_inputs& o, monitor_context s, std::vector<member_id> silent = {}) {
    const auto& in = *s.view.committed.content;
    silent_ = std::move(silent);
    const auto* old = voting_predecessor(in, s.self, silent_);
    if (since_ == instant{} && s.view.fresh_at != instant{}) // a seat needs the data
      since_ = s.now;
    if (old)
      limit_ = std::max(limit_, time_for(*old, in, o));
    is_over_ = !old || o.returning || (since_ != instant{} && s.now - since_ >= limit_);
  }

  [[nodiscard]] bool is_over() const { return is_over_; }

  /// Returns the silent voters, as of the last step of the wait.
  [[nodiscard]] const std::vector<member_id>& silent() const { return silent_; }

private:
  /// Returns the time in which the seat of `old` should pass.
  [[nodiscard]] interval time_for(const member& old, const configuration& in,
                                  const monitor_inputs& o) const {
    if (old.status == standing::evicted || old.stopping)
      return o.catch_up_limit;
    return std::ranges::contains(silent_, old.id)
               ? std::min(in.rules.evict_after(), detail::restart_time) + o.catch_up_limit
               : 8 * o.suspect_after;
  }

  std::vector<member_id> silent_ = {};
  instant since_ = {};
  interval limit_{0};
  bool is_over_ = false;
};

/// Returns the time from which a silent member can count as replaced. A listener gets more time,
/// because it contacts the leader only every `presence_every`.
[[nodiscard]] inline instant overdue_at(const monitor_inputs& o, const monitor_context& s,
                                        const member& who) {
  return s.signs.last(who.id) + o.suspect_after
         + (has_vote(*s.view.newest.content, who.id) ? interval{0} : o.presence_every);
}

/// Returns true if a replacement of `who` had contact while `who` was already overdue. Its
/// admission alone proves nothing, because the request of an ended process may arrive after that
/// of its successor.
[[nodiscard]] inline bool is_replaced(const monitor_inputs& o, const monitor_context& s,
                                      const member& who) {
  const auto overdue = overdue_at(o, s, who);
  return std::ranges::any_of(replacements_of(*s.view.newest.content, who), [&](member_id newer) {
    return newer == s.self ? s.now >= overdue : s.signs.had_contact(newer, overdue);
  });
}

} // namespace understudy
