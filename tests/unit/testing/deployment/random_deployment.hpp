// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A run in which a `scheduler` replaces, shrinks and restarts a cluster in a random order, with
/// zones, pins, crashes, pauses and short grace periods. It checks the rules L13 to L16.

#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include "drivers/rest.hpp"
#include "unit/testing/deployment/scheduler.hpp"
#include "unit/testing/deployment/strength.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace understudy::testing::detail {

/// Returns the options of a service with random settings. Pinned nodes have names that begin with
/// p.
[[nodiscard]] inline simulation_options deployment_options(random_stream random) {
  using namespace std::chrono_literals;
  simulation_options o;
  if (random.chance(0.4)) {
    o.rules.max_voters = random.between(3U, 7U);
    o.rules.min_voters = random.between(1U, std::min(o.rules.max_voters, 5U));
  }
  o.rules.evict_after_ms = random.chance(0.2) ? 10'000 : 4'000;
  o.durable = random.chance(0.8) ? 1 : 0.6;
  if (o.durable < 1 && random.chance(0.4))
    o.durable = 0;
  o.crash_noticed = random.chance(0.7) ? 1 : 0;
  o.links.delay_max = random.between(200us, 5ms);
  o.links.in_order = random.chance(0.5);
  o.pace.mailboxes.resize(static_cast<std::size_t>(place_of::reader) + 1);
  o.pace.mailboxes[static_cast<std::size_t>(place_of::writer)] = {1, random.between(100us, 10ms)};
  o.election_timeout = o.core.election_timeout_max;
  o.rejoin = rejoin_rule::always;
  o.membership.at_stop = stop_kind::step_aside;
  o.membership.admission = [](const member& who, const configuration&) {
    return admission_ruling{who.name.starts_with('p') ? admission_verdict::as_listener
                                                      : admission_verdict::take_in};
  };
  o.proof_time = 2 * o.core.election_timeout_max;
  return o;
}

/// One run. A broken rule throws `run_failed`.
class random_deployment {
public:
  explicit random_deployment(std::uint64_t seed)
      : random_{random_stream{seed}.fork("steps")},
        run_{deployment_options(random_.fork("options")), seed},
        scheduler_{run_, random_.fork("writes"), random_.chance(0.5) ? interval{0} : drain},
        has_zones_{random_.chance(0.3)} {}

  void execute() {
    take_steps({&random_deployment::crash_in_turn, &random_deployment::roll_back,
                &random_deployment::pause_successors, &random_deployment::pause_successors,
                &random_deployment::stop_after_crashes});
    end();
  }

  /// Runs nodes of `release` beside new ones, and replaces them at the end. Until then the
  /// scheduler is as patient as that release needs it to be.
  void execute_beside(const earlier_release& release) {
    scheduler_.mix_in(release);
    is_patient_ = true;
    take_steps({&random_deployment::roll_back});
    scheduler_.end_mixing();
    for (const auto& name : scheduler_.serving())
      while (scheduler_.runs_earlier_release(name) && !remove({name}))
        add(1);
    end();
  }

private:
  using names = scheduler::names;
  using step = void (random_deployment::*)();

  static constexpr interval drain = std::chrono::seconds{1};
  /// Time from the signal to the kill, for a scheduler that does not wait for a longer drain.
  static constexpr interval short_grace = std::chrono::seconds{3};
  /// Time for a stop after its drain. It is far below `catch_up_limit`.
  static constexpr interval stop_limit = std::chrono::seconds{4};
  static constexpr interval ready_limit = std::chrono::seconds{8};
  /// Time for which a late report of a stopped process may mark the node that has returned.
  static constexpr interval late_mark_limit = std::chrono::milliseconds{200};

  /// Founds the cluster, and takes random ones of the usual steps and of `steps`.
  void take_steps(std::vector<step> steps) {
    scheduler_.on_ready = [this](const std::string& name) { check_seat_of(name); };
    add(1);
    add(random_.between<std::size_t>(0, 6));
    steps.insert(steps.end(), {&random_deployment::new_first, &random_deployment::old_first,
                               &random_deployment::shrink, &random_deployment::restart_in_turn,
                               &random_deployment::restart_all, &random_deployment::crash,
                               &random_deployment::crash, &random_deployment::overlap});
    for (auto left = random_.between(2, 5); left > 0; --left) {
      (this->*random_.pick(steps))();
      check_writes();
    }
  }

