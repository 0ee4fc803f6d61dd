// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the callers' results and the nodes' states at the end of the demo.

#include "demo_cluster.hpp"
#include "load.hpp"
#include "measure.hpp"
#include "report.hpp"

#include <cmath>
#include <cstddef>
#include <string>
#include <vector>

namespace demo {

/// Returns a number of milliseconds without its fraction.
[[nodiscard]] inline std::string whole(double ms) {
  return std::to_string(std::llround(ms));
}

/// Adds the callers' wait times to the steps, and a remark if a caller waited long.
inline void note_steps(const std::vector<step_figures>& figures, demo_report& report) {
  for (std::size_t i = 0; i < report.steps.size(); ++i) {
    auto& step = report.steps[i];
    if (!step.skipped.empty())
      continue;
    step.longest_pause_ms = figures[i].longest_pause.count();
    step.failed = figures[i].failed;
    step.unknown = figures[i].unknown;
    if (step.longest_pause_ms > step.pause_max_ms)
      report.remarks.push_back(step.name + ": a caller waited " + whole(step.longest_pause_ms)
                               + " ms; an idle host needs at most " + whole(step.pause_max_ms)
                               + " ms");
  }
}

/// Compares the counts that callers received with the counts of the input.
inline void compare_counts(const demo_cluster& cluster, const load_control& control,
                           demo_report& report) {
  auto expected = control.feed.counts_per_pass();
  for (auto& [address, count] : expected)
    count *= control.feed.passes();
  report.passes = control.feed.passes();
  report.requests = control.scores.all();
  report.retries = cluster.retries();
  report.reconciled = cluster.reconciled();
  report.elections_won_by_listener = cluster.won_from_outside();
  report.difference = control.scores.compare(expected);
  const auto& r = report.requests;
  if (r.failed + r.unknown > 0)
    report.complaints.push_back(std::to_string(r.failed) + " requests failed, "
                                + std::to_string(r.unknown) + " have an unknown outcome");
  for (const auto& [why, count] : control.scores.reasons())
    report.complaints.push_back(std::to_string(count) + " requests failed with " + why);
  if (report.difference.lost + report.difference.duplicated > 0)
    report.complaints.push_back(std::to_string(report.difference.lost) + " counts lost, "
                                + std::to_string(report.difference.duplicated) + " duplicated");
  for (const auto& p : cluster.players()) {
    const auto pulls = p.node.status().pulls;
    report.pulls_from_leader += pulls.from_leader;
    report.pulls_from_followers += pulls.from_followers;
  }
}

/// Compares the states of all running nodes.
inline void compare_states(const demo_cluster& cluster, demo_report& report) {
  report.equal = true;
  for (const auto& p : cluster.players()) {
    if (!p.alive)
      continue;
    const auto summary
        = p.node.query(web_tier::summarize{20}, {.consistency = understudy::consistency::local})
              .get();
    if (!summary) {
      report.complaints.push_back(p.name + " did not return its state: " + summary.error().detail);
      report.equal = false;
      continue;
    }
    report.digests[p.name] = summary->digest;
    report.equal = report.equal && summary->digest == report.digests.begin()->second;
    report.top_clients = summary->busiest;
  }
  if (!report.equal)
    report.complaints.push_back("the nodes' states differ");
}

} // namespace demo
