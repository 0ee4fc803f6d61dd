// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Draws the faults of a random run one by one, by the weights of its plan. Most faults end after
/// some time.

#include <understudy/core/time.hpp>
#include <understudy/detail/runtime/parts/part_checks.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/old_cluster.hpp"
#include "drivers/rest.hpp"
#include "drivers/sweeps/fault_dice.hpp"
#include "drivers/sweeps/fault_kinds.hpp"
#include "drivers/sweeps/intervention_counters.hpp"
#include "drivers/sweeps/random_cluster.hpp"
#include "drivers/sweeps/random_founding.hpp"
#include "drivers/sweeps/random_links.hpp"
#include "drivers/sweeps/random_operator.hpp"
#include "drivers/sweeps/random_updates.hpp"
#include "drivers/sweeps/random_zones.hpp"
#include "drivers/sweeps/run_plan.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Grows the cluster of a run and injects faults.
class random_faults {
public:
  random_faults(const run_plan& plan, random_cluster& run, random_stream random)
      : plan_{plan}, run_{run}, dice_{run, plan.options.core.election_timeout_max, random},
        links_{plan, run, dice_}, operator_{run, random.fork("operator")},
        updates_{plan.faults[fault::update] > 0, run, random.fork("updates"),
                 [this](member_id id) { return can_lose(id); }},
        zones_{plan, run, random.fork("zones")}, lasting_{random.fork("lasting")} {
    run_.may_end = operator_.may_go = [this](member_id id) { return can_lose(id); };
    run_.replace = [this](member_id id) { start_again(id); };
    run_.prepare = [this](member_id id, tally& machine) {
      broken_[id] = false;
      machine.broken = &broken_[id];
    };
  }

  random_faults(const random_faults&) = delete;
  random_faults& operator=(const random_faults&) = delete;

  /// Starts the nodes that found the cluster. With several founders, waits until it exists.
  void begin() {
    started_ = std::max<std::size_t>(std::min(plan_.together, plan_.nodes), 1);
    if (plan_.old_protocol > 0)
      open_old_data(dice_.random().fork("old data"));
    else if (started_ == 1)
      run_.found("n1");
    else
      random_founding{run_, dice_.random().fork("founding")}.found(started_);
    for (const auto id : run_.nodes())
      contacts_[id] = run_.nodes();
  }

  /// Forgets a cluster that is about to be lost. Its successor grows from one node.
  void begin_again() {
    dice_.cancel();
    links_.stop();
    stopping_.clear();
    started_ = 1;
  }

  /// Injects the next fault, or lets one more node enter.
  void next() {
    if (run_.nodes().empty())
      return; // all nodes are down for now
    if (started_ < plan_.nodes && dice_.random().chance(0.4))
      return enter("n" + std::to_string(++started_));
    // Now and then nothing happens for a while.
    const auto ticket = dice_.random().below(plan_.faults.sum() * 5 / 4 + 1);
    if (ticket < plan_.faults.sum())
      strike(plan_.faults.drawn(ticket));
  }

  /// Injects a fault during a change of the voters: a split, or any other fault of the plan.
  void strike_voter_change() {
    if (run_.nodes().empty() || plan_.faults.sum() == 0)
      return;
    ++voter_changes_struck_;
    if (plan_.faults[fault::one_way_cut] > 0 && dice_.random().chance(0.5))
      links_.split_changing_voters();
    else
      strike(plan_.faults.drawn(dice_.random().below(plan_.faults.sum())));
  }

  /// Injects a fault while the first leader raises the protocol version of old data.
  void strike_raise() {
    const auto has_raised
        = [this](member_id id) { return !run_.look(id).newest.content->awaits_raise(); };
    if (plan_.faults.sum() == 0
        || !run_.run_until([&] { return std::ranges::any_of(run_.nodes(), has_raised); },
                           trouble_left()))
      return;
    run_.run_for(dice_.random().between(interval{0}, 2 * plan_.options.links.delay_max));
    if (plan_.faults[fault::power_cut] > 0 && dice_.random().chance(0.5))
      strike(fault::power_cut);
    else
      strike(plan_.faults.drawn(dice_.random().below(plan_.faults.sum())));
  }

