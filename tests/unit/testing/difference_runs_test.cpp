// SPDX-License-Identifier: BSL-1.0

// Plants one difference in a random member, among kills, absences, purges, joins and restores.

#include <understudy/detail/engine/membership_monitor/founding/recovery_plan.hpp>
#include <understudy/detail/runtime/recovery/core_remains.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include <doctest/doctest.h>

#include "drivers/typed_cluster.hpp"
#include "support/environment.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace difference_runs_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

constexpr std::uint64_t flawed_key = 9;
constexpr std::uint64_t damage_key = 10;

/// A build with the bug changes its state for one command, and its reply unless that `is_silent`.
struct flawed : tally {
  std::uint64_t apply(const bump& c) {
    const bool strikes = has_bug && c.who == flawed_key;
    if (strikes)
      ++counts[damage_key];
    return tally::apply(c) + (strikes && !is_silent ? 1 : 0);
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(counts, not_stored(broken, has_bug, is_silent));
  }

  bool has_bug = false;
  bool is_silent = false;
};

class difference_run {
public:
  difference_run(std::uint64_t seed, bool plants) : random_{seed}, run_{options(), seed} {
    const auto count = voters_ + random_.below(2);
    run_.prepare = [this, plants, place = random_.below(count)](member_id node, flawed& first) {
      if (plants && !flawed_ && all_.size() == place)
        flawed_ = node;
      first.has_bug = node == flawed_;
      first.is_silent = is_silent_;
    };
    if (seed % 5 == 0)
      begin_from_backup();
    while (all_.size() < count) {
      join();
      run_.run_for(300ms);
    }
  }

