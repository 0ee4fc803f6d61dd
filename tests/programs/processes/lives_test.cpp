// SPDX-License-Identifier: BSL-1.0

// Puts groups of durable nodes through restarts, crashes, pauses, lost disks and admin requests.
// Every node is a process of the node program with a fixed command line. A supervisor restarts it
// whenever it ends.
//
// UNDERSTUDY_SEED selects the first life, UNDERSTUDY_SECONDS sets the length: see tools/torture.

#include <doctest/doctest.h>

#include "programs/processes/support/life.hpp"
#include "support/environment.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>

namespace lives_test {

namespace {

using namespace lives;

/// A run of this length meets every kind of fault.
constexpr auto long_run = 10min;

constexpr std::array every_trouble{"SIGKILL",
                                   "SIGTERM",
                                   "SIGTERM, and SIGKILL soon after",
                                   "SIGSTOP",
                                   "away for longer than evict_after",
                                   "all down at once",
                                   "each in turn",
                                   "leave",
                                   "all leave at once",
                                   "evicted while it runs",
                                   "evicted while away",
                                   "directory lost",
                                   "ended by itself",
                                   "leader changes",
                                   "entered again under a new id"};

void show(const life_totals& totals) {
  std::string all;
  for (const auto& [what, count] : totals.counts)
    all += "\n  " + std::to_string(count) + " times: " + what;
  for (const auto& [what, time] : totals.longest)
    all += "\n  " + in_ms(time) + " at most " + what;
  MESSAGE(all);
}

} // namespace

TEST_CASE("a group of durable nodes keeps its data and its identity, whatever its life is like") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  const std::chrono::seconds length{test_support::number_from("UNDERSTUDY_SECONDS", 30)};
  const auto end = clock::now() + length;
  life_totals totals;
  for (auto seed = first; clock::now() < end; ++seed) {
    const auto left = std::chrono::duration_cast<std::chrono::seconds>(end - clock::now());
    const auto failure = life{seed, totals}.live(std::min<std::chrono::seconds>(left, 25s));
    if (!failure.empty()) {
      show(totals);
      FAIL("UNDERSTUDY_SEED=" << seed << ": " << failure);
    }
    ++totals.counts["a life without a fault"];
  }
  show(totals);
  if (length >= long_run)
    for (const auto* trouble : every_trouble)
      CHECK_MESSAGE(totals.counts[trouble] > 0, trouble);
}

} // namespace lives_test