  /// Returns the old data with which the run has begun, if any.
  [[nodiscard]] const std::optional<old_cluster>& old_data() const { return old_; }

  /// Undoes all faults and cancels the scheduled ones. Irreversible effects remain, such as a clock
  /// that is ahead or a node that is gone.
  void stop() {
    dice_.stop();
    links_.stop();
    updates_.stop();
    for (const auto id : run_.nodes()) {
      wake_up(id);
      run_.reset_clock(id);
      run_.fill_disk(id, false);
      run_.set_rates(id, plan_.options.pace.per_second);
    }
    for (const auto id : stopping_)
      if (run_.runs(id))
        run_.crash(id);
    for (const auto id : run_.sleepers()) {
      run_.fill_disk(id, false);
      start_again(id);
    }
  }

  /// Starts one more node.
  void enter(const std::string& name) {
    auto contacts = run_.nodes();
    contacts_[run_.enter(name)] = std::move(contacts);
  }

  /// Acts as the operator once all faults are over. Restarts nodes that cannot recover by
  /// themselves, and evicts nodes that failed to leave.
  void lend_a_hand() {
    operator_.give_up_orders();
    for (const auto id : run_.nodes()) {
      if (updates_.is_outdated(id)) {
        ++hands_.outdated;
        start_again(id);
      } else if (auto* why = need_of(id)) {
        ++*why;
        start_anew(id);
      } else if (needs_directory(id)) {
        run_.gives_directories = true;
        start_again(id);
      } else {
        hands_.leave_cut_off
            += run_.part<monitor>(id).status().leaving == leave_step::ended ? 1 : 0;
        operator_.see_to_end_of(id);
      }
    }
    unpin_all();
  }

  /// Adds one more node, as a successor for a node that cannot go without one.
  void send_a_helper() { enter("h" + std::to_string(++hands_.helpers)); }

  void unpin_all() { operator_.unpin_all(dice_.somebody()); }

  /// Restarts a node, with its log if it kept it. Sometimes wipes a disk that the cluster can lose.
  void start_again(member_id node) {
    if (run_.counters().last_members > 0)
      return;
    if (run_.runs(node))
      run_.crash(node);
    if (run_.sleeps(node) && dice_.random().chance(0.2) && !dice_.over() && can_lose(node))
      run_.wipe(node);
    if (run_.nodes().empty() && !run_.sleeps(node)) // no running node could admit it
      return dice_.later(dice_.some_time(), [this, node] { start_again(node); });
    stopping_.erase(node);
    const auto id = run_.restart(node);
    contacts_[id] = run_.nodes();
  }

  /// Returns true if the roster shows the wrong state machine version for a running node.
  [[nodiscard]] bool is_misrepresented(const member& shown) const {
    return updates_.is_misrepresented(shown);
  }

  [[nodiscard]] const random_zones& zones() const { return zones_; }

  /// Returns the number of injected faults of each kind.
  [[nodiscard]] const fault_table& done() const { return done_; }
  [[nodiscard]] std::uint64_t voter_changes_struck() const { return voter_changes_struck_; }
  [[nodiscard]] const intervention_counters& hands() const { return hands_; }

private:
  /// Returns true if the node stays pinned, because it has no directory and all voters have one.
  [[nodiscard]] bool needs_directory(member_id id) {
    const auto* in = run_.look(id).committed.content;
    return in && !run_.life_of(id).self.durable && detail::bars_memory(*in);
  }

  void open_old_data(random_stream random) {
    started_ = random.between<std::size_t>(1, plan_.nodes);
    old_.emplace(old_cluster::shape{.protocol = plan_.old_protocol,
                                    .members = started_,
                                    .is_joint = random.chance(0.3),
                                    .has_dead_voter = random.chance(0.3)},
                 plan_.options.rules, random);
    old_->start_in(run_);
  }

  void strike(fault what) { done_[what] += befall(what) ? 1 : 0; }

