// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Detects members that a newer member with the same name or address has replaced.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/succession.hpp>

#include <algorithm>
#include <span>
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

/// Returns true if `id` may get a seat that is open, or that is changing hands.
[[nodiscard]] inline bool awaits_seat(const configuration& in, member_id id) {
  const auto* who = find(in, id);
  return who && in_line(*who)
         && (in.joint() ? !is_among(in.outgoing, id) : !has_vote(in, id) && open_seats(in) > 0);
}

} // namespace detail

/// Returns a voter whose seat has not passed yet, or null. `self` has taken its place, or is due
/// for its seat because it has stopped.
[[nodiscard]] inline const member* voting_predecessor(const configuration& in, member_id self) {
  for (const auto& m : in.members)
    if (has_vote(in, m.id)
        && (detail::is_among(replacements_of(in, m), self)
            || (m.stopping && detail::awaits_seat(in, self))))
      return &m;
  return nullptr;
}

/// Limits the time for which a new member is unready beside its `voting_predecessor`. Both may be
/// running nodes that share a name.
class predecessor_wait {
public:
  /// The committed configuration must list this node.
  void pump(const monitor_options& o, monitor_context s) {
    if (is_over_)
      return;
    const auto* old = voting_predecessor(*s.view.committed.content, s.self);
    if (since_ == instant{} && s.view.fresh_at != instant{}) // a seat needs the data
      since_ = s.now;
    const auto limit = old && (old->status == standing::evicted || old->stopping)
                           ? o.catch_up_limit
                           : 8 * o.suspect_after;
    is_over_ = !old || o.returning || (since_ != instant{} && s.now - since_ >= limit);
  }

  [[nodiscard]] bool is_over() const { return is_over_; }

private:
  instant since_ = {};
  bool is_over_ = false;
};

/// Returns the time from which a silent member can count as replaced. A listener gets more time,
/// because it contacts the leader only every `presence_every`.
[[nodiscard]] inline instant overdue_at(const monitor_options& o, const monitor_context& s,
                                        const member& who) {
  return s.signs.last(who.id) + o.suspect_after
         + (has_vote(*s.view.newest.content, who.id) ? interval{0} : o.presence_every);
}

/// Returns true if a replacement of `who` had contact while `who` was already overdue. Its
/// admission alone proves nothing, because the request of an ended process may arrive after that
/// of its successor.
[[nodiscard]] inline bool is_replaced(const monitor_options& o, const monitor_context& s,
                                      const member& who) {
  const auto overdue = overdue_at(o, s, who);
  return std::ranges::any_of(replacements_of(*s.view.newest.content, who), [&](member_id newer) {
    return newer == s.self ? s.now >= overdue : s.signs.had_contact(newer, overdue);
  });
}

} // namespace understudy
