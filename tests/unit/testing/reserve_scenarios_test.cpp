// SPDX-License-Identifier: BSL-1.0
//
// Other programs fill the disks of all voters, whose logs then continue in their reserves.

#include <doctest/doctest.h>

#include "scripted_cluster.hpp"
#include "support/environment.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace reserve_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

struct cluster : test_support::scripted_cluster {
  explicit cluster(std::uint64_t seed)
      : scripted_cluster{3, {.durable = 1, .segment_bytes = 256 << 10}, seed} {}

  /// Returns true if all stores stream. Only those keep a reserve.
  [[nodiscard]] bool has_reserves() {
    return std::ranges::all_of(run.nodes(), [&](member_id id) {
      return static_cast<bool>(run.life_of(id).disk->drafts());
    });
  }

  errc submit(std::size_t bytes) {
    const auto asked = run.submit(run.leader(), tally::bump{1, std::string(bytes, 'x')});
    wait([&] { return run.answer(asked).has_value(); }, 30s);
    const auto result = run.result<tally::bump>(asked);
    applied += result ? 1U : 0U;
    return result ? errc::none : result.error().code;
  }

  /// Submits commands until one fails, and returns its error.
  errc exhaust(std::size_t bytes) {
    for (;;)
      if (const auto code = submit(bytes); code != errc::none)
        return code;
  }

  void fill_disks(bool is_full) {
    for (const auto id : run.nodes())
      run.fill_disk(id, is_full);
  }

  std::uint64_t applied = 0;
};

} // namespace

TEST_CASE("D5: full disks take small commands, and after those still elections and membership") {
  const auto first = test_support::number_from("UNDERSTUDY_SEED", 1);
  std::uint64_t runs = 0;
  for (auto seed = first; runs < test_support::walks(10); ++seed) {
    CAPTURE(seed);
    cluster x{seed};
    if (!x.has_reserves())
      continue;
    ++runs;
    x.fill_disks(true);
    REQUIRE(x.exhaust(small_command_bytes + 1) == errc::storage_full);
    REQUIRE(x.submit(100) == errc::none);
    REQUIRE(x.exhaust(500) == errc::storage_full);

    const auto old = x.run.leader();
    x.run.pause(old);
    const auto next = x.wait_for_leader_besides({old});
    CHECK(x.count(next) == x.applied);
    x.run.resume(old);
    x.run.give_order(next, amend_rules{{{"max_voters", 7}}});
    x.wait([&] { return x.run.look(next).committed.content->rules.max_voters == 7; });

    x.fill_disks(false);
    x.run.restart(old);
    x.rest();
    x.run.run_for(1s);
    CHECK(x.submit(small_command_bytes + 1) == errc::none);
    CHECK(x.count(x.run.leader()) == x.applied);
  }
}

} // namespace reserve_scenarios_test
