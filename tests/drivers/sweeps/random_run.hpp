// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A whole run from one seed. Grows a cluster under faults and load, and then ends the faults.
/// Checks that the cluster converges, serves requests, and has applied each acknowledged command
/// exactly once.

#include <understudy/detail/engine/membership_monitor/founding/alone.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/rest.hpp"
#include "drivers/sweeps/call_trial.hpp"
#include "drivers/sweeps/operator_trials.hpp"
#include "drivers/sweeps/random_burst.hpp"
#include "drivers/sweeps/random_cluster.hpp"
#include "drivers/sweeps/random_faults.hpp"
#include "drivers/sweeps/random_load.hpp"
#include "drivers/sweeps/random_locks.hpp"
#include "drivers/sweeps/random_recovery.hpp"
#include "drivers/sweeps/random_slow_disks.hpp"
#include "drivers/sweeps/random_storm.hpp"
#include "drivers/sweeps/random_trials.hpp"
#include "drivers/sweeps/random_upset.hpp"
#include "drivers/sweeps/random_watchers.hpp"
#include "drivers/sweeps/random_zones.hpp"
#include "drivers/sweeps/run_plan.hpp"
#include "drivers/sweeps/run_summary.hpp"
#include "drivers/sweeps/source_trial.hpp"
#include "drivers/wired/troubles.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::testing {

/// One run. A broken rule throws `run_failed`.
class random_run {
public:
  explicit random_run(run_plan plan)
      : plan_{fitted(std::move(plan))}, random_{random_stream{plan_.seed}.fork("pauses")},
        run_{plan_}, faults_{plan_, run_, random_stream{plan_.seed}.fork("faults")},
        load_{plan_, run_, random_stream{plan_.seed}.fork("work")},
        trials_{run_, random_stream{plan_.seed}.fork("trials")},
        operator_{run_, random_stream{plan_.seed}.fork("orders")},
        locks_{plan_, run_, random_stream{plan_.seed}.fork("locks")},
        watchers_{run_, random_stream{plan_.seed}.fork("watchers")},
        recovery_{run_, random_stream{plan_.seed}.fork("recovery")} {}

  random_run(const random_run&) = delete;
  random_run& operator=(const random_run&) = delete;

  run_summary execute() {
    faults_.begin();
    plan_.trouble += run_.now() - instant{}; // begins when there is a cluster
    load_.begin();
    if (plan_.locks) {
      locks_.begin();
      watchers_.begin();
    }
    if (run_.guest())
      run_.guest()->begin(plan_, for_guest_);
    if (plan_.disasters > 0)
      run_.schedule(random_.between(interval{0}, instant{plan_.trouble} - run_.now()),
                    [this] { recovery_.back_up(); });
    if (plan_.old_protocol > 0 && random_.chance(0.5))
      faults_.strike_raise();
    live_in_trouble();
    for (int i = 0; i < plan_.disasters; ++i)
      lose_the_cluster();
    calm_down();
    converge();
    finish_update();
    serve();
    release_locks();
    wait_for_guest();
    converge();
    stay();
    stand_trials();
    check_end();
    if (plan_.copies)
      copy_directories();
    if (plan_.options.parts.empty() && !plan_.guest)
      play_further_cluster(plan_.seed);
    return summary();
  }