  /// Injects the fault. Returns true if that was possible.
  bool befall(fault what) {
    switch (what) {
    case fault::crash:
      return crash_one();
    case fault::power_cut:
      return cut_power();
    case fault::pause:
      return pause_one();
    case fault::clock_rate:
      return change_clock(dice_.somebody());
    case fault::clock_jump:
      return jump_clock_of(dice_.somebody());
    case fault::stall:
      return stall_part_of(dice_.somebody());
    case fault::full_disk:
      return fill_disks();
    case fault::broken_machine:
      return break_machine();
    case fault::leave:
      return operator_.leave_one(dice_.somebody());
    case fault::order:
      return operator_.give_order(dice_.somebody());
    case fault::update:
      return update();
    case fault::stop:
      return stop_some();
    case fault::lose_zone:
      return zones_.is_used() && lose_zone();
    case fault::rezone:
      if (zones_.is_used())
        zones_.rezone(dice_.somebody());
      return zones_.is_used();
    default:
      return links_.befall(what);
    }
  }

  // -- processes --------------------------------------------------------------------------------

  /// Crashes a node if it keeps its log, or if a quorum remains without it. A memory node loses its
  /// copy of the data.
  bool crash_one() {
    const auto victim = dice_.somebody();
    if (!run_.keeps_log(victim) && !can_lose(victim))
      return false;
    constexpr double returning = 0.7;
    if (run_.keeps_log(victim) && lasting_.chance(0.15))
      crash_in_a_loop(victim, lasting_.between(2, 6));
    else if (run_.keeps_log(victim) && dice_.random().chance(0.5))
      end_at_work({victim}, returning);
    else
      end_all({victim}, returning);
    return true;
  }

  /// Crashes a node `times` times, each time soon after its restart.
  void crash_in_a_loop(member_id node, int times) {
    if (times == 0 || !run_.runs(node) || !run_.keeps_log(node))
      return;
    run_.crash(node);
    dice_.later(lasting_.between(interval{1}, dice_.patience()), [=, this] {
      if (run_.sleeps(node))
        start_again(node);
      dice_.later(lasting_.between(interval{1}, dice_.patience()),
                  [=, this] { crash_in_a_loop(node, times - 1); });
    });
  }

  /// Crashes the victims one after the other, so that seats pass in between. They restart only
  /// after the last crash.
  void end_in_turn(const std::vector<member_id>& victims) {
    const auto length = lasting_.between(dice_.patience() / 8, 8 * dice_.patience());
    for (const auto id : victims) {
      dice_.later(lasting_.between(interval{0}, length), [=, this] {
        if (run_.runs(id) && run_.keeps_log(id))
          run_.crash(id);
      });
      dice_.later(length + dice_.some_time(), [=, this] {
        if (run_.sleeps(id))
          start_again(id);
      });
    }
  }

  /// Crashes all nodes that keep their logs, or a random subset of them, mostly at the same moment.
  bool cut_power() {
    auto victims = run_.nodes();
    const bool everywhere = dice_.random().chance(0.5);
    std::erase_if(victims, [&](member_id id) {
      return !run_.keeps_log(id) || (!everywhere && dice_.random().chance(0.5));
    });
    if (lasting_.chance(0.25))
      end_in_turn(victims);
    else if (dice_.random().chance(0.5))
      end_at_work(victims, 1);
    else
      end_all(victims, 1);
    return !victims.empty();
  }

  /// Cuts a zone off, and often crashes those of its nodes that the cluster can lose. In half of
  /// the cases the zone stays away for long enough to be evicted.
  bool lose_zone() {
    const auto zone = zones_.split_at(dice_.somebody());
    const bool crashes = dice_.random().chance(0.5);
    auto away = dice_.some_time();
    if (dice_.random().chance(0.5))
      away += plan_.options.rules.evict_after();
    for (const auto id : zone.inside) {
      links_.cut_off(id, zone.outside, away);
      if (crashes && (run_.keeps_log(id) || can_lose(id))) {
        run_.crash(id);
        dice_.later(away, [this, id] { start_again(id); });
      }
    }
    return true;
  }

