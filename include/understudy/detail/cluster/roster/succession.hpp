// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Selects the members that are next for a seat, and for leadership. Listeners, the membership
/// monitor and the raft core all use these rules.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/spread.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Returns the voters that are in line.
[[nodiscard]] inline std::vector<member_id> sitting(const configuration& in) {
  std::vector<member_id> result;
  for (const auto& m : in.members)
    if (in_line(m) && std::ranges::contains(in.voters, m.id))
      result.push_back(m.id);
  return result;
}

/// Returns the voters that would be in line without the mark of a stop.
[[nodiscard]] inline std::vector<member_id> stopping_voters(const configuration& in) {
  std::vector<member_id> result;
  for (const auto& m : in.members)
    if (m.stopping && keeps_place(m) && std::ranges::contains(in.voters, m.id))
      result.push_back(m.id);
  return result;
}

/// Returns the largest odd number of voters up to `max_voters`. With one more voter, the group
/// would need one more reply for each decision, and survive no more failures.
[[nodiscard]] inline std::size_t seats_max(const configuration& in) {
  return (in.rules.max_voters - 1) / 2 * 2 + 1;
}

/// Returns the number of voters below which neither stops nor automatic evictions take the group.
[[nodiscard]] inline std::size_t voter_floor(const configuration& in) {
  return std::min<std::size_t>(in.rules.min_voters, seats_max(in));
}

/// Returns the smallest group to which the leader shrinks the voters without an announcement: the
/// first odd number from three and from the floor on.
[[nodiscard]] inline std::size_t unannounced_floor(const configuration& in) {
  return std::max<std::size_t>(3, voter_floor(in) / 2 * 2 + 1);
}

/// Returns the number of seats for the members in line. The seats that durable stopping voters keep
/// for the floor are open to them too, even if that makes the number even.
[[nodiscard]] inline std::size_t seats_in_line(const configuration& in) {
  const auto ranked = seats(in);
  const auto kept = static_cast<std::size_t>(std::ranges::count_if(
      stopping_voters(in), [&](member_id id) { return find(in, id)->durable; }));
  return kept == 0 ? ranked.seats
                   : std::max(ranked.seats,
                              std::min({ranked.count, sitting(in).size() + kept, voter_floor(in)}));
}

/// Returns the members among the first `seat_count` of `line` for which `votes(id)` is false.
///
/// The voters need not be the first of their zones, so such a member's zone may already have its
/// share of the seats. The member is then left out, if another zone lacks a seat.
template <class Predicate>
[[nodiscard]] std::vector<member_id> unseated(std::vector<const member*> line,
                                              std::size_t seat_count, Predicate votes) {
  zone_tally taken;
  for (const auto* m : line)
    if (votes(m->id))
      taken.add(m->zone);
  line.resize(std::min(line.size(), seat_count));
  zone_tally share;
  for (const auto* m : line)
    share.add(m->zone);
  std::erase_if(line, [&](const member* m) { return votes(m->id); });
  const auto has_share = [&](const member* m) { return taken.in(m->zone) >= share.in(m->zone); };
  if (!std::ranges::all_of(line, has_share))
    std::erase_if(line, has_share);
  return line | std::views::transform(&member::id) | std::ranges::to<std::vector>();
}

} // namespace detail

// -- next for a seat -----------------------------------------------------------------------------

/// Returns the number of seats without a voter that is in line.
[[nodiscard]] inline std::size_t open_seats(const configuration& in) {
  const auto taken = detail::sitting(in).size();
  const auto all = detail::seats_in_line(in);
  return all > taken ? all - taken : 0;
}

/// Returns the members without a vote that may take an open seat, by rank; none if no seat is open.
///
/// Members for which `passed_over(id)` returns true keep their rank, but the next in line may ask
/// for the seat. A claimant that never catches up therefore does not block the seat. Its place
/// within its zone goes to the next member of that zone.
template <class Predicate>
[[nodiscard]] std::vector<member_id> claimants(const configuration& in, Predicate passed_over) {
  if (open_seats(in) == 0)
    return {};
  const auto votes = [&](member_id id) { return std::ranges::contains(in.voters, id); };
  const auto counts = [&](member_id id) { return votes(id) || !passed_over(id); };
  return detail::unseated(line_of(in.members, counts), detail::seats_in_line(in), votes);
}