  void end() {
    come_to_rest();
    check_data();
  }

  // -- the steps ----------------------------------------------------------------------------------

  /// Replaces nodes one by one, or all of them at once.
  void new_first() {
    const auto old = some_nodes();
    const bool at_once = random_.chance(0.5);
    for (std::size_t i = 0; i < (at_once ? 1 : old.size()); ++i) {
      add(at_once ? old.size() : 1);
      remove(at_once ? old : names{old[i]});
    }
  }

  void old_first() {
    for (const auto& name : some_nodes())
      if (remove({name}))
        add(1);
  }

  void shrink() { remove(some_nodes()); }

  /// Starts a new node while an old one stops.
  void overlap() {
    const names old{some_nodes().front()};
    if (!can_spare(old))
      return;
    scheduler_.signal(old.front(), random_.between(interval{0}, drain / 10));
    add(1);
    await_stop(old);
    scheduler_.remove_disk(old.front());
  }

  void restart_in_turn() {
    for (const auto& name : some_nodes())
      if (can_spare({name}))
        restart(name);
  }

  /// Stops all nodes, at once or in turn. One disk may be lost.
  void restart_all() {
    if (run_.options().durable < 1)
      return;
    auto all = scheduler_.serving();
    scheduler_.expect_outage();
    const bool in_turn = random_.chance(0.5);
    const auto excused = lists_crashed() ? run_.options().membership.leave_limit : interval{0};
    for (const auto& name : all) {
      scheduler_.signal(name, random_.between(interval{0}, drain / 10));
      if (in_turn)
        await_end({name}, excused);
    }
    await_end(all, excused);
    const auto lost = scheduler_.id_of(all.back());
    if (random_.chance(0.5) && can_decide(run_, [&](member_id id) { return id != lost; })) {
      scheduler_.remove_disk(all.back());
      crashed_.insert(lost);
      all.pop_back();
    }
    stopped_.clear();
    for (const auto& name : all)
      scheduler_.start(name);
    await_ready(all);
  }

  /// Kills a node for good, if the others have a majority.
  void crash() {
    const names one{some_nodes().front()};
    if (can_lose(one))
      kill(one);
  }

  /// Kills as many nodes as the majority allows, and then stops a further node. Without listeners,
  /// only the stop can take the seats of the dead voters in time.
  void stop_after_crashes() {
    auto victims = some_nodes();
    while (!victims.empty() && !can_lose(victims))
      victims.pop_back();
    kill(victims);
    remove({some_nodes().front()});
  }

  /// Kills nodes one by one, each as soon as the successor of the previous one is ready. A new
  /// cluster of three unpinned nodes survives that.
  void crash_in_turn() {
    if (run_.options().durable < 1 || unpinned(scheduler_.serving()) < 3
        || unpinned(scheduler_.serving()) < floor_of(committed().rules))
      return;
    come_to_rest();
    for (const auto& name : some_nodes()) {
      const auto id = scheduler_.id_of(name);
      if (!quorum_among(committed(), [&](member_id one) { return one != id && run_.runs(one); }))
        run_.fail_run("L14",
                      "all nodes are ready, but the crash of " + name + " ends the majority");
      kill({name});
      await_notice();
      add(1, false);
      if (!scheduler_.await([&] { return !is_changing(); }, ready_limit))
        run_.fail_run("L14", "a change of the voters does not end");
    }
  }

  /// Adds nodes that crash once they are ready, so that they never get a signal.
  void roll_back() {
    auto added = add(random_.between<std::size_t>(1, 3));
    run_.run_for(random_.between(interval{0}, drain));
    while (!added.empty() && !can_lose(added))
      added.pop_back();
    kill(added);
  }

