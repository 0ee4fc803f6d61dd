// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a structure beside its model in the simulator's random runs, under all their faults.
///
/// \code
///   struct counters_run : structure_run<counters<>, counters_model> {
///     void act() override { send(any_caller(), counters<>::add{"a", random().between(-3, 3)}); }
///   };
///   TEST_CASE("counters follow their model") { check_random_runs<counters_run>(40); }
/// \endcode

#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>

#include <doctest/doctest.h>

#include "drivers/sweep.hpp"
#include "drivers/sweeps/run_guest.hpp"
#include "support/environment.hpp"
#include "unit/structures/support/modeled.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace structure_support {

/// The end of a call, as its caller sees it. The times are global time.
template <class Request> struct outcome {
  expected<typename Request::reply> reply = {};
  instant sent = {};
  instant ended = {};
  bool is_lost = false; ///< the call went to a cluster that is lost by now
  log_index index = {}; ///< of the reply
};

/// The callers and rules of one run. A test derives from it.
template <class Structure, class Model>
class structure_run : public testing::run_guest, private witness<Structure> {
protected:
  // -- for the test to override -------------------------------------------------------------------

  /// Sends random requests. It is called every few milliseconds, until the faults end.
  virtual void act() = 0;
  /// Receives each change once and in order, when the first node makes it.
  virtual void follow(const change<Structure>&) {}
  /// Reports that the cluster continues with older data, from a survivor or a backup.
  virtual void lose_history() {}
  /// Describes something that must end once the callers have stopped (L8). Empty if there is none.
  [[nodiscard]] virtual std::string left_in(const Structure& last) {
    return last.due() ? "something outlasts its deadline" : "";
  }
  /// Checks the rules that need the whole run.
  virtual void check_run() {}

  // -- for the test to call -----------------------------------------------------------------------

  [[nodiscard]] testing::random_stream& random() { return random_; }
  [[nodiscard]] testing::simulated_run& run() { return *run_; }
  [[nodiscard]] bool is_stopped() const { return is_stopped_; }

  /// Returns a running node, or a client.
  [[nodiscard]] member_id any_caller() {
    const auto nodes = run_->nodes();
    return nodes.empty() || random_.chance(0.3) ? client_ : random_.pick(nodes);
  }

  /// Returns the maximum deviation of each clock's rate, or nothing if the run has clock faults.
  [[nodiscard]] std::optional<std::int64_t> drift_permille() const { return drift_permille_; }

  /// Sends a command, or a linearizable query.
  template <class Request>
  void send(member_id at, const Request& what,
            std::type_identity_t<std::function<void(const outcome<Request>&)>> then = {}) {
    ++open_;
    run_->call(at, request_for(what),
               [this, then, sent = run_->now(), origin = origin_](const expected<reply>& r) {
                 --open_;
                 if (then)
                   then({understudy::detail::decode_result<Request>(r), sent, run_->now(),
                         origin != origin_ || (r && r->index <= origin_),
                         r ? r->index : log_index{}});
               });
  }

  /// Fails the run unless a rule holds.
  void require(bool holds, const std::string& rule, const std::string& otherwise) {
    if (!holds)
      broke(rule, otherwise);
  }

private:
  using machine = modeled<Structure, Model>;

  /// Maximum number of open calls at which `act` is called.
  static constexpr int open_max = 8;

  template <class Request> [[nodiscard]] static request_body request_for(const Request& what) {
    if constexpr (command_of<Request, Structure>)
      return command{.body = encode_command<machine>(unversioned<Request>{what})};
    else
      return query{.body = encode_query<machine>(what)};
  }

  std::unique_ptr<machine_port> make_machine(member_id node, testing::tally counts) final {
    machine made;
    static_cast<testing::tally&>(made) = std::move(counts);
    made.seen_by = this;
    made.reports_changes = static_cast<bool>(node);
    return make_port(std::move(made));
  }

  const testing::tally& tally_in(const machine_port& port) const final {
    return machine_in<machine>(port);
  }

  void begin(const testing::run_plan& plan, testing::simulated_run& cluster) final {
    run_ = &cluster;
    random_ = testing::random_stream{plan.seed}.fork("structure");
    client_ = cluster.add_client("structure");
    if (plan.faults[testing::fault::clock_rate] + plan.faults[testing::fault::clock_jump] == 0)
      drift_permille_ = plan.options.clock_drift_permille;
    keep_acting();
  }

  void keep_acting() {
    if (is_stopped_)
      return;
    if (open_ < open_max)
      act();
    run_->schedule(random_.between(interval{0}, std::chrono::milliseconds{40}),
                   [this] { keep_acting(); });
  }

  void begin_after(log_index origin) final {
    origin_ = origin;
    newest_ = {origin, UINT64_MAX};
    lose_history();
  }

  void stop() final { is_stopped_ = true; }

  std::string overdue(const machine_port& leader) final {
    return left_in(machine_in<machine>(leader).structure);
  }

  void check_end() final {
    check_run();
    fail_if_broken();
  }

  /// Ends the run at its next event. The replica would catch an exception of its state machine.
  void broke(const std::string& rule, const std::string& seen) final {
    if (broken_)
      return;
    broken_ = {rule, seen};
    run_->schedule(interval{0}, [this] { fail_if_broken(); });
  }

  void fail_if_broken() {
    if (broken_)
      run_->fail_run(broken_->first, broken_->first + ": " + broken_->second);
  }

  void changed(std::uint64_t step, const change<Structure>& what) final {
    if (std::pair{what.index, step} <= newest_)
      return;
    newest_ = {what.index, step};
    follow(what);
  }

  testing::simulated_run* run_ = nullptr;
  testing::random_stream random_{0};
  member_id client_ = {};
  std::optional<std::int64_t> drift_permille_;
  int open_ = 0;
  bool is_stopped_ = false;
  log_index origin_ = {};                                     ///< of the present cluster
  std::pair<log_index, std::uint64_t> newest_ = {};           ///< the last change, and its step
  std::optional<std::pair<std::string, std::string>> broken_; ///< the rule and the evidence
};

/// Executes random runs one after the other, each with a `Run{arguments...}`.
template <class Run, class... Arguments>
[[nodiscard]] std::optional<testing::broken_run>
first_broken_run(std::uint64_t first, std::uint64_t seeds, Arguments&&... arguments) {
  const auto make = [&] { return std::make_unique<Run>(arguments...); };
  return testing::sweep(
             {.first = first, .seeds = seeds, .threads = 1, .events_kept = 30, .guest = make})
      .failure;
}

/// Requires that `usual` runs keep all rules, and returns the number of runs. UNDERSTUDY_THIN and
/// UNDERSTUDY_SEEDS lower that number, and UNDERSTUDY_STRUCTURE_SEEDS replaces it. UNDERSTUDY_SEED
/// sets the first seed.
template <class Run, class... Arguments>
std::uint64_t check_random_runs(std::uint64_t usual, Arguments&&... arguments) {
  using test_support::number_from;
  const auto most = std::min(test_support::walks(usual), number_from("UNDERSTUDY_SEEDS", usual));
  const auto seeds = number_from("UNDERSTUDY_STRUCTURE_SEEDS", most);
  const auto broken = first_broken_run<Run>(number_from("UNDERSTUDY_SEED", 1), seeds, arguments...);
  const auto report = broken ? broken->report + " (seed " + std::to_string(broken->seed) + ")" : "";
  REQUIRE(report == "");
  return seeds;
}

} // namespace structure_support
