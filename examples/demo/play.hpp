// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the steps of the demo in order, and checks the result of each step.

#include <understudy/roster/settings.hpp>

#include "demo_cluster.hpp"
#include "load.hpp"
#include "report.hpp"
#include "scratch_directory.hpp"
#include "screen.hpp"
#include "verdict.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace demo {

using namespace std::chrono_literals;

/// Time that a caller waits at most on an idle host, in addition to stalls of the host.
constexpr auto graceful_pause_max = 100ms;
constexpr auto durable_pause_max = 1s; ///< other programs share the disk
constexpr auto crash_pause_max = 1s;
constexpr auto burst_pause_max = 3s; ///< the callers of a burst wait for each other
constexpr auto loss_pause_max = 5s;  ///< all nodes load their data again

/// Pause between two steps. Otherwise a request in flight at the end of a step could be delayed by
/// the next step's crash, and its wait would count for both steps.
constexpr auto breath = 50ms;
/// Pause between two steps for a viewer of the page.
constexpr auto viewing_time = 4'000ms;

/// Time to recover on an idle host. Includes `evict_after` (10 s), after which a silent member is
/// evicted.
constexpr auto heal_limit = 30s;
/// Time after which a wait fails on a busy host too. `--strict` allows no such time.
constexpr auto busy_host_limit = 5min;

/// The command line options of the demo.
struct demo_options {
  std::string input;
  std::uint64_t repeat = 1;
  std::size_t nodes = 7;
  std::uint32_t max_voters = 5;
  std::size_t clients = 2;
  double rate = 0;
  std::string report_path;
  std::string durable; ///< directory for the nodes' data; empty: in memory
  std::uint64_t seed = 1;
  bool plain = false;
  bool strict = false;   ///< a long wait fails the demo
  std::optional<int> ui; ///< port of the page
};

[[nodiscard]] inline understudy::settings rules_of(const demo_options& options) {
  understudy::settings rules;
  rules.max_voters = options.max_voters;
  rules.min_voters = std::min(rules.min_voters, options.max_voters);
  return rules;
}

/// Returns the options of a cluster that keeps its data below the directory `part`.
[[nodiscard]] inline cluster_options cluster_options_of(const demo_options& options,
                                                        const char* part, std::uint64_t seed) {
  cluster_options made{
      .rules = rules_of(options), .clients_per_node = options.clients, .seed = seed};
  if (!options.strict)
    made.client.calls.deadline_default = busy_host_limit;
  if (!options.durable.empty())
    made.directory = std::filesystem::path{options.durable} / part;
  return made;
}

/// Returns true if all running nodes have applied the same index, and know no newer entry.
[[nodiscard]] inline bool all_have_applied_the_same(const demo_cluster& cluster) {
  std::optional<understudy::log_index> common;
  for (const auto& p : cluster.players()) {
    if (!p.alive)
      continue;
    const auto s = p.node.status();
    if (s.applied != s.commit || (common && *common != s.applied))
      return false;
    common = s.applied;
  }
  return common.has_value();
}

[[nodiscard]] inline bool listens(const player& p) {
  const auto role = p.node.status().role;
  return p.alive && (role == role::listener || role == role::temporary_listener);
}

class play {
public:
  play(caf::actor_system& system, const demo_options& options,
       std::shared_ptr<load_control> control, std::function<void(const demo_cluster&)> show)
      : options_{options}, show_{std::move(show)}, screen_{options.plain},
        control_{std::move(control)},
        cluster_{system, control_, cluster_options_of(options, "nodes", options.seed)},
        system_{system} {}

  demo_report perform() {
    report_.max_voters = options_.max_voters;
    rate_ = options_.rate > 0 ? options_.rate : rehearse() / 4;
    screen_.say("load: " + std::to_string(static_cast<std::uint64_t>(rate_))
                + " requests/s in total");
    grow();
    pull_sources();
    leave();
    crash();
    elect_listener();
    if (cluster_.is_durable())
      lose_all();
    if (!cluster_.is_durable()) {
      screen_.say("the next nodes keep their data in a temporary directory");
      cluster_.use_directory(scratch_.path());
      replace_everybody();
    }
    replace_everybody();
    burst();
    finish();
    return std::move(report_);
  }

private:
  // -- the steps ----------------------------------------------------------------------------