  /// Replaces all nodes at once. Some of the new ones pause while the old ones stop.
  void pause_successors() {
    using namespace std::chrono_literals;
    const auto old = scheduler_.serving();
    const auto added = add(std::min<std::size_t>(old.size(), 4));
    if (!can_spare(old))
      return;
    scheduler_.expect_outage();
    const auto delay = random_.between(interval{0}, 2 * drain);
    const auto length
        = random_.between(interval{500ms}, std::min<interval>(6s, evict_after() - 2s));
    for (const auto& name : added)
      if (random_.chance(0.7))
        scheduler_.pause(name, delay, length);
    const auto first = past().configurations().size() - 1;
    const auto resumed = run_.now() + delay + length;
    for (const auto& name : old)
      scheduler_.signal(name, random_.between(interval{0}, drain / 50));
    await_stop(old, delay + length);
    run_.run_for(std::max(interval{0}, resumed - run_.now()) + 1ms);
    check_seats_of(added, first);
    for (const auto& name : old)
      scheduler_.remove_disk(name);
    await_ready(added);
  }

  // -- their parts --------------------------------------------------------------------------------

  /// Starts new nodes, and returns their names once they are ready.
  names add(std::size_t count, bool may_pin = true) {
    names all;
    for (; count > 0; --count) {
      const bool is_pinned = may_pin && started_ > 0 && random_.chance(0.1);
      all.push_back((is_pinned ? "p" : "n") + std::to_string(++started_));
      if (has_zones_)
        run_.zones[all.back()] = "z" + std::to_string(random_.below(3));
      scheduler_.start(all.back());
    }
    await_ready(all);
    return all;
  }

  void kill(const names& all) {
    for (const auto& name : all) {
      scheduler_.kill(name);
      scheduler_.remove_disk(name);
      crashed_.insert(scheduler_.id_of(name));
    }
    run_.run_for(random_.between(interval{0}, drain));
  }

  [[nodiscard]] bool can_lose(const names& all) {
    const auto remains = [&](member_id id) {
      const auto has_id = [&](const auto& name) { return scheduler_.id_of(name) == id; };
      return run_.runs(id) && std::ranges::none_of(all, has_id);
    };
    return run_.options().durable == 1 && can_decide(run_, remains);
  }

  /// Stops these nodes for good, if enough others continue. Returns true in that case.
  bool remove(const names& all) {
    if (!can_spare(all))
      return false;
    stop(all, !is_patient_ && random_.chance(0.4));
    for (const auto& name : all)
      scheduler_.remove_disk(name);
    return true;
  }

  void stop(const names& all, bool kills = false) {
    const auto spread = random_.chance(0.7) ? drain / 50 : drain;
    for (const auto& name : all)
      if (const auto delay = random_.between(interval{0}, spread); kills)
        scheduler_.signal_and_kill(name, delay, short_grace);
      else
        scheduler_.signal(name, delay);
    await_stop(all);
    if (kills && run_.options().crash_noticed < 1)
      await_notice();
  }

  /// Waits until the leader can know of a crash. No scheduler notices a vanished host sooner.
  void await_notice() { run_.run_for(2 * run_.options().core.suspect_after); }

  /// L16: a node that returns in time is the same member, and displaces no voter.
  void restart(const std::string& name) {
    const auto id = scheduler_.id_of(name);
    const auto before = committed();
    const auto changes = past().voter_changes();
    const bool stays = before.voters.size() == 3 && !before.joint() && is_whole(before)
                       && ranked(before).size() == 3 && floor_of(before.rules) == 3;
    stop({name});
    run_.run_for(random_.chance(0.8) ? interval{0} : before.rules.evict_after() - drain / 2);
    stopped_.erase(id);
    scheduler_.start(name);
    await_ready({name});
    if (!look_up(before, id)->durable)
      return;
    const auto* own = look_up(committed(), id);
    const auto is_unmarked = [&] {
      const auto* later = look_up(committed(), id);
      return later && !later->stopping;
    };
    if (!own || own->pinned != look_up(before, id)->pinned
        || !scheduler_.await(is_unmarked, late_mark_limit))
      run_.fail_run("L16", name + " has returned in time, but not to its place");
    if (stays && past().voter_changes() != changes)
      run_.fail_run("L16", "the restart of " + name + " has changed three voters");
    for (const auto voter : before.voters)
      if (!has_zones_ && voter != id && run_.runs(voter) && !votes_in(committed(), voter))
        run_.fail_run("L16", name + " has displaced " + run_.name_of(voter));
  }

