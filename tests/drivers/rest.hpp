// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Determines which nodes a cluster can lose, and whether it is at rest after all faults (L1, L2,
/// L4).

#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include <algorithm>
#include <cstddef>
#include <string>

namespace understudy::testing {

/// Returns true if `lives` holds for a majority of the voters that keep a claim to a seat. The
/// other voters may lose their votes at any moment.
template <class Predicate>
[[nodiscard]] bool majority_stays(const configuration& in, Predicate lives) {
  std::size_t stay = 0;
  std::size_t live = 0;
  for (const auto& m : in.members) {
    if (m.status != standing::present || m.pinned || m.stopping
        || !std::ranges::contains(in.voters, m.id) || stay == in.rules.max_voters)
      continue;
    ++stay;
    live += lives(m.id) ? 1u : 0u;
  }
  return stay == 0 || 2 * live > stay;
}

/// Returns true if the running or sleeping nodes that are `of_use` form a quorum in the committed
/// and all pending configurations. This must also hold once the marked members have lost their
/// votes.
template <class Predicate> [[nodiscard]] bool can_decide(simulated_cluster& run, Predicate of_use) {
  const auto& clusters = run.rules().clusters();
  if (clusters.empty())
    return false;
  const auto lives = [&](member_id id) { return of_use(id) && (run.runs(id) || run.sleeps(id)); };
  const auto& past = run.rules().past(clusters.front());
  const auto& committed = past.configurations();
  const auto decide = [&](const configuration& in) {
    return quorum_among(in, lives) && majority_stays(in, lives);
  };
  if (committed.empty() || !decide(*committed.back().content))
    return false;
  return std::ranges::all_of(past.pending_configurations(),
                             [&](const configuration_ptr& in) { return decide(*in); });
}

/// Returns true if other nodes run and form a quorum without `victim`. A memory node loses its copy
/// of the data when it ends.
[[nodiscard]] inline bool can_do_without(simulated_cluster& run, member_id victim) {
  return run.nodes().size() > 1
         && can_decide(run, [&](member_id id) { return id != victim && run.runs(id); });
}

/// Returns true if there is a leader, and a majority of the voters is in its term (L1). A leader
/// that was cut off may not know yet that it has lost its followers.
[[nodiscard]] inline bool is_led(simulated_cluster& run) {
  const auto leader = run.leader();
  if (!leader)
    return false;
  const auto seen = run.look(leader);
  return quorum_among(*seen.newest.content, [&](member_id id) {
    return run.runs(id) && run.look(id).vote.term == seen.vote.term;
  });
}

/// Describes a wrong seat. Empty if dead members are out of the roster and every seat is taken.
/// Seats need not follow rank, because a node that catches up too slowly is passed over. A dead
/// voter may stay only if it has no successor and there is no surplus voter.
[[nodiscard]] inline std::string seats_amiss(simulated_cluster& run, const configuration& in) {
  auto order = detail::ranked(in);
  if (in.voters.size() < detail::seat_count(order, in))
    return "a seat is empty, but a member could take it";
  const auto sit = static_cast<std::size_t>(std::ranges::count_if(
      order, [&](member_id id) { return std::ranges::contains(in.voters, id); }));
  const bool one_too_many = sit > detail::seat_count(order, in);
  std::erase_if(order, [&](member_id id) { return !run.runs(id); });
  order.resize(detail::seat_count(order, in));
  const bool has_successors = std::ranges::any_of(
      order, [&](member_id id) { return !std::ranges::contains(in.voters, id); });
  for (const auto& m : in.members) {
    const bool votes = std::ranges::contains(in.voters, m.id);
    const bool needed = votes && !has_successors
                        && !(one_too_many && m.status == standing::present && !m.stopping);
    if (!run.runs(m.id) && !needed)
      return run.name_of(m.id) + " has crashed, but "
             + (votes ? "still votes" : "is still in the roster");
  }
  return {};
}

/// Describes what the zones still call for: a declaration, a swap or another leader. Empty if they
/// call for nothing (L9).
[[nodiscard]] inline std::string zones_amiss(simulated_cluster& run, const configuration& in) {
  for (const auto& m : in.members)
    if (run.runs(m.id) && m.zone != run.life_of(m.id).self.zone)
      return run.name_of(m.id) + " is shown in another zone";
  auto line = detail::ranked(in);
  std::erase_if(line, [&](member_id id) { return !run.runs(id); });
  const auto is_preferred = [&](member_id id) {
    const auto* who = detail::look_up(in, id);
    return who && !in.leader_zone.empty() && who->zone == in.leader_zone;
  };
  for (const auto voter : line) {
    if (!std::ranges::contains(in.voters, voter))
      continue;
    if (is_preferred(voter) && !is_preferred(run.leader()))
      return run.name_of(voter) + " votes in the leader's zone, but does not lead";
    for (const auto other : line)
      if (!std::ranges::contains(in.voters, other) && detail::is_crowding(in, voter, other))
        return run.name_of(other) + " should have the seat of " + run.name_of(voter);
  }
  return {};
}

/// Returns the number of seats that running nodes should still take (L4).
[[nodiscard]] inline std::size_t seats_missing(simulated_cluster& run, const configuration& in) {
  auto order = detail::ranked(in);
  std::erase_if(order, [&](member_id id) { return !run.runs(id); });
  const auto seats = detail::seat_count(order, in);
  const auto taken = static_cast<std::size_t>(
      std::ranges::count_if(in.voters, [&](member_id id) { return run.runs(id); }));
  return in.joint() ? std::max<std::size_t>(seats, 1) : seats - std::min(seats, taken);
}

/// Describes an overdue compaction, or returns an empty text (L2). Compaction is overdue if the log
/// after the newest snapshot calls for another snapshot, or the log before it exceeds
/// `retain_bytes_max`.
[[nodiscard]] inline std::string compaction_due(const raft_core& core) {
  const auto& log = core.log();
  const auto image = core.image();
  const auto covered = image ? image->at.index : log_index{};
  std::size_t above = 0;
  std::size_t below = 0;
  for (auto i = log.first(); i <= log.last().index; ++i)
    (i > covered ? above : below) += log.at(i).weight_bytes();
  for (const auto& run : log.stored().between(covered, log.base().index))
    for (const auto& e : run.read().value_or(std::vector<entry>{}))
      above += e.index > covered && e.index <= log.base().index ? e.weight_bytes() : 0;
  const auto trigger = std::max<std::uint64_t>(core.state().options.snapshot_after_bytes,
                                               image ? image->size() : 0);
  if (above >= trigger)
    return std::to_string(above)
           + " bytes of log follow the newest snapshot, but a new one is due after "
           + std::to_string(trigger);
  // Entries that continue the files stay in memory until the store has returned their run.
  if (log.oldest() == log.base().index && below > core.state().options.retain_bytes_max)
    return std::to_string(below) + " bytes of log precede the newest snapshot, but the maximum is "
           + std::to_string(core.state().options.retain_bytes_max);
  return {};
}

/// Returns the reason why the cluster is not at rest. Empty if it is.
[[nodiscard]] inline std::string unrest(simulated_cluster& run) {
  if (!run.leader())
    return "there is no leader";
  if (!run.settled())
    return "logs or states differ, or entries are uncommitted";
  const auto& in = *run.look(run.leader()).newest.content;
  if (in.joint())
    return "a change of the voters is in progress";
  if (in.awaits_raise())
    return "the leader has not raised the protocol version";
  const auto plan = run.part<monitor>(run.leader()).status().plan;
  if (!plan || !is_at_rest(plan->reason) || plan->reason == plan_reason::last_member)
    return "the leader plans a change of the voters";
  for (const auto id : run.nodes()) {
    const auto* m = detail::look_up(in, id);
    if (!m || m->status != standing::present || m->stopping)
      return run.name_of(id) + (m ? " has a mark, but still runs" : " has not entered the cluster");
    if (run.part<monitor>(id).status().leaving == leave_step::ended)
      return run.name_of(id) + " has left, but still runs";
  }
  auto wrong = seats_amiss(run, in);
  return wrong.empty() ? zones_amiss(run, in) : wrong;
}

} // namespace understudy::testing
