// SPDX-License-Identifier: BSL-1.0

// Random runs of whole nodes with their switchboards. UNDERSTUDY_SEED is the first seed.
// UNDERSTUDY_SEEDS is the number of runs, which UNDERSTUDY_THIN divides.

#include <doctest/doctest.h>

#include "drivers/wired/troubles.hpp"
#include "support/environment.hpp"

#include <cstdint>

namespace identities_test {

namespace wired = understudy::testing::wired;
using test_support::number_from;

TEST_CASE("B7: every seed keeps every rule while nodes move and directories are copied") {
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto count = test_support::walks(number_from("UNDERSTUDY_SEEDS", 56));
  std::uint64_t excused = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    const auto run = wired::troubled_run{seed}.play();
    REQUIRE_MESSAGE((run.fault.empty() || run.is_excused), run.fault << "\n" << run.story);
    excused += run.is_excused ? 1 : 0;
  }
  MESSAGE(count << " runs from seed " << first << ", of which " << excused << " ended early");
  CHECK(excused <= 3 + count / 4);
}

TEST_CASE("B7: a copy of the only voter never leads beside its original, even without seeds") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    const auto run = wired::troubled_run{seed, 1, 2}.play_copies();
    REQUIRE_MESSAGE(run.fault.empty(), run.fault << "\n" << run.story);
    CHECK(run.done.refused == run.done.only_voter);
  }
}

TEST_CASE("I16: a seed gives the same moves and copies every time") {
  const auto seed = number_from("UNDERSTUDY_SEED", 1);
  CHECK(wired::troubled_run{seed}.play().story == wired::troubled_run{seed}.play().story);
}

} // namespace identities_test