  /// Returns a random choice of at least one node in service, in a random order.
  [[nodiscard]] names some_nodes() {
    auto all = scheduler_.serving();
    for (auto i = all.size(); i > 1; --i)
      std::swap(all[i - 1], all[random_.below(i)]);
    all.resize(random_.between<std::size_t>(1, std::min<std::size_t>(all.size(), 4)));
    return all;
  }

  /// Returns true if the unpinned nodes without `old` are enough for a majority of `min_voters`. A
  /// smaller group needs only its own majority.
  [[nodiscard]] bool can_spare(const names& old) {
    const auto all = scheduler_.serving();
    const auto& in = committed();
    const auto voters
        = std::max({in.voters.size(), in.outgoing.size(), seat_count(ranked(in), in)});
    return 2 * (unpinned(all) - unpinned(old)) > std::min(floor_of(in.rules), voters);
  }

  /// A node without a directory counts only if no node has one. Otherwise, any change of the voters
  /// may pin it.
  [[nodiscard]] std::size_t unpinned(const names& some) {
    return static_cast<std::size_t>(std::ranges::count_if(some, [this](const auto& name) {
      return name.starts_with('n')
             && (run_.options().durable == 0 || run_.life_of(scheduler_.id_of(name)).self.durable);
    }));
  }

  /// Returns true if a member has crashed. Other nodes may wait for it, because it might only
  /// pause.
  [[nodiscard]] bool lists_crashed() const {
    return std::ranges::any_of(crashed_, [&](member_id id) { return look_up(committed(), id); });
  }

  [[nodiscard]] interval time_for_crashes() const {
    return lists_crashed() ? evict_after() : interval{0};
  }

  // -- the rules ----------------------------------------------------------------------------------

  void await_ready(const names& all) {
    if (!scheduler_.await_ready(all, ready_limit + time_for_crashes()))
      run_.fail_run("L14", "a node that was started is not ready in time");
  }

  void await_end(const names& all, interval excused) {
    if (!scheduler_.await_end(all, drain + stop_limit + excused))
      run_.fail_run("L13", "a node does not stop in time");
  }

  /// L13: a clean stop keeps the majority.
  void await_stop(const names& all, interval excused = {}) {
    await_end(all, excused);
    for (const auto& name : all)
      stopped_.insert(scheduler_.id_of(name));
    if (!quorum_among(committed(), [&](member_id id) { return run_.runs(id); }))
      run_.fail_run("L13", "the stop of " + all.front() + " leaves no majority");
  }

  /// L13: from the configuration number `first` on, none of these running nodes has lost its seat
  /// while a stopping voter kept its own.
  void check_seats_of(const names& running, std::size_t first) {
    const auto& all = past().configurations();
    for (auto i = first + 1; i < all.size(); ++i) {
      const auto& in = *all[i].content;
      for (const auto& name : running)
        if (const auto id = scheduler_.id_of(name); stops_in(in) > 0
                                                    && std::ranges::contains(in.outgoing, id)
                                                    && !std::ranges::contains(in.voters, id))
          run_.fail_run("L13", name + " runs, but loses its seat beside a voter that stops");
    }
  }

  void check_writes() {
    if (!scheduler_.failed_write().empty())
      run_.fail_run("L13", scheduler_.failed_write());
  }

