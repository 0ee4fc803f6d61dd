// SPDX-License-Identifier: BSL-1.0

// Runs simulated clusters under load and faults, in virtual time. Each seed is one run. The
// simulator checks every rule after every event. A failing seed is reproducible, and the program
// searches for a smaller run that fails in the same way:
//
//   simulate --seeds 2000           2,000 runs on all cores
//   simulate --seeds 100000 --time 600
//                                   as many runs as ten minutes allow
//   simulate --seed 17 --verbose    one run and its result
//   simulate --speed                the speed of the simulator

#include <understudy/detail/testing/simulator/trace.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/testing/simulation.hpp>

#include <CLI/CLI.hpp>

#include "drivers/sweep.hpp"

#include <chrono>
#include <cstdint>
#include <format>
#include <iomanip>
#include <iostream>
#include <string>
#include <vector>

namespace {

using namespace understudy::testing;
using namespace std::chrono_literals;
using std::chrono::steady_clock;
using seconds = std::chrono::duration<double>;

void print_speed(std::uint64_t events, seconds simulated, seconds took) {
  std::cout << events << " events, " << std::fixed << std::setprecision(2)
            << simulated.count() / 3'600 << " simulated hours in " << took.count()
            << " s: " << std::setprecision(0) << simulated.count() / took.count()
            << " times real time, " << static_cast<double>(events) / took.count() << " events/s\n";
}

void print(const sweep_result& all, seconds took) {
  std::cout << all.runs << " runs, ";
  print_speed(all.total.events, all.total.simulated, took);
  for (const auto& row : coverage(all.total))
    std::cout << "  " << std::left << std::setw(32) << row.name << std::right << std::setw(12)
              << row.times << "\n";
  for (const auto& row : findings(all.total))
    std::cout << "  " << std::left << std::setw(32) << row.name << std::right << std::setw(12)
              << row.times << "\n";
}

void print(const run_plan& plan, random_run& run, const run_summary& one) {
  std::cout << plan.text() << "\n  " << one.events << " events, " << one.acknowledged
            << " commands, hash " << std::hex << one.hash << std::dec << "\n";
  for (const auto& row : standing_of(run))
    std::cout << "  " << row << "\n";
}

/// Prints the failure, and searches for a smaller run that breaks the same rule.
void report(const broken_run& failure, sweep_options how, bool cut_down) {
  std::cout << "\nFAILED, rule " << failure.rule << ", " << failure.report;
  auto plan = how.cuts.applied_to(draw_plan(failure.seed));
  plan.options.events_kept = how.events_kept;
  const auto fails_alike = [&](const run_plan& smaller) {
    const auto again = failure_of(smaller);
    return again && again->rule == failure.rule;
  };
  constexpr std::size_t tries = 200;
  const auto cuts = cut_down ? shrink(plan, fails_alike, tries) : plan_cuts{};
  if (cuts != plan_cuts{}) {
    const auto smaller = failure_of(cuts.applied_to(plan));
    std::cout << "\nsmaller run with the same failure, " << (smaller ? smaller->report : "");
  }
  std::cout << "repeat:  simulate --seed " << failure.seed << how.cuts.as_options()
            << " --verbose\n";
  if (cuts != plan_cuts{})
    std::cout << "smaller: simulate --seed " << failure.seed << cuts.as_options() << " --verbose\n";
}

/// Measures the speed on one core, with five voters, three listeners and a command every 10 ms.
int measure_speed() {
  simulation<tally> run{{.rules = {.max_voters = 5}}, 1};
  run.found("n1");
  for (int i = 2; i <= 8; ++i) {
    run.enter(std::format("n{}", i));
    run.run_for(1s);
  }
  const auto events_before = run.trace().count();
  const auto began = steady_clock::now();
  const auto nodes = run.nodes();
  constexpr int commands = 60'000;
  for (int i = 0; i < commands; ++i) {
    run.submit(nodes[static_cast<std::size_t>(i) % nodes.size()], tally::bump{1});
    run.run_for(10ms);
  }
  print_speed(run.trace().count() - events_before, commands * 10ms, steady_clock::now() - began);
  return 0;
}

/// Prints the progress every five seconds.
class progress_line {
public:
  explicit progress_line(std::uint64_t seeds) : seeds_{seeds} {}