  /// Returns the maximum requests per second of a cluster of this size. Measures it with temporary
  /// nodes and clients.
  double rehearse() {
    if (control_->feed.size() == 0)
      return 0;
    screen_.say("measuring the maximum load for one second");
    auto control = std::make_shared<load_control>(built_in_requests(10'000), 1);
    demo_cluster rehearsal{system_, control,
                           cluster_options_of(options_, "rehearsal", options_.seed + 1)};
    for (std::size_t i = 0; i < options_.nodes; ++i) {
      if (!must(rehearsal.add_node())
          || !await("the rehearsal's cluster", 10s, [&] { return rehearsal.is_stable(); }))
        return 0;
    }
    for (std::size_t i = 0; i < options_.nodes; ++i)
      must(rehearsal.add_clients(i));
    std::this_thread::sleep_for(1s);
    const auto reached = control->scores.all().applied;
    control->feed.finish();
    rehearsal.wait([&] { return control->feed.over() && control->open == 0; }, 10s, [] {});
    rehearsal.strike();
    return static_cast<double>(reached);
  }

  void grow() {
    while (cluster_.alive() < options_.nodes) {
      const auto count = cluster_.alive() + 1;
      auto step = count == 1 ? begin("found", {"S1", "S8", "S13"})
                             : begin("grow to " + std::to_string(count), {"S8", "S9", "S10"});
      enter();
      check_seats(step.name);
      end(step, graceful_pause_max);
    }
  }

  void pull_sources() {
    auto step = begin("pull sources", {"S2", "S7", "S11", "S12"});
    const auto voters = cluster_.roles().voters.size();
    if (std::ranges::none_of(cluster_.players(), listens))
      return skip(step, "there is no listener");
    await("each listener to pull from a follower", 10s, [&] {
      return std::ranges::all_of(cluster_.players(), [&](const player& p) {
        return !listens(p) || voters == 1 || p.node.status().pulls.from_followers > 0;
      });
    });
    end(step, graceful_pause_max);
  }

  void leave() {
    for (const bool leads : {false, true}) {
      auto step = begin(leads ? "leader leaves" : "follower leaves", {"S3", "S4", "S10"});
      auto* who = leads ? cluster_.leader() : cluster_.follower();
      if (!who || cluster_.alive() < 2) {
        skip(step, "no other node can take over");
        continue;
      }
      see_off(who->name, true);
      enter();
      end(step, graceful_pause_max);
    }
  }

  void crash() {
    lose("follower crashes", {"S3", "S4", "S10"}, cluster_.follower(),
         [this](player& who) { cluster_.crash(who); });
    lose("leader crashes", {"S5", "S6"}, cluster_.leader(),
         [this](player& who) { cluster_.crash(who); });
    // Its connections stay open, so the other nodes notice the failure only by timeout.
    lose("leader freezes", {"S5", "S3"}, cluster_.leader(),
         [this](player& who) { cluster_.freeze(who); });
  }

  template <class Blow>
  void lose(const std::string& name, std::vector<std::string> rows, player* who, Blow blow) {
    auto step = begin(name, std::move(rows));
    if (!who || !cluster_.can_lose(*who))
      return skip(step, "the other voters would not be a majority");
    screen_.say(who->name + (name.ends_with("freezes") ? " freezes" : " is killed"));
    const auto lost = who->name;
    blow(*who);
    await_leader(step.name);
    make_good(lost);
    end(step, crash_pause_max);
  }

  /// Restarts a lost node if it is durable. Otherwise starts a new node to replace it.
  void make_good(const std::string& lost) {
    if (!cluster_.is_durable())
      return enter();
    auto& who = *cluster_.named(lost);
    cluster_.crash(who); // needed if the node was only frozen
    must(cluster_.restart(who));
    heal(lost + " restarts");
  }

  /// Kills all nodes at once, and restarts them with all confirmed writes.
  void lose_all() {
    auto step = begin("all are killed", {"S13"});
    std::vector<std::string> names;
    for (auto& p : cluster_.players())
      if (p.alive)
        names.push_back(p.name);
    screen_.say("all nodes are killed at once");
    for (const auto& name : names)
      cluster_.crash(*cluster_.named(name));
    for (const auto& name : names)
      must(cluster_.restart(*cluster_.named(name)));
    await_leader(step.name);
    heal("all nodes restart");
    end(step, loss_pause_max);
  }

  /// Kills the leader while all logs are equal and no request is open.
  ///
  /// In this case the schedule lets the listener campaign first. If a voter is still faster, the
  /// step is repeated.
  void elect_listener() {
    auto step = begin("listener elected", {"S5", "S3"});
    for (step.tries = 1; step.tries <= tries_max; ++step.tries) {
      auto* leads = cluster_.leader();
      const auto before = cluster_.roles();
      if (!leads || !cluster_.can_lose(*leads) || !has_understudy(before))
        return skip(step, "no listener would take the leader's seat");
      control_->feed.hold(true);
      cluster_.wait([this] { return control_->open == 0 && all_have_applied_the_same(cluster_); },
                    10s, drawing("the load is paused"));
      screen_.say("the load is paused, all logs are equal, " + leads->name + " is killed");
      cluster_.crash(*leads);
      control_->feed.hold(false);
      await_leader(step.name);
      const auto* now = cluster_.leader();
      const bool listened
          = now && std::ranges::find(before.voters, now->name) == before.voters.end();
      make_good(before.leader);
      if (listened)
        return end(step, crash_pause_max);
      screen_.say("a voter campaigned first; repeating the step");
    }
    report_.remarks.push_back(step.name + ": a voter was faster than the listener each time");
    end(step, crash_pause_max);
  }

  /// Replaces all nodes as a scheduler does: a new node enters, then an old node is stopped.
  void replace_everybody() {
    std::vector<std::string> names;
    for (auto p = cluster_.players().rbegin(); p != cluster_.players().rend(); ++p)
      if (p->alive)
        names.push_back(p->name);
    for (const auto& name : names) {
      auto step = begin("replace " + name, {"S3", "S4", "S8", "S10"});
      enter();
      see_off(name, false);
      heal(name + " has stopped");
      end(step, durable_pause_max);
    }
  }

  /// Replaces a voter while the listeners get more requests than the cluster can take.
  void burst() {
    auto step = begin("burst", {"S3", "S4", "S7"});
    const auto* leads = cluster_.leader();
    if (!leads || std::ranges::none_of(cluster_.players(), listens))
      return skip(step, "there is no listener");
    const auto name = leads->name;
    screen_.say("a burst reaches the listeners, and " + name + " is replaced");
    control_->bursts = true;
    for (const auto& p : cluster_.players())
      if (listens(p))
        system_.spawn<load_actor>(control_, p.node.actor(), p.answered, true);
    let_pass(500ms, step.name);
    see_off(name, false);
    if (const auto voters = cluster_.roles().voters; std::ranges::count(voters, name) > 0)
      report_.remarks.push_back(name + " has stopped with its seat in the burst");
    let_pass(500ms, step.name);
    control_->bursts = false;
    enter();
    end(step, burst_pause_max);
  }

  /// Stops the load, waits until all nodes have caught up, and compares counts and states.
  void finish() {
    control_->feed.finish();
    await("the end of the load", 60s,
          [this] { return control_->feed.over() && control_->open == 0; });
    await("all nodes to reach the same index", 10s,
          [this] { return all_have_applied_the_same(cluster_); });
    note_steps(control_->scores.steps(), report_);
    compare_counts(cluster_, *control_, report_);
    compare_states(cluster_, report_);
    if (options_.strict)
      std::ranges::move(std::exchange(report_.remarks, {}), std::back_inserter(report_.complaints));
    cluster_.strike();
  }

  // -- parts of a step ----------------------------------------------------------------------

  step_report begin(std::string name, std::vector<std::string> rows) {
    stalls_.take();
    retries_ = cluster_.retries();
    reconciled_ = cluster_.reconciled();
    copies_min_ = 0;
    began_ = std::chrono::steady_clock::now();
    control_->scores.begin_step(began_);
    return {.name = std::move(name), .rows = std::move(rows)};
  }

  /// Starts a node, waits until the cluster is stable, and adds clients for the node.
  void enter() {
    if (!must(cluster_.add_node()))
      return;
    const auto newest = cluster_.players().size() - 1;
    heal(cluster_.players()[newest].name + " enters");
    must(cluster_.add_clients(newest));
    std::size_t clients = 0;
    for (const auto& p : cluster_.players())
      clients += p.clients.size();
    control_->rate_per_second = rate_ / static_cast<double>(std::max<std::size_t>(clients, 1));
  }

  /// Waits for `condition`, which takes at most `usual` on an idle host. A longer wait is a remark.
  /// Returns false, with a complaint, if the condition never holds.
  bool await(const std::string& what, std::chrono::seconds usual,
             const std::function<bool()>& condition) {
    const auto meanwhile = drawing("waiting for " + what);
    if (cluster_.wait(condition, usual, meanwhile))
      return true;
    const bool holds = !options_.strict && cluster_.wait(condition, busy_host_limit, meanwhile);
    if (holds)
      report_.remarks.push_back("waited more than " + std::to_string(usual.count()) + " s for "
                                + what);
    else
      report_.complaints.push_back("waited in vain for " + what);
    return holds;
  }

  void heal(const std::string& event) {
    await("a stable cluster after " + event, heal_limit, [this] { return cluster_.is_stable(); });
  }

  void see_off(const std::string& name, bool leaves) {
    auto leaving = cluster_.end(*cluster_.named(name), leaves);
    if (!await(name + " to stop", 15s,
               [&] { return leaving.wait_for(0s) == std::future_status::ready; }))
      return;
    const auto how = leaving.get();
    if (!how)
      report_.complaints.push_back(name + " did not stop: " + how.error().detail);
    else if (leaves ? how->how != understudy::leave_outcome::left
                    : how->how == understudy::leave_outcome::timed_out)
      report_.remarks.push_back(name + " stopped before it had left: " + how->detail);
  }

  /// Waits until a running node is the leader.
  void await_leader(const std::string& step) {
    await("a new leader in the step " + step, 10s, [this] { return cluster_.leader() != nullptr; });
  }

  void end(step_report& step, std::chrono::milliseconds pause_max) {
    const milliseconds healed = std::chrono::steady_clock::now() - began_;
    step.healed_ms = healed.count();
    let_pass(300ms, step.name); // the step includes the new clients' load
    step.nodes = cluster_.alive();
    step.roles = cluster_.roles();
    step.retries = cluster_.retries() - retries_;
    step.reconciled = cluster_.reconciled() - reconciled_;
    step.copies_min = copies_min_;
    step.machine_stall_ms = stalls_.take().count();
    step.pause_max_ms = milliseconds{pause_max}.count() + step.machine_stall_ms;
    control_->scores.end_step(std::chrono::steady_clock::now());
    let_pass(options_.ui ? viewing_time : breath, step.name);
    screen_.say(step.name + ": leader " + step.roles.leader + ", voters "
                + joined(step.roles.voters) + ", temporary "
                + joined(step.roles.temporary_listeners) + ", listeners "
                + joined(step.roles.listeners));
    report_.steps.push_back(std::move(step));
  }

  void skip(step_report& step, std::string why) {
    control_->scores.end_step(std::chrono::steady_clock::now());
    screen_.say(step.name + ": skipped, " + why);
    step.skipped = std::move(why);
    report_.steps.push_back(std::move(step));
  }

  void let_pass(std::chrono::milliseconds length, const std::string& step) {
    const auto until = std::chrono::steady_clock::now() + length;
    cluster_.wait([&] { return std::chrono::steady_clock::now() >= until; }, 2 * length,
                  drawing(step));
  }

  /// Checks that the number of nodes in each role follows the seats table (tests/requirements.md,
  /// S8 to S10).
  void check_seats(const std::string& step) {
    const auto n = cluster_.alive();
    const auto claims = std::min<std::size_t>(n, options_.max_voters);
    await("the roles of the seats table in the step " + step, 0s, [&] {
      const auto roles = cluster_.roles();
      return roles.voters.size() == seats_of(n)
             && roles.temporary_listeners.size() == claims - seats_of(n)
             && roles.listeners.size() == n - claims;
    });
  }

  [[nodiscard]] std::size_t seats_of(std::size_t nodes) const {
    const auto claims = std::min<std::size_t>(nodes, options_.max_voters);
    return claims - (claims % 2 == 0 && claims > 0 ? 1 : 0);
  }

  [[nodiscard]] bool has_understudy(const names_by_role& roles) const {
    return seats_of(cluster_.alive() - 1) > roles.voters.size() - 1;
  }

  std::function<void()> drawing(std::string what) {
    return [this, what = std::move(what)] {
      show_(cluster_);
      screen_.draw(what, cluster_, control_->feed);
      const auto* leads = cluster_.leader();
      const auto copies = leads ? leads->node.status().copies : 0;
      if (copies > 0 && (copies_min_ == 0 || copies < copies_min_))
        copies_min_ = copies;
    };
  }

  bool must(const understudy::expected<void>& done) {
    if (!done)
      report_.complaints.push_back(std::string{to_string(done.error().code)} + ": "
                                   + done.error().detail);
    return done.has_value();
  }

  static constexpr int tries_max = 5;

  const demo_options& options_;
  std::function<void(const demo_cluster&)> show_; ///< updates the page
  screen screen_;
  stall_meter stalls_;
  std::shared_ptr<load_control> control_;
  scratch_directory scratch_;
  demo_cluster cluster_;
  caf::actor_system& system_;
  demo_report report_;
  double rate_ = 0;
  std::uint64_t retries_ = 0;    ///< total at the start of the step
  std::uint64_t reconciled_ = 0; ///< total at the start of the step
  std::uint32_t copies_min_ = 0; ///< in this step; 0: there was no leader
  moment began_ = {};
};

} // namespace demo
