// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Trials for a cluster at rest. It loses dispensable links, one voter, or its majority for a while
/// (L3, L4, L7). It also meets another founder (B1).

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>

#include "drivers/rest.hpp"
#include "drivers/sweeps/trial_counters.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Draws the trials, and fails the run if one fails. Each needs a cluster at rest: see `unrest`.
class random_trials {
public:
  random_trials(simulated_cluster& run, random_stream random) : run_{run}, random_{random} {}

  random_trials(const random_trials&) = delete;
  random_trials& operator=(const random_trials&) = delete;

  // -- L3: links are cut, and a majority with the leader in it stays connected ------------------

  /// Draws a majority that includes the leader. Cuts random links of all other nodes, also among
  /// them, in one direction or both. Returns the majority, or an empty list with fewer than three
  /// voters.
  [[nodiscard]] std::vector<member_id> thin_out() {
    const auto leader = run_.leader();
    auto core = alive_voters();
    const auto enough = voters().size() / 2 + 1;
    if (voters().size() < 3 || core.size() < enough)
      return {};
    std::erase(core, leader);
    core = some_of(core, random_.between(enough, core.size() + 1) - 1);
    core.push_back(leader);
    std::vector<member_id> others;
    for (const auto id : run_.nodes())
      if (!std::ranges::contains(core, id))
        others.push_back(id);
    for (const auto id : others)
      cut_some(id, core);
    for (auto a = others.begin(); a != others.end(); ++a)
      cut_some(*a, {a + 1, others.end()});
    ++done_.meshes;
    return core;
  }

  /// Returns the members that reach the leader only through a follower in `core`. Leaves out
  /// memory nodes that share a name, because they count as replaced before they find a relay.
  [[nodiscard]] std::vector<member_id> relayed_by(const std::vector<member_id>& core) {
    auto found = run_.nodes();
    const auto leader = run_.leader();
    std::erase_if(found, [&](member_id id) {
      return id == leader || is_linked(id, leader) || (!run_.keeps_log(id) && run_.has_namesake(id))
             || std::ranges::none_of(core,
                                     [&](member_id via) { return can_relay(id, via, leader); });
    });
    done_.relayed += found.size();
    return found;
  }

  /// Runs for `time`, and checks that the leader changes at most once. If it stays, it must not
  /// evict the `relayed` members. Returns true if it stays.
  bool stay_led(interval time, const std::vector<member_id>& relayed = {}) {
    const auto before = leaders();
    run_.run_for(time);
    const auto more = leaders() - before;
    done_.leader_changes += more;
    if (more > 1)
      run_.fail_run("L3", "the leader changed " + std::to_string(more)
                              + " times, and was one of a connected majority");
    if (more > 0)
      return false;
    for (const auto id : relayed)
      if (const auto* m = detail::look_up(in_force(), id); !m || m->status != standing::present)
        run_.fail_run("L3", run_.name_of(id) + " was evicted, although a voter reaches it");
    check_readiness(run_.leader());
    return true;
  }

  // -- L7: a node is ready only while its requests reach a leader --------------------------------

  /// Checks that the nodes with links to and from `leader` are ready, and that nodes without any
  /// relay report that they are cut off. `leader` is none if there is no majority. The last fault
  /// must be three election timeouts old. A node that has just entered has one election timeout for
  /// its first probe.
  void check_readiness(member_id leader) {
    if (run_.options().election_timeout == interval{0})
      return; // the nodes send no probes
    for (const auto id : run_.nodes()) {
      const auto own = run_.part<monitor>(id).status();
      if (run_.paused(id) || own.state != membership::member)
        continue;
      const bool reaches = leader && is_linked(id, leader);
      const bool has_relay = leader && std::ranges::any_of(run_.nodes(), [&](member_id via) {
                               return can_relay(id, via, leader);
                             });
      if (!reaches && !has_relay && (!own.cut_off || run_.part<forwarder>(id).is_served()))
        run_.fail_run("L7", run_.name_of(id) + " reaches no leader, but is ready");
      const bool is_new = run_.now() - run_.life_of(id).entered < patience();
      if (reaches && own.cut_off && !is_new && detail::look_up(in_force(), id))
        run_.fail_run("L7", run_.name_of(id) + " reaches the leader, but is not ready");
    }
  }