  /// Stalls the victims' disks, and then crashes all victims at once while writes are queued.
  void end_at_work(const std::vector<member_id>& victims, double returning) {
    const auto wanted = dice_.random().between(std::chrono::milliseconds{2}, dice_.patience() / 2);
    const auto slow = std::min(wanted, trouble_left());
    for (const auto id : victims)
      run_.stall(id, place_of::writer, slow);
    dice_.later(dice_.random().between(interval{0}, slow), [=, this] {
      auto there = victims;
      std::erase_if(there, [&](member_id id) { return !run_.runs(id) || !run_.keeps_log(id); });
      end_all(there, returning);
    });
  }

  /// Cleanly stops one or all of the nodes that keep their logs, as a supervisor does.
  bool stop_some() {
    auto victims = run_.nodes();
    if (dice_.random().chance(0.5))
      victims = {dice_.somebody()};
    std::erase_if(victims, [&](member_id id) { return !run_.keeps_log(id); });
    for (const auto id : victims) {
      if (id.value % 3 == 0)
        run_.shut_down(id);
      else
        run_.step_aside(id);
      stopping_.insert(id);
      dice_.later(dice_.some_time(), [this, id] { start_again(id); });
    }
    return !victims.empty();
  }

  /// Crashes the victims. Each restarts later with the probability `returning`.
  void end_all(const std::vector<member_id>& victims, double returning) {
    for (const auto id : victims)
      run_.crash(id);
    for (const auto id : victims)
      if (dice_.random().chance(returning))
        dice_.later(dice_.some_time(), [this, id] { start_again(id); });
  }

  /// Restarts a node as another build, or requests a newer state machine version.
  bool update() {
    const auto who = dice_.somebody();
    if (dice_.random().chance(0.5)) {
      updates_.order_one(who);
      return true;
    }
    if (!run_.keeps_log(who) && !can_lose(who))
      return false;
    end_all({who}, 1);
    return true;
  }

  /// Returns true if a quorum remains without `victim`. A node already counts as lost if its state
  /// machine throws, it is to lose its vote, or its build is outdated.
  bool can_lose(member_id victim) {
    return run_.nodes().size() > 1 && can_decide(run_, [&](member_id id) {
             return id != victim && !broken_[id] && !operator_.wants_out(id)
                    && !updates_.is_outdated(id);
           });
  }

  void start_anew(member_id node) {
    run_.crash(node);
    run_.wipe(node);
    start_again(node);
  }

  bool pause_one() {
    const auto who = dice_.somebody();
    if (run_.paused(who))
      return false;
    run_.pause(who);
    dice_.later(dice_.some_time(), [this, who] { wake_up(who); });
    return true;
  }

  void wake_up(member_id who) {
    if (run_.runs(who) && run_.paused(who))
      run_.resume(who);
  }