/// Returns the claimants with no member passed over. Every node computes the same list.
[[nodiscard]] inline std::vector<member_id> claimants(const configuration& in) {
  return claimants(in, [](member_id) { return false; });
}

/// The claimants, divided by whether they get a seat now.
struct seat_offers {
  std::vector<member_id> incoming = {}; ///< get a seat now
  std::vector<member_id> waiting = {};  ///< may still become ready
  member_id unpaired = {};              ///< ready, but left out to keep the group odd
};

/// Gives the open seats to the first claimants that are ready. Leaves out the last claimant if the
/// group would grow to an even size.
template <class PassedOver, class Ready>
[[nodiscard]] seat_offers offer_seats(const configuration& in, PassedOver passed_over,
                                      Ready is_ready) {
  seat_offers result;
  for (auto id : claimants(in, passed_over)) {
    if (!is_ready(id))
      result.waiting.push_back(id);
    else if (result.incoming.size() < open_seats(in))
      result.incoming.push_back(id);
  }
  const bool grows = !result.incoming.empty() && detail::sitting(in).size() == in.voters.size();
  if (grows && (in.voters.size() + result.incoming.size()) % 2 == 0) {
    result.unpaired = result.incoming.back();
    result.incoming.pop_back();
  }
  return result;
}

/// Returns `in` with its member `who` marked as evicted.
[[nodiscard]] inline configuration after_eviction(configuration in, member_id who) {
  std::ranges::find(in.members, who, &member::id)->status = standing::evicted;
  return in;
}

/// Returns the member that can take the seat of `voter` now, or none. Seats that are already open
/// are filled first.
template <class PassedOver, class Ready>
[[nodiscard]] member_id successor_of(const configuration& in, member_id voter,
                                     PassedOver passed_over, Ready is_ready) {
  auto ready = claimants(after_eviction(in, voter), passed_over);
  std::erase_if(ready, [&](member_id id) { return !is_ready(id); });
  const auto taken = offer_seats(in, passed_over, is_ready).incoming.size();
  return ready.size() > taken ? ready[taken] : member_id{};
}

/// Returns the first listener whose claim is `voter` without `leader`; none if all seats would be
/// taken. `ranks` is committed, so all nodes that have it choose the same listener. `in_force` has
/// the current voters.
[[nodiscard]] inline member_id understudy_of(const configuration& ranks,
                                             const configuration& in_force, member_id leader) {
  const auto line = line_of(ranks.members, [&](member_id id) { return id != leader; });
  const auto next = detail::unseated(line, seats_for(line.size(), ranks.rules.max_voters),
                                     [&](member_id id) { return has_vote(in_force, id); });
  return next.empty() ? member_id{} : next.front();
}

/// Returns the member that stores the second copy for the only voter, or that waits for the group
/// to become odd; none if there is none. After a pin, the later of two members may hold the seat.
[[nodiscard]] inline member_id temporary_listener_of(const configuration& in) {
  const auto seating = seats(in);
  if (in.voters.size() == 1 && seating.count > 0 && !detail::stopping_voters(in).empty())
    return seating.order().front();
  for (const auto& p : seating.members)
    if (p.claim == claim::temporary_listener)
      return seating.seats == 1 && has_vote(in, p.id) ? seating.order().front() : p.id;
  return {};
}

/// Returns true if `id` is a member without a vote that stays so if any one voter is lost. The
/// temporary listener is never in reserve, because writes may wait for its copy.
[[nodiscard]] inline bool is_in_reserve(const configuration& in, member_id id) {
  if (!find(in, id) || has_vote(in, id) || seats(in).claim_of(id) >= claim::temporary_listener)
    return false;
  return std::ranges::none_of(in.voters,
                              [&](member_id lost) { return understudy_of(in, in, lost) == id; });
}