  // -- L4: a voter ends, and a listener takes its seat ------------------------------------------

  /// Crashes a dispensable voter, and waits until a listener has taken its seat. Returns the voter,
  /// or nothing if there is no dispensable voter or no listener. `loading` is the time that the
  /// listener may need for a snapshot.
  std::optional<member_id> replace_a_voter(interval loading = {}) {
    auto victims = alive_voters();
    std::erase_if(victims, [&](member_id id) { return !can_do_without(run_, id); });
    if (victims.empty() || !has_listener())
      return std::nullopt;
    const auto leader = run_.leader();
    const bool at_the_top = std::ranges::contains(victims, leader) && random_.chance(0.3);
    const auto victim = at_the_top ? leader : random_.pick(victims);
    const auto since = run_.now();
    const auto due = slowest_clock(evict_after());
    const auto limit = due + slowest_clock(patience() * 5) + loading;
    run_.crash(victim);
    while (seats_missing() > 0) {
      run_.run_for(patience() / 16);
      if (run_.now() - since > limit)
        run_.fail_run("L4", run_.name_of(victim) + " is dead, and "
                                + std::to_string(seats_missing()) + " of its seats are not taken");
    }
    ++done_.voters_replaced;
    done_.leaders_replaced += victim == leader ? 1 : 0;
    const auto took = std::max(run_.now() - since - due, interval{0});
    done_.slowest_step_in
        = std::max(done_.slowest_step_in, static_cast<std::uint64_t>(took * 1'000 / patience()));
    return victim;
  }

  /// Pauses a majority of the voters for longer than `evict_after`, or crashes them if all keep
  /// their logs. Checks that no node writes a configuration meanwhile. Then resumes or restarts
  /// them. A leader may still append the eviction of a member that counts as replaced. It may
  /// also begin to replace the first voter whose crash it notices.
  void hold_the_majority() {
    auto still = some_of(voters(), random_.between(voters().size() / 2 + 1, voters().size()));
    std::erase_if(still, [this](member_id id) { return !run_.runs(id); });
    const bool off
        = std::ranges::all_of(still, [this](member_id id) { return run_.keeps_log(id); });
    const auto& past = run_.rules().past(in_force().cluster);
    const bool may_append
        = (off && understudy::detail::has_quick_seats(in_force()))
          || std::ranges::any_of(still, [this](member_id id) { return run_.has_namesake(id); });
    const auto written = [&] {
      return past.configurations().size() + (may_append ? 0 : past.pending_configurations().size());
    };
    const auto before = written();
    const auto limit = slowest_clock(evict_after() + patience() * 3);
    for (const auto id : still)
      off ? run_.crash(id) : run_.pause(id);
    run_.run_for(limit);
    if (written() != before)
      run_.fail_run("L4", "a configuration was made without a majority of the voters");
    check_readiness({});
    for (const auto id : still)
      off ? static_cast<void>(run_.restart(id)) : run_.resume(id);
    ++done_.majorities_held;
    done_.majorities_restarted += off ? 1 : 0;
  }

  // -- B1, I10: a node starts with `found` set beside an existing cluster -----------------------

  /// Checks that a founder enters the cluster of its contacts and founds no other. Then it leaves.
  void found_another() {
    const auto clusters = run_.rules().clusters().size();
    const auto founder = run_.found("founder", run_.nodes());
    const auto is_listed = [&] { return run_.leader() && detail::look_up(in_force(), founder); };
    const auto enters = [&] { return run_.rules().clusters().size() != clusters || is_listed(); };
    if (!run_.run_until(enters, patience() * 20) || run_.rules().clusters().size() != clusters)
      run_.fail_run("B1", "a node that is told to found does not enter its contacts' cluster");
    run_.leave(founder);
    run_.run_until([&] { return !run_.runs(founder) && !is_listed(); }, patience() * 40);
    ++done_.founders_refused;
  }

  /// Lets a node without contacts found a second cluster in the same network. Restarted nodes get
  /// that node as a contact. Checks that it stays alone, and then removes it.
  void meet_strangers() {
    const auto home = in_force().cluster;
    const auto ours = run_.nodes();
    const auto stranger = run_.found("stranger");
    for (const auto id : ours)
      if (run_.keeps_log(id) && random_.chance(0.5))
        run_.restart(id);
    run_.run_for(patience() * 4);
    const auto& theirs = *run_.look(stranger).newest.content;
    if (theirs.cluster == home || theirs.members.size() != 1
        || run_.rules().clusters().size() != 2 + run_.rules().recoveries())
      run_.fail_run("I10", "a cluster beside this one did not stay alone");
    run_.crash(stranger);
    run_.wipe(stranger);
    run_.run_for(patience()); // its last messages arrive
    // A lone node that meets another cluster waits for an operator.
    for (const auto id : run_.nodes())
      if (run_.part<monitor>(id).status().obstacle.code == errc::cluster_exists)
        run_.restart(id);
    ++done_.strangers;
  }

  // -- results ----------------------------------------------------------------------------------

  [[nodiscard]] const trial_counters& done() const { return done_; }

private:
  [[nodiscard]] const configuration& in_force() { return *run_.look(run_.leader()).newest.content; }
  [[nodiscard]] std::vector<member_id> voters() { return in_force().voters; }

  [[nodiscard]] bool is_linked(member_id a, member_id b) {
    return run_.net().connected(a, b) && run_.net().connected(b, a);
  }

  /// Returns true if `via` can pass messages between `id` and `leader`.
  [[nodiscard]] bool can_relay(member_id id, member_id via, member_id leader) {
    return run_.options().election_timeout > interval{0} && via != id && via != leader
           && is_linked(id, via) && is_linked(via, leader);
  }

  [[nodiscard]] std::vector<member_id> alive_voters() {
    auto found = voters();
    std::erase_if(found, [this](member_id id) { return !run_.runs(id); });
    return found;
  }

  [[nodiscard]] bool has_listener() {
    const auto& in = in_force();
    return std::ranges::any_of(detail::ranked(in), [&](member_id id) {
      return run_.runs(id) && !std::ranges::contains(in.voters, id);
    });
  }

  /// Returns `count` random elements of `all`.
  [[nodiscard]] std::vector<member_id> some_of(std::vector<member_id> all, std::size_t count) {
    std::vector<member_id> drawn;
    while (drawn.size() < count) {
      drawn.push_back(random_.pick(all));
      std::erase(all, drawn.back());
    }
    return drawn;
  }

  /// Cuts some links between `from` and `others`, and sometimes all.
  void cut_some(member_id from, const std::vector<member_id>& others) {
    const bool all = random_.chance(0.2);
    for (const auto to : others) {
      if (!all && random_.chance(0.5))
        continue;
      const auto which = all ? 2 : random_.below(3);
      if (which != 0)
        run_.net().cut(from, to);
      if (which != 1)
        run_.net().cut(to, from);
    }
  }

  /// Returns the number of terms that had a leader.
  [[nodiscard]] std::uint64_t leaders() {
    return run_.rules().past(in_force().cluster).leaders().size();
  }

  [[nodiscard]] std::size_t seats_missing() {
    if (!is_led(run_))
      return 1;
    const auto seen = run_.look(run_.leader());
    return seen.newest.index != seen.committed.index ? 1 : testing::seats_missing(run_, in_force());
  }

  /// Returns the run time in which `time` passes on the slowest clock.
  [[nodiscard]] interval slowest_clock(interval time) const {
    return time * 1'000 / (1'000 - run_.options().clock_drift_permille);
  }

  [[nodiscard]] interval patience() const { return run_.options().core.election_timeout_max; }
  [[nodiscard]] interval evict_after() { return in_force().rules.evict_after(); }

  simulated_cluster& run_;
  random_stream random_;
  trial_counters done_;
};

} // namespace understudy::testing