  bool change_clock(member_id of) {
    run_.set_clock(of, dice_.random().between(500, 2'000));
    dice_.later(dice_.some_time(), [this, of] {
      if (run_.runs(of))
        run_.reset_clock(of);
    });
    return true;
  }

  /// Stalls a random component. A stall cannot be canceled, so it must expire by the end of the
  /// fault phase.
  bool stall_part_of(member_id node) {
    const bool has_added = part_at(plan_.options.parts, part_place::added) != nullptr;
    const auto part_count = static_cast<std::size_t>(place_of::added_parts) + (has_added ? 1 : 0);
    const auto part = static_cast<place_of>(dice_.random().below(part_count));
    const auto how_long = std::min(dice_.some_time(), trouble_left());
    if (lasting_.chance(0.15))
      slow_disk(node, how_long, lasting_.between(2, 8));
    else if (lasting_.chance(0.2))
      slow_down_some(std::min(8 * how_long, trouble_left()));
    else if (how_long > interval{0})
      run_.stall(node, part, how_long);
    return how_long > interval{0};
  }

  /// Makes each of the next `syncs` syncs of a node take `each`.
  void slow_disk(member_id node, interval each, int syncs) {
    if (syncs == 0 || !run_.runs(node) || each > trouble_left())
      return;
    run_.stall(node, place_of::writer, each);
    dice_.later(each + interval{1}, [=, this] { slow_disk(node, each, syncs - 1); });
  }

  /// Slows down the disks or the state machines of a random set of nodes.
  void slow_down_some(interval how_long) {
    auto rates = plan_.options.pace.per_second;
    if (lasting_.chance(0.7))
      rates.sync_max = lasting_.between(dice_.patience() / 8, 2 * dice_.patience());
    else
      rates.applies = lasting_.between<std::uint64_t>(100, 1'000);
    rates.sync_min = rates.sync_max / 4;
    for (const auto id : run_.nodes())
      if (lasting_.chance(0.6)) {
        run_.set_rates(id, rates);
        dice_.later(how_long, [this, id] { run_.set_rates(id, plan_.options.pace.per_second); });
      }
  }

  [[nodiscard]] interval trouble_left() const {
    return std::max(instant{} + plan_.trouble - run_.now(), interval{0});
  }

  /// Fills the disk of one node, or of all nodes, as happens with equal disks and equal logs.
  bool fill_disks() {
    auto victims = run_.nodes();
    if (dice_.random().chance(0.5))
      victims = {dice_.somebody()};
    std::erase_if(victims, [&](member_id id) {
      return run_.part<raft_core>(id).state().options.volatile_log;
    });
    for (const auto id : victims) {
      run_.fill_disk(id, true);
      dice_.later(dice_.some_time(), [this, id] { run_.fill_disk(id, false); });
    }
    return !victims.empty();
  }

  bool jump_clock_of(member_id node) {
    run_.jump_clock(node, dice_.some_time());
    return true;
  }

  /// Makes a node's state machine throw until the node is restarted.
  bool break_machine() {
    const auto who = dice_.somebody();
    if (!can_lose(who))
      return false;
    broken_[who] = true;
    dice_.later(dice_.some_time(), [this, who] {
      if (run_.runs(who) && (run_.keeps_log(who) || can_lose(who)))
        start_again(who);
    });
    return true;
  }

  /// Returns the counter of the reason if a dispensable node needs a restart, otherwise null. The
  /// reasons are a stopped state machine, an eviction, and the loss of all contacts and known
  /// members.
  std::uint64_t* need_of(member_id id) {
    const auto& clusters = run_.rules().clusters();
    const auto& now = *run_.rules().past(clusters.front()).configurations().back().content;
    const bool may_go = can_lose(id) || !detail::votes_in(now, id);
    if (broken_[id])
      return may_go ? &hands_.machine_stopped : nullptr;
    if (run_.part<monitor>(id).status().state == membership::failed)
      return may_go ? &hands_.sent_away : nullptr;
    auto known = contacts_[id];
    if (const auto* in = run_.look(id).newest.content) {
      if (detail::votes_in(*in, id) && detail::look_up(now, id))
        return nullptr;
      for (const auto& m : in->members)
        known.push_back(m.id);
    }
    const bool knows_one = std::ranges::any_of(
        known, [&](member_id k) { return k != id && run_.runs(k) && detail::look_up(now, k); });
    return knows_one ? nullptr : &hands_.left_alone;
  }

  const run_plan& plan_;
  random_cluster& run_;
  fault_dice dice_;
  random_links links_;
  random_operator operator_;
  random_updates updates_;
  random_zones zones_;
  random_stream lasting_; ///< for the faults that repeat, or that spread over time
  std::map<member_id, std::vector<member_id>> contacts_; ///< the contacts each node started with
  std::map<member_id, bool> broken_;                     ///< true if the state machine throws
  std::set<member_id> stopping_;                         ///< cleanly stopping, to restart later
  std::optional<old_cluster> old_;
  std::size_t started_ = 0;
  fault_table done_;
  std::uint64_t voter_changes_struck_ = 0;
  intervention_counters hands_;
};

} // namespace understudy::testing
