// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_map.hpp>
#include <understudy/core/random.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"

#include <atomic>
#include <cstdint>
#include <future>
#include <string>
#include <utility>

namespace cow_element_test {

using namespace understudy;

namespace {

using accounts = cow_map<std::string, std::int64_t>;

constexpr std::uint64_t account_count = 1'200;

/// Moves money between two accounts, so the sum stays 0. Sometimes it closes the first account.
void transfer(accounts& all, random_source& random) {
  const auto from = all.try_emplace(std::to_string(random.below(account_count))).first;
  const auto amount = random.below(3) == 0 ? from->second : 7;
  from->second -= amount;
  if (from->second == 0)
    all.erase(from);
  all[std::to_string(random.below(account_count))] += amount;
}

std::int64_t sum_of(const accounts& all) {
  std::int64_t sum = 0;
  for (const auto& [name, balance] : all)
    sum += balance;
  return sum;
}

} // namespace

// The flag is relaxed, so only the reference counts order the reads before the later writes.
TEST_CASE("other threads read, copy, change and destroy copies while the map changes") {
  random_source random{1};
  accounts all;
  for (std::uint64_t round = 0; round < 20; ++round) {
    std::atomic<bool> destroyed = false;
    auto sum = std::async(std::launch::async, [&destroyed, round, frozen = all]() mutable {
      auto second = std::async(std::launch::async, [&frozen, round] {
        auto own = frozen;
        random_source other{round};
        transfer(own, other);
        return sum_of(own);
      });
      const auto first = sum_of(accounts{frozen}) | sum_of(frozen);
      const auto both = first | second.get();
      frozen.clear();
      destroyed.store(true, std::memory_order_relaxed);
      return both;
    });
    for (int i = 0; i < 100; ++i)
      transfer(all, random);
    REQUIRE(test_support::eventually([&] { return destroyed.load(std::memory_order_relaxed); }));
    for (int i = 0; i < 100; ++i)
      transfer(all, random);
    REQUIRE(sum.get() == 0);
  }
  CHECK(sum_of(all) == 0);
}

} // namespace cow_element_test