  void count(const run_summary& one) {
    ++runs_;
    simulated_ += one.simulated;
    const auto now = steady_clock::now();
    if (now - told_ < 5s)
      return;
    told_ = now;
    std::cerr << runs_ << " of " << seeds_ << " runs, " << std::fixed << std::setprecision(1)
              << seconds{simulated_}.count() / 3'600 << " simulated hours, "
              << seconds{now - began_}.count() << " s\n";
  }

private:
  std::uint64_t seeds_;
  std::uint64_t runs_ = 0;
  understudy::interval simulated_{0};
  steady_clock::time_point began_ = steady_clock::now();
  steady_clock::time_point told_ = began_;
};

int run(const sweep_options& given, bool verbose, bool cut_down) {
  auto how = given;
  progress_line progress{how.seeds};
  how.done = [&](const run_plan& plan, random_run& run, const run_summary& one) {
    if (verbose)
      print(plan, run, one);
    progress.count(one);
  };
  const auto began = steady_clock::now();
  const auto all = sweep(how);
  print(all, steady_clock::now() - began);
  if (all.failure) {
    report(*all.failure, how, cut_down);
    return 1;
  }
  if (how.cuts != plan_cuts{})
    return 0; // smaller runs do not cover everything that `gaps` checks
  const auto missing = gaps(all);
  for (const auto& gap : missing)
    std::cout << "\nFAILED: " << gap << "\n";
  return missing.empty() ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  sweep_options how{.seeds = 1};
  bool verbose = false;
  bool whole = false;
  bool speed = false;
  std::vector<std::string> without;
  std::uint32_t trouble_ms = 0;
  std::uint32_t time_s = 0;
  const auto positive = CLI::Range{std::uint64_t{1}, std::uint64_t{1} << 32}.description("");
  CLI::App app{"Simulates clusters under faults in virtual time, and checks every rule."};
  app.add_option("--seeds", how.seeds, "number of runs, one for each seed")
      ->check(positive)
      ->capture_default_str();
  app.add_option("--seed", how.first, "the first seed")->capture_default_str();
  app.add_option("--time", time_s, "start no more runs after this many seconds");
  app.add_option("--threads", how.threads, "number of parallel runs (default: all cores)")
      ->check(positive);
  app.add_option("--events", how.events_kept, "number of events in the report of a failure")
      ->capture_default_str();
  app.add_flag("--twice", how.twice, "repeat each run and compare the hashes");
  app.add_flag("--verbose", verbose, "print the plan and the result of each run");
  app.add_flag("--whole", whole, "do not search for a smaller failing run");
  app.add_flag("--speed", speed, "only measure the speed of the simulator on one core");
  app.add_option("--nodes", how.cuts.nodes, "number of nodes in each run")->check(positive);
  app.add_option("--callers", how.cuts.callers, "number of callers in each run")->check(positive);
  auto* trouble
      = app.add_option("--trouble-ms", trouble_ms, "duration of the faults in milliseconds");
  app.add_option("--without", without, "faults to leave out, such as crash,pause")
      ->delimiter(',')
      ->check([](const std::string& name) {
        return fault_named(name) ? std::string{} : "unknown fault " + name;
      });
  app.add_flag("--model-disks", how.cuts.model_disks,
               "use a model of the disk for durable nodes instead of the durable store");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  }
  how.time_limit = std::chrono::seconds{time_s};
  if (trouble->count() > 0)
    how.cuts.trouble = std::chrono::milliseconds{trouble_ms};
  for (const auto& name : without)
    how.cuts.without.push_back(*fault_named(name));
  return speed ? measure_speed() : run(how, verbose, !whole);
}