  /// L14: a newcomer is ready only once it has the seat of a stopped voter.
  void check_seat_of(const std::string& name) {
    const auto& in = committed();
    const auto id = scheduler_.id_of(name);
    const auto* own = look_up(in, id);
    if (name.starts_with('p') || (own && own->pinned) || !were_ready_.insert(id).second
        || (std::ranges::contains(in.voters, id) && !in.joint())
        || std::ranges::contains(in.outgoing, id))
      return;
    const auto& group = in.joint() ? in.outgoing : in.voters;
    const auto stops = [&](member_id one) { return look_up(in, one)->stopping; };
    if (group.size() % 2 == 0 && group.size() > 3 && std::ranges::count_if(group, stops) == 1)
      return; // an even group loses that seat, so the newcomer stays a listener
    const auto has_stopped = [&](member_id one) { return stopped_.contains(one) && stops(one); };
    const auto running = std::ssize(group) - std::ranges::count_if(group, has_stopped);
    const auto could_pair = [&](const member& m) {
      return m.id != id && !std::ranges::contains(group, m.id) && in_line(m) && run_.runs(m.id);
    };
    if (running % 2 == 1 && running >= 3 && std::ranges::none_of(in.members, could_pair))
      return; // the running voters form an odd group, which a single newcomer cannot join
    for (const auto old : stopped_)
      if (votes_in(in, old) && look_up(in, old)->stopping)
        run_.fail_run("L14", name + " is ready, but " + run_.name_of(old) + " still has its seat");
  }

  /// L15: ended members go, although the leader keeps changing. A zone that has failed repeatedly
  /// may wait for its seat.
  void come_to_rest() {
    constexpr interval term = std::chrono::seconds{2};
    for (auto left = (2 * evict_after() + 2 * time_for_crashes()) / term + 2;
         !scheduler_.await([&] { return leftovers().empty(); }, term);) {
      const auto leader = run_.leader();
      const auto plan = leader ? run_.part<monitor>(leader).status().plan : std::nullopt;
      if (plan && plan->reason == plan_reason::awaits_zone)
        continue;
      if (left-- == 0)
        run_.fail_run("L15", leftovers());
      if (leader)
        run_.give_order(leader, transfer_leadership{});
    }
  }

  /// Describes what makes the cluster worse than a new one of its nodes; empty if nothing does.
  [[nodiscard]] std::string leftovers() {
    const auto& in = committed();
    for (const auto& m : in.members)
      if (!std::ranges::contains(in.voters, m.id) && !run_.runs(m.id))
        return run_.name_of(m.id) + " has ended, but is still a member";
    return weakness_of(in, [&](member_id id) { return run_.runs(id); });
  }

  void check_data() {
    const auto before = scheduler_.acknowledged();
    if (!scheduler_.await([&] { return scheduler_.acknowledged() > before; }, ready_limit))
      run_.fail_run("L13", "the remaining nodes take no write");
    scheduler_.end_writes();
    if (!scheduler_.await([&] { return run_.open_calls() == 0 && run_.settled(); }, ready_limit))
      run_.fail_run("L2", "the nodes do not settle");
    check_writes();
    run_.check_all();
    if (run_.machine(run_.leader()).query(tally::count{1}) < scheduler_.acknowledged())
      run_.fail_run("I8", "an acknowledged write is lost");
  }

  [[nodiscard]] bool is_whole(const configuration& in) {
    return std::ranges::all_of(in.voters, [&](member_id id) { return run_.runs(id); })
           && std::ranges::all_of(
               ranked(in), [&](member_id id) { return std::ranges::contains(in.voters, id); });
  }

  [[nodiscard]] bool is_changing() const {
    return committed().joint() || !past().pending_configurations().empty();
  }

  [[nodiscard]] interval evict_after() const { return run_.options().rules.evict_after(); }

  [[nodiscard]] const history& past() const {
    return run_.rules().past(run_.rules().clusters().front());
  }
  [[nodiscard]] const configuration& committed() const {
    return *past().configurations().back().content;
  }

  random_stream random_;
  typed_cluster<tally> run_;
  scheduler scheduler_;
  bool has_zones_;
  bool is_patient_ = false; ///< the scheduler never kills a node that stops
  std::size_t started_ = 0;
  std::set<member_id> were_ready_;
  std::set<member_id> stopped_; ///< by a signal, and not restarted
  std::set<member_id> crashed_; ///< their disks are lost
};

} // namespace understudy::testing::detail
