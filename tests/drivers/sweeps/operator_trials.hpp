// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends admin requests to a cluster at rest, and then ends nodes that it must not need (L6).

#include <understudy/core/ids.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include "drivers/rest.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <vector>

namespace understudy::testing {

/// Simulates an operator who evicts some nodes, waits until the voters have changed, and then
/// switches nodes off.
class operator_trials {
public:
  operator_trials(simulated_cluster& run, random_stream random) : run_{run}, random_{random} {}

  /// Sends one to four admin requests. Waits up to four election timeouts after each, so some
  /// overlap.
  void give_orders() {
    for (auto left = random_.between(1, 4); left > 0; --left) {
      give_one();
      run_.run_for(random_.between(interval{0}, patience() * 4));
    }
    const auto limit
        = newest().rules.evict_after() + run_.options().membership.leave_limit + patience() * 40;
    if (!run_.run_until([this] { return is_done(); }, limit * 2))
      run_.fail_run("L6", "the voters still change long after the last admin request");
  }

  /// Switches off all evicted nodes, and then one voter if there are three or more. The remaining
  /// nodes must have a leader each time. Returns the nodes that were switched off.
  std::vector<member_id> switch_off() {
    std::vector<member_id> off;
    for (const auto& m : std::vector{newest().members})
      if (m.status == standing::evicted && run_.runs(m.id))
        off.push_back(end(m.id));
    if (const auto voters = newest().voters;
        voters.size() > 2
        && std::ranges::all_of(voters, [this](member_id id) { return run_.runs(id); }))
      off.push_back(end(random_.pick(voters)));
    return off;
  }

  /// Returns how many nodes were switched off.
  [[nodiscard]] std::uint64_t switched_off() const { return switched_off_; }

private:
  void give_one() {
    auto there = detail::ranked(newest());
    std::erase_if(there, [this](member_id id) { return !run_.runs(id) || sent_.contains(id); });
    if (there.empty())
      return;
    const auto at = random_.pick(there);
    const auto whom = random_.pick(there);
    const auto what = random_.below(there.size() > 1 ? 6 : 2);
    if (what > 2 && !can_spare(whom))
      return;
    if (what > 2)
      sent_.insert(whom);
    switch (what) {
    case 0:
      return run_.give_order(at, transfer_leadership{whom});
    case 1: {
      auto rules = newest().rules;
      rules.max_voters = random_.between(1u, 5u);
      rules.min_voters = random_.between(1u, rules.max_voters);
      return run_.give_order(at, set_rules{rules});
    }
    case 2:
      return run_.snapshot_now(at);
    case 3:
      return run_.give_order(at, pin_member{whom, true});
    case 4:
      return run_.leave(whom);
    default:
      return run_.give_order(at, mark_member{whom, standing::evicted});
    }
  }

  /// Returns true if at least half of the members that would stay in line are running. The leader
  /// breaks a tie by evicting a dead voter. With fewer, it has to keep the votes of the members
  /// that the operator removes, until a dead voter returns or a successor enters.
  [[nodiscard]] bool can_spare(member_id whom) {
    auto staying = detail::ranked(newest());
    std::erase_if(staying, [&](member_id id) { return id == whom || sent_.contains(id); });
    const auto running
        = std::ranges::count_if(staying, [this](member_id id) { return run_.runs(id); });
    return 2 * running >= std::ssize(staying);
  }

  /// Ends the process of a node that the cluster must not need.
  member_id end(member_id who) {
    run_.crash(who);
    ++switched_off_;
    if (!run_.run_until([this] { return is_led(run_); }, patience() * 20))
      run_.fail_run("L6", "no node leads without " + run_.name_of(who));
    return who;
  }

  [[nodiscard]] bool is_done() {
    if (run_.counters().last_members > 0)
      return true;
    if (!is_led(run_))
      return false;
    const auto seen = run_.look(run_.leader());
    const auto plan = run_.part<monitor>(run_.leader()).status().plan;
    return seen.newest.index == seen.committed.index && !seen.newest.content->joint() && plan
           && is_at_rest(plan->reason) && !awaits_successor(plan->reason, *seen.newest.content)
           && std::ranges::none_of(seen.newest.content->members, [this](const member& m) {
                return m.status == standing::leaving && is_at_work(m.id);
              });
  }

  /// Returns true if an evicted voter has to stay, as while its only successor loads a snapshot.
  [[nodiscard]] bool awaits_successor(plan_reason reason, const configuration& in) {
    return reason == plan_reason::last_member
           && std::ranges::any_of(in.members, [&](const member& m) {
                return m.status == standing::evicted && std::ranges::contains(in.voters, m.id)
                       && run_.runs(m.id);
              });
  }

  /// Returns false after a leave has ended. A real process then stops, but a simulated one runs on.
  [[nodiscard]] bool is_at_work(member_id id) {
    return run_.runs(id) && run_.part<monitor>(id).status().leaving != leave_step::ended;
  }

  [[nodiscard]] const configuration& newest() {
    return *run_.rules().past(run_.rules().clusters().front()).configurations().back().content;
  }

  [[nodiscard]] interval patience() const { return run_.options().core.election_timeout_max; }

  simulated_cluster& run_;
  random_stream random_;
  std::set<member_id> sent_; ///< targets of requests to evict, pin or leave
  std::uint64_t switched_off_ = 0;
};

} // namespace understudy::testing
