// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks configurations and their changes.
///
/// These rules are deliberately a second implementation, written from the design alone. Shared code
/// would hide mistakes in roster/ or membership/. Each rule returns the violation, or nothing.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/testing/simulator/eviction_book.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The description of a violation, or nothing if the rule holds.
using complaint = std::optional<std::string>;

namespace detail {

/// Returns true if `id` votes in either half.
[[nodiscard]] inline bool votes_in(const configuration& in, member_id id) {
  return std::ranges::contains(in.voters, id) || std::ranges::contains(in.outgoing, id);
}

[[nodiscard]] inline const member* look_up(const configuration& in, member_id id) {
  for (const auto& m : in.members)
    if (m.id == id)
      return &m;
  return nullptr;
}

/// Returns the members that have a rank, in join order.
[[nodiscard]] inline std::vector<member_id> ranked(const configuration& in) {
  std::vector<member_id> order;
  for (const auto& m : in.members)
    if (m.status == standing::present && !m.pinned && !m.stopping)
      order.push_back(m.id);
  return order;
}

/// Returns the number of voters that have announced a stop, and have no other mark or pin.
[[nodiscard]] inline std::size_t stops_in(const configuration& in) {
  return static_cast<std::size_t>(std::ranges::count_if(in.members, [&](const member& m) {
    return m.stopping && m.status == standing::present && !m.pinned
           && std::ranges::contains(in.voters, m.id);
  }));
}

/// Returns `min_voters`, unless the largest odd group is smaller.
[[nodiscard]] inline std::size_t floor_of(const settings& rules) {
  return std::min(rules.min_voters, rules.max_voters - (rules.max_voters % 2 == 0 ? 1 : 0));
}

/// Returns the fewest voters that the leader keeps unless members announce their stop or leave.
[[nodiscard]] inline std::size_t least_unannounced(const settings& rules) {
  return std::max<std::size_t>(3, floor_of(rules));
}

/// Returns true if the protocol version is at least 12, and all voters have directories.
[[nodiscard]] inline bool bars_memory(const configuration& in) {
  return in.protocol_version >= 12 && std::ranges::all_of(in.members, [&](const member& m) {
           return m.durable || !votes_in(in, m.id);
         });
}

/// Returns true if a voter without a directory has announced a stop. It keeps no seat for the
/// floor.
[[nodiscard]] inline bool has_final_stop(const configuration& in) {
  return std::ranges::any_of(in.members, [&](const member& m) {
    return m.stopping && !m.durable && std::ranges::contains(in.voters, m.id);
  });
}

/// Returns the number of seats: the claims in `order`, rounded down to an odd number, or 0. Up to
/// the floor, the members in `order` may also take the seats of stopping voters.
[[nodiscard]] inline std::size_t seat_count(const std::vector<member_id>& order,
                                            const configuration& in) {
  const auto claims = std::min<std::size_t>(order.size(), in.rules.max_voters);
  const auto odd = claims % 2 == 0 && claims > 0 ? claims - 1 : claims;
  if (stops_in(in) == 0)
    return odd;
  const auto sit = static_cast<std::size_t>(std::ranges::count_if(
      order, [&](member_id id) { return std::ranges::contains(in.voters, id); }));
  return std::max(odd, std::min({claims, sit + stops_in(in), floor_of(in.rules)}));
}

/// Returns the number of voters in `zone`.
[[nodiscard]] inline std::size_t voters_in(const configuration& in, const std::string& zone) {
  return static_cast<std::size_t>(std::ranges::count_if(in.members, [&](const member& m) {
    return m.zone == zone && std::ranges::contains(in.voters, m.id);
  }));
}

/// Returns true if the zone of `voter` has at least two voters more than the zone of `listener`.
[[nodiscard]] inline bool is_crowding(const configuration& in, member_id voter,
                                      member_id listener) {
  return voters_in(in, look_up(in, voter)->zone) >= voters_in(in, look_up(in, listener)->zone) + 2;
}

/// Returns the voter and the listener that replaces it, if nothing else changes and all have ranks.
[[nodiscard]] inline std::optional<std::pair<member_id, member_id>>
swap_of(const configuration& from, const std::vector<member_id>& voters) {
  auto gone = from.voters;
  auto added = voters;
  std::erase_if(gone, [&](member_id id) { return std::ranges::contains(voters, id); });
  std::erase_if(added, [&](member_id id) { return std::ranges::contains(from.voters, id); });
  const auto has_rank
      = [order = ranked(from)](member_id id) { return std::ranges::contains(order, id); };
  if (gone.size() == 1 && added.size() == 1 && has_rank(gone[0])
      && std::ranges::all_of(voters, has_rank))
    return std::pair{gone[0], added[0]};
  return std::nullopt;
}

/// Returns true if one listener replaces one voter from a zone that crowds it.
[[nodiscard]] inline bool improves_spread(const configuration& from,
                                          const std::vector<member_id>& voters) {
  const auto swap = swap_of(from, voters);
  return swap && is_crowding(from, swap->first, swap->second);
}

/// Returns true if one listener replaces one voter as the rule for absent voters allows. The rule
/// must be in use, and the change must cost neither a directory nor the survival of a zone.
[[nodiscard]] inline bool replaces_absent(const configuration& from, const configuration& to) {
  const auto swap = swap_of(from, to.voters);
  if (!swap || from.rules.keep_seats != 0)
    return false;
  const auto is_dispensable = [&](member_id id) {
    const auto& zone = look_up(to, id)->zone;
    return 2 * (voters_in(to, "") + (zone.empty() ? 0 : voters_in(to, zone))) < to.voters.size();
  };
  const auto& gone = *look_up(from, swap->first);
  const auto& added = *look_up(from, swap->second);
  return (added.durable || !gone.durable)
         && (added.zone == gone.zone || std::ranges::all_of(to.voters, is_dispensable));
}

/// Returns true if one voter of an even group goes. No member may have a mark or wait for a seat,
/// unless its eviction takes more than 10 s.
[[nodiscard]] inline bool restores_parity(const configuration& from,
                                          const std::vector<member_id>& voters) {
  const auto is_plain
      = [](const member& m) { return m.status == standing::present && !m.stopping; };
  const auto votes = [&](member_id id) { return std::ranges::contains(from.voters, id); };
  const bool awaits_none
      = ranked(from) == from.voters && std::ranges::all_of(from.members, is_plain);
  return (awaits_none || from.rules.evict_after_ms > 10'000)
         && voters.size() + 1 == from.voters.size() && voters.size() % 2 == 1
         && voters.size() >= least_unannounced(from.rules) && std::ranges::all_of(voters, votes);
}

} // namespace detail

/// Returns true if both configurations have the same voters in each half.
[[nodiscard]] inline bool same_voters(const configuration& a, const configuration& b) {
  return a.voters == b.voters && a.outgoing == b.outgoing;
}

/// Returns true if `yes` holds for a majority of each half.
template <class Predicate> [[nodiscard]] bool quorum_among(const configuration& in, Predicate yes) {
  const auto majority_says = [&](const std::vector<member_id>& half) {
    std::size_t count = 0;
    for (const auto id : half)
      count += yes(id) ? 1u : 0u;
    return 2 * count > half.size();
  };
  return majority_says(in.voters) && (in.outgoing.empty() || majority_says(in.outgoing));
}

/// I6: there is at least one voter, all voters are in the roster, and no member is listed twice.
/// Every member that is not evicted supports the state machine version in use (U1). Every member
/// supports the protocol version in use.
[[nodiscard]] inline complaint wrong_by_itself(const configuration& in) {
  if (in.voters.empty())
    return "the configuration has no voters";
  std::set<member_id> seen;
  for (const auto& m : in.members)
    if (!seen.insert(m.id).second)
      return "a member is in the roster twice";
  for (const auto& m : in.members)
    if (m.status != standing::evicted && m.machine_version < in.machine_version)
      return "a member does not know the state machine version in use";
  for (const auto& m : in.members)
    if (m.protocol_version < in.protocol_version)
      return "a member does not know the protocol version in use";
  for (const auto* half : {&in.voters, &in.outgoing}) {
    std::set<member_id> once;
    for (const auto id : *half)
      if (!seen.contains(id) || !once.insert(id).second)
        return "a voter is not in the roster, or is listed twice";
  }
  return std::nullopt;
}

/// I2b and I12: checks the change of voters from one configuration entry to the next.
[[nodiscard]] inline complaint wrong_voter_change(const configuration& from,
                                                  const configuration& to) {
  if (from.joint()) {
    if (to.joint() || (to.voters != from.voters && to.voters != from.outgoing))
      return "neither half of a joint configuration follows it";
    return std::nullopt;
  }
  if (to.outgoing != from.voters)
    return "the voters change without a joint configuration";
  if (detail::bars_memory(from) && !detail::bars_memory(to))
    return "a node without a directory gets a seat among voters with directories";
  if (to.voters.size() > to.rules.max_voters)
    return "there are more voters than max_voters";
  if (detail::improves_spread(from, to.voters) || detail::restores_parity(from, to.voters)
      || detail::replaces_absent(from, to))
    return std::nullopt;

  const auto order = detail::ranked(from);
  const auto seats = detail::seat_count(order, from);
  std::vector<member_id> sitting;
  for (const auto id : from.voters)
    if (std::ranges::contains(order, id))
      sitting.push_back(id);
  const auto limit = to.rules.max_voters - (to.rules.max_voters % 2 == 0 ? 1 : 0);
  const auto stops = detail::stops_in(from);
  if (stops > 0 && sitting.size() + stops == from.voters.size() && !detail::has_final_stop(from)
      && to.voters.size() < std::min(from.voters.size(), detail::floor_of(from.rules)))
    return "a stop leaves fewer voters than min_voters";
  if (sitting.size() <= limit && stops == 0) // a stop unseats the silent voters
    for (const auto id : sitting)
      if (!std::ranges::contains(to.voters, id))
        return "a voter with a rank loses its seat";
  std::size_t added = 0;
  for (const auto id : to.voters) {
    if (std::ranges::contains(from.voters, id))
      continue;
    ++added;
    // The leader may have skipped ranked members that did not catch up in time.
    if (!std::ranges::contains(order, id))
      return "a new voter has no rank";
  }
  const bool vacant = sitting.size() < from.voters.size();
  if (!vacant && added > 0 && to.voters.size() % 2 == 0)
    return "the group grows to an even number of voters";
  if (added + sitting.size() > std::max(seats, sitting.size()))
    return "there are more new voters than free seats";
  return std::nullopt;
}

/// I12: checks the eviction of a running voter. It requires a successor for which `holds_data` is
/// true, more voters than seats, or enough other voters.
template <class Predicate>
[[nodiscard]] complaint wrong_eviction(const configuration& in, member_id whom,
                                       Predicate holds_data) {
  const auto order = detail::ranked(in);
  const auto sit = std::ranges::count_if(
      order, [&](member_id id) { return std::ranges::contains(in.voters, id); });
  if (!std::ranges::contains(in.voters, whom)
      || static_cast<std::size_t>(sit) > detail::seat_count(order, in)
      || static_cast<std::size_t>(sit) > detail::least_unannounced(in.rules))
    return std::nullopt;
  const bool has_successor = std::ranges::any_of(order, [&](member_id id) {
    return id != whom && !std::ranges::contains(in.voters, id) && holds_data(id);
  });
  return has_successor ? std::nullopt : complaint{"a voter is evicted without a successor"};
}

/// I12: checks the members that a leader marks as evicted from one configuration entry to the next.
template <class Predicate>
[[nodiscard]] complaint wrong_marks(const configuration& from, const configuration& to,
                                    const eviction_book& why, Predicate holds_data) {
  for (const auto& m : to.members) {
    const auto* before = detail::look_up(from, m.id);
    const bool marked
        = before && before->status != standing::evicted && m.status == standing::evicted;
    if (marked && why.needs_successor(m.id))
      if (auto wrong = wrong_eviction(from, m.id, holds_data))
        return wrong;
  }
  return std::nullopt;
}

/// I12: checks the roster change from one committed configuration to the next. `ever` contains the
/// members of all committed configurations so far.
[[nodiscard]] inline complaint wrong_roster_change(const configuration& from,
                                                   const configuration& to,
                                                   const std::set<member_id>& ever) {
  if (to.machine_version < from.machine_version)
    return "the state machine version in use goes back";
  if (to.protocol_version < from.protocol_version)
    return "the protocol version in use goes back";
  auto next = from.members.begin();
  bool newcomers = false;
  for (const auto& m : to.members) {
    const auto* before = detail::look_up(from, m.id);
    if (!before) {
      if (ever.contains(m.id))
        return "a former member returns under its old id";
      newcomers = true;
      continue;
    }
    if (m.status < before->status) { // the member now ranks last, like a new member
      if (!detail::votes_in(from, m.id))
        return "a member without a vote loses its mark";
      newcomers = true;
      continue;
    }
    if (newcomers)
      return "a new member is not at the end of the roster";
    const auto at
        = std::find_if(next, from.members.end(), [&](const member& old) { return old.id == m.id; });
    if (at == from.members.end())
      return "a member moves ahead of an earlier one";
    next = std::next(at);
    if (m.start != before->start)
      return "a member changes to another incarnation";
  }
  return std::nullopt;
}

} // namespace understudy::testing