/// Returns a human-readable reason why `id` does not vote, as far as the configuration shows it;
/// empty for a voter.
[[nodiscard]] inline std::string why_not_voter(const configuration& in, member_id id) {
  if (std::ranges::contains(in.voters, id))
    return {};
  const auto* who = find(in, id);
  if (!who)
    return "is not in the roster";
  if (who->status == standing::leaving)
    return "is leaving";
  if (who->status == standing::evicted)
    return "was evicted";
  if (who->pinned)
    return who->durable || !detail::seats_need_directories(in)
               ? "is pinned as a listener"
               : "is pinned as a listener, because it has no directory";
  if (who->stopping)
    return "has announced a stop";
  const auto seating = seats(in);
  const auto at = formatted("rank {} of {}", seating.rank_of(id), seating.count);
  const auto limit = std::to_string(in.rules.max_voters);
  if (const auto next = spread_claimants(in); !next.empty() && next.front() == id)
    return formatted("{}: is next for a seat, because {} has too few voters", at,
                     zone_label(who->zone));
  if (std::ranges::contains(claimants(in), id))
    return at + ": takes a seat once it has caught up";
  switch (seating.claim_of(id)) {
  case claim::listener:
    return formatted("{}: at most {} may vote", at, limit);
  case claim::temporary_listener:
    return seating.claims == in.rules.max_voters
               ? formatted("{}: at most {} may vote, and an even group is no safer", at, limit)
               : at + ": the count is even, so it votes once another node enters";
  case claim::voter:
    if (open_seats(in) == 0)
      return formatted("{}: all {} seats are taken", at, seating.seats);
    return formatted("{}: {} has its share of the seats", at, zone_label(who->zone));
  case claim::none:
    break;
  }
  return "has no rank";
}

// -- next for leadership (thesis §3.10) ----------------------------------------------------------

/// Returns true if an operator has named a zone for the leader, and `id` is in it.
[[nodiscard]] inline bool is_in_leader_zone(const configuration& in, member_id id) {
  return !in.leader_zone.empty() && zone_of(in, id) == in.leader_zone;
}

/// Returns true if `peer` votes, replies, and has a running state machine.
[[nodiscard]] inline bool can_lead_soon(const configuration& in, const peer_progress& peer) {
  return peer.in_contact && !peer.unfit && has_vote(in, peer.id);
}

/// Returns true if `peer` may receive the leadership now. All writes would wait for a busy peer.
[[nodiscard]] inline bool can_lead(const configuration& in, const peer_progress& peer) {
  return can_lead_soon(in, peer) && !peer.busy;
}

namespace detail {

/// Returns the peer with the longest log that can lead, or none. Preferred peers come first, and
/// among equals those that have loaded their data and store quickly. The first peer wins a tie.
template <class Predicate>
[[nodiscard]] member_id fittest(const configuration& in, std::vector<peer_progress> peers,
                                Predicate is_preferred) {
  std::erase_if(peers, [&](const peer_progress& p) { return !can_lead(in, p); });
  const auto best = std::ranges::max_element(peers, {}, [&](const peer_progress& p) {
    return std::tuple{is_preferred(p), !p.loading, p.sync_time < slow_sync, p.match};
  });
  return best == peers.end() ? member_id{} : best->id;
}

} // namespace detail

/// Returns the successor of a leader that can wait, or none. Only voters in line qualify, and
/// voters that are caught up come first. Among those that have loaded their data, it prefers the
/// configuration's `leader_zone`.
[[nodiscard]] inline member_id best_successor(const core_view& view, member_id self) {
  const auto& in = *view.newest.content;
  std::vector<peer_progress> line;
  for (auto id : detail::sitting(in)) {
    const auto peer = std::ranges::find(view.peers, id, &peer_progress::id);
    if (id != self && peer != view.peers.end())
      line.push_back(*peer);
  }
  return detail::fittest(in, std::move(line), [&](const peer_progress& p) {
    return std::tuple{p.caught_up, !p.loading, p.sync_time < detail::slow_sync,
                      is_in_leader_zone(in, p.id)};
  });
}

/// Returns the successor of a leader that must step down, or none. Marked and pinned voters
/// qualify too, but come last.
[[nodiscard]] inline member_id any_successor(const configuration& in,
                                             std::vector<peer_progress> peers) {
  return detail::fittest(in, std::move(peers), [&](const peer_progress& p) {
    const auto* who = find(in, p.id);
    return who && in_line(*who);
  });
}

} // namespace understudy