  /// Returns the outcome.
  std::string play() {
    write_for(is_silent_ ? 7s : 2s); // every copy from the joins is compared
    copiers_.clear();
    for (auto left = random_.below(3); left > 0; --left)
      disturb();
    run_.submit(any_running(), tally::bump{flawed_key});
    for (auto left = random_.below(5); left > 0; --left)
      disturb();
    for (auto& id : all_)
      if (!run_.runs(id))
        restart(id);
    write_for(1s);
    const bool is_settled = settles();
    for (const auto id : all_)
      check_backup(id);
    if (is_settled)
      return std::ranges::any_of(all_, is_damaged()) ? "decided" : "no damage";
    // The members lack a majority only if one needs a snapshot, or if the flawed one has restarted
    // from its own, and so cannot tell whether the copies from the joins precede the difference.
    require(
        flawed_
            && (!copiers_.empty() || run_.part<monitor>(flawed_).verdict().agreed == log_index{}),
        "the members do not decide");
    if (is_silent_)
      return "only reported";
    const auto right = std::ranges::find_if(all_, [&](member_id id) {
      return !is_damaged()(id) && understudy::detail::awaits_decision(verdict_of(id))
             && has_vote(*run_.look(id).newest.content, id);
    });
    if (right == all_.end())
      return "copied to all";
    require(run_.trust(*right).has_value(), "the right member is not trusted");
    if (settles())
      return "decided by the operator";
    // A listener can miss that decision. It serves nothing, and waits for a majority of right
    // voters.
    const auto is_safe = [&](member_id id) {
      const auto verdict = verdict_of(id);
      return !is_damaged()(id) ? verdict == state_verdict::right
                               : verdict == state_verdict::wrong
                                     || (verdict == state_verdict::doubted
                                         && !has_vote(*run_.look(id).newest.content, id));
    };
    require(std::ranges::all_of(all_, is_safe), "the operator cannot decide");
    return "decided, but a wrong listener stays doubted";
  }

private:
  [[nodiscard]] simulation_options options() {
    simulation_options o{.rules = {.max_voters = voters_, .evict_after_ms = 600'000},
                         .membership = {.compare_states_every = is_silent_ ? 3s : 0s},
                         .durable = 1,
                         .allows_differences = true,
                         .events_kept = 20};
    if (random_.chance(0.6)) {
      o.core.snapshot_after_bytes = random_.between<std::size_t>(500, 20'000);
      o.core.retain_entries = random_.between<std::size_t>(0, 32);
    }
    return o;
  }

  void require(bool holds, const char* otherwise) {
    if (!holds)
      throw std::runtime_error{otherwise + ("; " + standing())};
  }

  void join() {
    const auto name = "n" + std::to_string(all_.size());
    all_.push_back(all_.empty() ? run_.found(name) : run_.enter(name));
  }

  /// Returns the founder of a new cluster, and its first state. Its build has no bug.
  [[nodiscard]] std::pair<member, expected<recovered_state>> restore(const remains& backup) const {
    random_source ids{backup.last().index.value};
    member founder{.id = {}, .name = "n0", .address = "n0", .durable = true};
    run_.choose_build(founder, backup.kept);
    const auto plan = plan_recovery(founder, backup.node, backup.kept, ids);
    return {plan.founder, refound(backup, plan.founder, plan.cluster, make_port(flawed{}),
                                  std::chrono::sys_days{std::chrono::year{2027} / 1 / 1})};
  }

  void begin_from_backup() {
    typed_cluster<flawed> old{{.rules = run_.options().rules}, 1};
    const auto only = old.found("old");
    old.submit(only, tally::bump{1});
    old.run_for(2s);
    const auto [founder, first]
        = restore(remains_of(old.part<raft_core>(only), only).read().value());
    all_.push_back(run_.refound(founder, first.value()));
    run_.run_for(300ms);
  }

  /// Takes a backup as a node does. It must restore unless it is from a wrong state. That state may
  /// be restored without a warning only before its report.
  void check_backup(member_id at) {
    const auto& core = run_.part<raft_core>(at);
    if (core.state().is_unfit() || core.log().last().index != run_.part<replica>(at).applied())
      return;
    auto backup = remains_of(core, at).read().value();
    if (backup.is_doubtful || !backup.members().content)
      return;
    run_.part<replica>(at).sums()->copy_marks(backup.marks);
    const auto first = restore(backup).second;
    require(first || damaged_.contains(at), "the backup of a right member is refused");
    if (!first)
      return;
    replica restored{make_port(flawed{})};
    restore_snapshot order{first->base};
    outbox unused;
    restored.on(order, {}, unused);
    require(!machine_in<flawed>(restored.machine()).counts.contains(damage_key)
                || run_.now() < unreported_at_ + 500ms,
            "a reported state has reached an unmarked backup");
  }

  /// A node that was not yet a member returns under a new id.
  void restart(member_id& id) {
    id = run_.restart(id);
    installs_.erase(id);
  }

  [[nodiscard]] member_id any_running() {
    const auto running = run_.nodes();
    return running.at(random_.below(running.size()));
  }

  void disturb() {
    auto& id = all_.at(random_.below(all_.size()));
    const auto choice = random_.below(6);
    if (choice == 0)
      run_.call(any_running(), understudy::detail::purge_history{});
    else if (choice == 1 && run_.leader())
      join();
    else if (choice == 2 || !run_.runs(id))
      restart(id);
    else if (2 * (all_.size() - run_.nodes().size() + 1) < voters_)
      run_.crash(id);
    write_for(random_.between(0ms, random_.chance(0.2) ? 14s : 1500ms));
    check_backup(any_running());
  }

  void write_for(interval time) {
    for (const auto end = run_.now() + time; run_.now() < end; check()) {
      run_.submit(any_running(), tally::bump{1});
      run_.run_for(100ms);
    }
  }

  [[nodiscard]] state_verdict verdict_of(member_id id) {
    return run_.part<monitor>(id).verdict().verdict;
  }

  [[nodiscard]] std::function<bool(member_id)> is_damaged() {
    return [this](member_id id) { return run_.machine(id).counts.contains(damage_key); };
  }

  /// No member with the right state may ever be wrong, unless it had the wrong one before,
  /// or it is a copy that other copies outvote. No member may take the wrong state long after all
  /// of its holders know of the difference.
  void check() {
    bool is_reported = !damaged_.empty();
    for (const auto id : run_.nodes()) {
      require(!run_.part<replica>(id).stopped(), "a state machine has stopped");
      require(flawed_ || verdict_of(id) == state_verdict::right, "equal members differ");
      const auto& core = run_.part<raft_core>(id);
      const auto installs = core.state().counts.installs;
      if (std::exchange(installs_[id], installs) < installs
          || (run_.leader() && core.commit() < run_.part<raft_core>(run_.leader()).log().oldest()))
        copiers_.insert(id);
      if (is_damaged()(id) && damaged_.insert(id).second && !run_.machine(id).has_bug)
        require(run_.now() < unreported_at_ + 500ms, "a reported state has spread");
      if (!run_.machine(id).counts.contains(flawed_key))
        clean_through_ = std::max(clean_through_, run_.part<replica>(id).applied());
      require(damaged_.contains(id) || (copiers_.contains(id) && damaged_.size() > 1)
                  || verdict_of(id) != state_verdict::wrong,
              "a right member is wrong");
    }
    for (const auto id : damaged_)
      is_reported
          = is_reported && run_.runs(id) && !understudy::detail::takes_snapshots(verdict_of(id));
    if (!is_reported)
      unreported_at_ = run_.now();
  }

  /// Returns true once exactly the members with the wrong state have that verdict.
  [[nodiscard]] bool settles() {
    const auto is_judged = [&](member_id id) {
      return verdict_of(id) == (is_damaged()(id) ? state_verdict::wrong : state_verdict::right)
             && (is_damaged()(id) || run_.part<replica>(id).applied() > clean_through_
                 || !run_.machine(run_.leader()).counts.contains(flawed_key));
    };
    for (int left = 30; left > 0; --left) {
      write_for(1s);
      if (run_.leader() && std::ranges::all_of(all_, is_judged))
        return true;
    }
    return false;
  }

  [[nodiscard]] std::string standing() {
    std::string text = "clean through " + std::to_string(clean_through_.value);
    for (const auto id : run_.nodes()) {
      const auto& own = run_.part<monitor>(id).verdict();
      const auto& state = run_.part<replica>(id);
      text += std::format("\n{}: {}{}{}, agreed {}, copied at {}, applied {}", run_.name_of(id),
                          to_string(own.verdict), is_damaged()(id) ? ", damaged" : "",
                          run_.machine(id).has_bug ? ", has the bug" : "", own.agreed.value,
                          state.sums()->copied_at().value, state.applied().value);
    }
    for (const auto& row : run_.status())
      text += '\n' + row;
    return text;
  }

  random_stream random_;
  const std::uint32_t voters_ = random_.chance(0.7) ? 3 : 5;
  const bool is_silent_ = random_.chance(0.3);
  std::vector<member_id> all_; ///< in the order of their first starts
  member_id flawed_;
  typed_cluster<flawed> run_;
  std::set<member_id> damaged_; ///< the members that have ever had the wrong state
  log_index clean_through_;     ///< the last entry that is known to precede the difference
  std::set<member_id> copiers_; ///< the members that have needed a snapshot
  std::map<member_id, std::uint64_t> installs_;
  instant unreported_at_;
};

/// Returns the share of the seeds that end with `wanted`.
double share_of(const std::string& wanted, bool plants) {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto seeds
      = test_support::number_from("UNDERSTUDY_DIFFERENCE_SEEDS", test_support::walks(40));
  std::map<std::string, std::uint64_t> outcomes;
  for (auto seed = first; seed < first + seeds; ++seed) {
    CAPTURE(seed);
    try {
      ++outcomes[difference_run{seed, plants}.play()];
    } catch (const std::exception& broken) {
      FAIL_CHECK(std::string{broken.what()});
    }
  }
  for (const auto& [outcome, times] : outcomes)
    MESSAGE(times, " runs: ", outcome);
  return static_cast<double>(outcomes[wanted]) / static_cast<double>(seeds);
}

TEST_CASE("a planted difference ends with its member as wrong, and goes nowhere after its report") {
  CHECK(share_of("decided", true) >= 0.75);
}

TEST_CASE("without a planted difference, no member is ever doubted") {
  CHECK(share_of("no damage", false) == 1);
}

} // namespace difference_runs_test