  /// Returns the simulated cluster, for inspection.
  [[nodiscard]] random_cluster& run() { return run_; }

private:
  /// Parts may know only the commands of a `tally`, and expect one cluster. A guest has one build,
  /// and an update with a recovery needs several.
  [[nodiscard]] static run_plan fitted(run_plan plan) {
    if (!plan.options.parts.empty()) {
      plan.locks = plan.copies = false;
      plan.disasters = 0;
      plan.old_protocol = 0;
    }
    if (plan.guest) {
      plan.locks = plan.copies = false;
      plan.old_protocol = 0;
      if (plan.disasters > 0)
        plan.faults[fault::update] = 0;
    }
    if (auto random = random_stream{plan.seed}.fork("lines"); random.chance(0.25)) {
      // Few commands fit into flight, so that the faults meet the lines of a burst.
      plan.options.node_messages.queue_bytes_max = random.between<std::size_t>(1, 1'000);
      plan.options.client_messages.queue_bytes_max = random.between<std::size_t>(1, 1'000);
    }
    plan.mixes = plan.mixes && plan.options.parts.empty() && !plan.guest;
    if (plan.mixes)
      detail::limit_sizes(plan.options);
    return plan;
  }

  static void play_further_cluster(std::uint64_t seed) {
    if (seed % burst_every == 0)
      detail::burst_run{detail::draw_burst(seed)}.execute();
    else if (seed % burst_every == burst_every / 2)
      detail::storm_run{seed}.execute();
    else if (seed % burst_every == 1)
      detail::upset_run{detail::draw_upset(seed)}.execute();
    else if (seed % slow_disks_every == 0)
      detail::slow_disks_run{detail::draw_slow_disks(seed)}.execute();
  }

  /// Checks safety: no fault may break a rule.
  void live_in_trouble() {
    while (run_.now() < instant{} + plan_.trouble) {
      const auto end = run_.now() + random_.between(std::chrono::milliseconds{1}, plan_.pause_max);
      const bool changing = random_.chance(0.5) && wait_for_voter_change(end);
      if (!changing)
        run_.run_for(end - run_.now());
      if (!ended())
        changing ? faults_.strike_voter_change() : faults_.next();
    }
  }

  /// Waits until a leader begins a change of the voters, and for up to two round trips more.
  /// Returns false if none begins before `end`. A change is so short that randomly timed faults
  /// rarely hit it.
  bool wait_for_voter_change(instant end) {
    const auto& clusters = run_.rules().clusters();
    const auto begun = [&] {
      return clusters.empty() ? 0 : run_.rules().past(clusters.front()).voter_changes();
    };
    const auto before = begun();
    if (!run_.run_until([&] { return begun() != before; }, end - run_.now()))
      return false;
    if (random_.chance(0.5))
      run_.run_for(random_.between(interval{0}, 4 * plan_.options.links.delay_max));
    return true;
  }

  /// Replaces the cluster with a recovered or restored one, while the load and the faults go on.
  void lose_the_cluster() {
    using namespace std::chrono_literals;
    if (ended() || !recovery_.choose())
      return;
    check_calls();
    faults_.begin_again();
    load_.lose_history();
    recovery_.recover();
    load_.begin_again();
    plan_.trouble = run_.now() - instant{} + random_.between(500ms, 4s);
    live_in_trouble();
  }

  /// Checks liveness: once all faults are over, there must soon be a leader (L1).
  void calm_down() {
    load_.stop();
    locks_.stop();
    watchers_.stop();
    if (run_.guest())
      run_.guest()->stop();
    faults_.stop();
    const auto limit = patience() * 10 + lone_voter::patience;
    if (!wait_for([this] { return ended() || is_led(run_); }, limit))
      run_.fail_run("L1", "no leader is known to a majority");
    // Lets messages in flight arrive, admin requests included, and lets leaving nodes finish.
    run_.run_for(std::max(patience() * 16, plan_.options.links.straggle_max));
    if (!ended())
      faults_.unpin_all();
  }

  /// Waits until the cluster is at rest, and helps as an operator would (L2, L4).
  void converge() {
    const auto over = [this] { return ended() || unfinished().empty(); };
    // Most cases that need an operator show at once. But with the smallest limits a new node pulls
    // one entry per round trip, and thousands take minutes.
    const auto enough = [](int rounds) -> interval {
      return rounds == 0 ? std::chrono::seconds{15} : std::chrono::minutes{4};
    };
    for (int rounds = 0; !wait_for(over, enough(rounds)); ++rounds) {
      if (rounds == rounds_max)
        run_.fail_run(awaits_only_zones() ? "L9" : "L2", unfinished());
      faults_.lend_a_hand();
      // An evicted or dead member may be needed until it has a successor.
      if (rounds > 1)
        faults_.send_a_helper();
    }
  }

  /// Checks that a cluster at rest keeps its leader and its configuration, and is ready (L1, L5,
  /// L7).
  void stay() {
    if (ended())
      return;
    const auto leader = run_.leader();
    const auto term = run_.look(leader).vote.term;
    const auto newest = run_.look(leader).newest;
    // A dead member may still be evicted.
    const bool whole = std::ranges::all_of(newest.content->members,
                                           [this](const member& m) { return run_.runs(m.id); });
    run_.run_for(patience() * plan_.calm);
    if (run_.leader() != leader || run_.look(leader).vote.term != term)
      run_.fail_run("L5", "the leader changed, and nothing had happened");
    if (whole && run_.look(leader).newest.index != newest.index)
      run_.fail_run("L5", "the configuration changed, and nothing had happened");
    trials_.check_readiness(leader);
  }

  /// Replaces the older builds one by one, and then uses the newest versions. Random faults rarely
  /// get that far, and only then do the added fields of all nodes have to agree (I4).
  void finish_update() {
    constexpr auto newest = newest_lock_machine::machine_version;
    if (ended() || !plan_.locks || plan_.faults[fault::update] == 0)
      return;
    for (const auto id : run_.nodes())
      if (run_.runs(id) && run_.look(id).machine_version < newest
          && (run_.keeps_log(id) || can_do_without(run_, id))) {
        faults_.start_again(id);
        converge();
      }
    if (ended())
      return;
    run_.give_order(run_.leader(), use_machine_version{newest});
    run_.give_order(run_.leader(), use_protocol_version{});
    run_.run_for(patience() * 4);
  }

  /// Checks that every node replies to a command and a query.
  void serve() {
    if (ended())
      return;
    load_.ask(run_.nodes());
    const auto served = [this] { return load_.unserved().empty(); };
    if (!wait_for(served, std::chrono::minutes{1}))
      run_.fail_run("L2", load_.unserved() + ", and there was no fault");
  }

  /// Checks that log time advances, that locks end, and that watchers catch up (L8).
  void release_locks() {
    if (ended() || !plan_.locks)
      return;
    const auto time
        = [this] { return run_.past().entry_at(run_.past().committed_through()).stamp; };
    const auto later = time() + lock_table::time_step;
    const auto limit = std::chrono::minutes{1};
    if (!wait_for([&] { return locks_.overdue().empty(); }, limit))
      run_.fail_run("L8", locks_.overdue());
    watchers_.watch_through(run_.past().committed_through());
    if (!wait_for([&] { return watchers_.are_done(); }, limit))
      run_.fail_run("L8", "a watcher does not catch up");
    if (!wait_for([&] { return time() >= later; }, limit))
      run_.fail_run("L8", "log time stands still");
  }

  /// Checks that the state machine of a guest keeps nothing overdue (L8).
  void wait_for_guest() {
    if (ended() || !run_.guest())
      return;
    const auto overdue = [this]() -> std::string {
      if (!run_.leader())
        return "there is no leader";
      return run_.guest()->overdue(run_.part<replica>(run_.leader()).machine());
    };
    if (!wait_for([&] { return overdue().empty(); }, std::chrono::minutes{1}))
      run_.fail_run("L8", overdue());
  }

  /// Runs the trials that the plan selects. Most take a part of the cluster away (L3, L4).
  void stand_trials() {
    if (!ended() && faults_.zones().is_used())
      lose_zones();
    if (!ended() && plan_.starves
        && source_trial{run_, random_stream{plan_.seed}.fork("sources")}.execute())
      converge();
    if (!ended() && plan_.mixes && plan_.calm > 0) {
      detail::call_trial{run_, random_stream{plan_.seed}.fork("calls")}.execute();
      converge();
    }
    if (!ended() && plan_.thins_out)
      thin_out();
    if (!ended() && plan_.replaces)
      // The snapshot of a guest can take minutes in the smallest chunks.
      if (const auto victim = trials_.replace_a_voter(std::chrono::minutes{run_.guest() ? 4 : 0})) {
        if (random_.chance(0.5))
          faults_.start_again(*victim);
        converge();
      }
    if (!ended() && plan_.refounds)
      trials_.found_another();
    if (!ended() && plan_.holds) {
      trials_.hold_the_majority();
      converge();
    }
    if (!ended() && plan_.meets_strangers) {
      trials_.meet_strangers();
      converge();
    }
    if (!ended() && plan_.obeys)
      obey();
  }

  /// Cuts off one or two zones in turn, if the cluster should survive that. The other nodes must
  /// serve meanwhile (L9). The later trials expect a leader that stays, so any zone may lead.
  void lose_zones() {
    run_.give_order(run_.leader(), prefer_leader_zone{});
    run_.run_for(patience());
    converge();
    for (auto left = random_.between(1, 2); left > 0 && !ended() && check_spread(); --left) {
      const auto zone = faults_.zones().split_at(random_.pick(in_force().voters));
      const auto evict_after = in_force().rules.evict_after();
      run_.partition({zone.inside, zone.outside});
      // A listener may try each lost source before it learns of the new leader.
      load_.ask(zone.outside, plan_.options.puller.source_timeout * std::ssize(zone.inside));
      if (!wait_for([this] { return load_.unserved().empty(); }, std::chrono::minutes{1}))
        run_.fail_run("L9", load_.unserved() + ", after the loss of one zone");
      run_.run_for(random_.between(interval{0}, 3 * evict_after));
      run_.partition({});
      run_.run_for(patience()); // a cut-off node may be evicted until it is in contact again
      ++zones_lost_;
      converge();
    }
    if (!ended())
      check_spread();
  }

  /// Checks that the voters survive the loss of any zone, if any choice of as many voters does
  /// (L9). Returns true if they do, and all members run.
  bool check_spread() {
    const auto& in = in_force();
    if (!std::ranges::all_of(in.members, [this](const member& m) { return run_.runs(m.id); }))
      return false;
    if (!survives_any_zone(in) && could_survive_any_zone(in))
      run_.fail_run("L9",
                    "the loss of a zone stops the cluster, but other voters would survive it");
    return survives_any_zone(in);
  }

  [[nodiscard]] bool awaits_only_zones() {
    return run_.leader() && unfinished() == zones_amiss(run_, in_force());
  }

  [[nodiscard]] const configuration& in_force() { return *run_.look(run_.leader()).newest.content; }

  /// Carries out admin requests, and then loses the evicted nodes and one voter (L6).
  void obey() {
    operator_.give_orders();
    if (ended())
      return;
    for (const auto id : operator_.switch_off())
      faults_.start_again(id);
    faults_.unpin_all();
    converge();
  }

  /// Cuts links, and checks that the connected majority keeps serving, also as relays.
  void thin_out() {
    const auto core = trials_.thin_out();
    if (core.empty())
      return;
    load_.ask(core);
    const auto relayed = trials_.relayed_by(core);
    if (trials_.stay_led(patience() * 20, relayed) && !relayed.empty()) {
      load_.ask(relayed);
      run_.run_until([this] { return load_.unserved().empty(); }, patience() * 20);
    }
    if (const auto wrong = load_.unserved(); !wrong.empty())
      run_.fail_run("L3", wrong + ", by a connected majority");
    run_.heal();
    run_.run_for(patience()); // a cut-off node may be evicted until it is in contact again
    converge();
  }

  /// Copies directories in a further cluster, whose nodes have real connections (I20).
  void copy_directories() {
    const auto played = wired::play_copies(plan_.seed);
    if (!played.fault.empty() && !played.is_excused)
      throw run_failed{"I20", "seed " + std::to_string(plan_.seed) + ": " + played.fault + "\n"
                                  + played.story};
    copies_ = played.done;
  }

  /// Checks the calls to a cluster that ends.
  void check_calls() {
    if (const auto wrong = load_.unexplained(); !wrong.empty())
      run_.fail_run("I7", wrong);
    locks_.check_changes();
    if (const auto& old = faults_.old_data())
      old->check_log(run_);
  }

  void check_end() {
    run_.check_all();
    check_calls();
    if (run_.guest())
      run_.guest()->check_end();
    if (ended())
      return;
    if (const auto& old = faults_.old_data(); old && run_.rules().recoveries() == 0)
      old->check_state(run_, run_.machine(run_.leader()));
    for (const auto id : run_.nodes())
      if (const auto wrong = load_.wrong_in(run_.machine(id)); !wrong.empty())
        run_.fail_run("I8", run_.name_of(id) + ", " + wrong);
  }

  /// Returns true if the last member has left, which ends the cluster.
  [[nodiscard]] bool ended() const { return run_.counters().last_members > 0; }

  [[nodiscard]] interval patience() const { return plan_.options.core.election_timeout_max; }

  /// Runs until `done`, for about `limit` at most. Polls at intervals, because inspecting the whole
  /// cluster costs as much as a few events.
  template <class Predicate> bool wait_for(Predicate done, interval limit) {
    for (const auto end = run_.now() + limit; !done(); run_.run_for(patience() / 16))
      if (run_.now() > end)
        return false;
    return true;
  }

  /// Returns the reason why the run cannot end yet. Empty if it can.
  std::string unfinished() {
    if (run_.open_calls() > 0)
      return std::to_string(run_.open_calls()) + " calls are open";
    if (auto wrong = unrest(run_); !wrong.empty())
      return wrong;
    const auto& in = in_force();
    if (!std::ranges::contains(in.voters, run_.leader())
        && std::ranges::all_of(in.voters, [this](member_id id) { return run_.runs(id); }))
      return run_.name_of(run_.leader()) + " has no vote, but has not handed the leadership back";
    // A pin may hold back a change, which would begin when the request to unpin arrives.
    for (const auto& m : in.members)
      if (run_.runs(m.id) && (m.pinned || faults_.is_misrepresented(m)))
        return run_.name_of(m.id) + (m.pinned ? " is pinned" : " is shown as another build");
    for (const auto id : run_.nodes()) {
      if (run_.now() - run_.life_of(id).entered < patience())
        return run_.name_of(id) + " has just entered, and may still declare its types";
      if (const auto due = compaction_due(run_.part<raft_core>(id)); !due.empty())
        return run_.name_of(id) + " has " + due;
    }
    return {};
  }

  run_summary summary() {
    run_summary s{.seed = plan_.seed,
                  .hash = run_.trace().hash(),
                  .events = run_.trace().count(),
                  .simulated = run_.now() - instant{},
                  .faults = faults_.done(),
                  .seen = run_.rules().counters(),
                  .nodes = run_.counters(),
                  .orders = run_.orders_given(),
                  .network = run_.net().counters()};
    load_.add_to(s);
    s.trials = trials_.done();
    s.trials.switched_off = operator_.switched_off();
    s.trials.zones_lost = zones_lost_;
    s.locks = locks_.done();
    s.locks += watchers_.done();
    s.recovery = recovery_.done();
    s.copies = copies_;
    s.hands = faults_.hands();
    s.voter_changes_struck = faults_.voter_changes_struck();
    return s;
  }

  /// Maximum number of rounds of operator help before the run fails.
  static constexpr int rounds_max = 7;
  /// Number of seeds for each further cluster: with a burst, with faults in it, and with an upset.
  static constexpr std::uint64_t burst_every = 128;
  static constexpr std::uint64_t slow_disks_every = 32;

  run_plan plan_;
  random_stream random_;
  random_cluster run_;
  simulated_run for_guest_{run_};
  random_faults faults_;
  random_load load_;
  random_trials trials_;
  operator_trials operator_;
  random_locks locks_;
  random_watchers watchers_;
  random_recovery recovery_;
  copy_counters copies_;
  std::uint64_t zones_lost_ = 0;
};

} // namespace understudy::testing
