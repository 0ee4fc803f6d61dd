// SPDX-License-Identifier: BSL-1.0

// Kills, pauses and partitions real node processes, and fills their disks, under client load. The
// history of the clients must be linearizable.
//
// UNDERSTUDY_SEED selects the first seed, UNDERSTUDY_SECONDS the duration: see tools/torture.

#include <doctest/doctest.h>

#include "programs/processes/support/tortured.hpp"
#include "support/environment.hpp"
#include "support/mounted.hpp"
#include "support/scratch.hpp"
#include <signal.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace torture_test {

using namespace tortured;

namespace {

constexpr auto election_timeout = 300ms;
constexpr auto disk_size = "size=1536m";

struct counts {
  int kills = 0;
  int leaves = 0;
  int stops = 0;
  int cuts = 0;
  int full = 0;
};

/// Lets a temporary fault last for up to ten election timeouts, while clients continue.
void let_last(ledger& told, testing::random_stream& random) {
  constexpr std::size_t never = 1'000'000'000;
  told.wait_for_more(never, std::chrono::milliseconds{random.below(
                                std::chrono::milliseconds{10 * election_timeout}.count())});
}

/// Some of the nodes, but not all.
[[nodiscard]] std::set<std::size_t> draw_side(const cluster& all, testing::random_stream& random) {
  std::set<std::size_t> side{static_cast<std::size_t>(random.below(all.nodes.size()))};
  if (random.chance(0.5))
    side.insert(static_cast<std::size_t>(random.below(all.nodes.size())));
  return side;
}

/// Partitions one or two nodes from all or some of the rest. The connections are closed, silent, or
/// silent in one direction.
void cut_off(cluster& all, testing::random_stream& random, counts& count) {
  ++count.cuts;
  const auto side = draw_side(all, random);
  const bool partly = random.chance(0.3);
  std::set<std::size_t> others;
  for (std::size_t i = 0; i < all.nodes.size(); ++i)
    if (!side.contains(i) && !(partly && random.chance(0.5)))
      others.insert(i);
  using kind = wire_fault::kind;
  const std::array shapes{wire_fault::both(kind::cut), wire_fault::both(kind::lose),
                          wire_fault::both(kind::stall), wire_fault{.to_node = kind::lose},
                          wire_fault{.from_node = kind::lose}};
  all.between(side, others, random.pick(shapes));
}

void expect_end(running_node& one, int signal, int status) {
  one.process->signal(signal);
  const int ended = one.process->wait();
  CHECK_MESSAGE(ended == status, one.process->last_words());
}

/// Injects one fault, and ends it. In-memory nodes must survive it as long as a majority of the
/// voters does.
void harm(cluster& all, ledger& told, testing::random_stream& random, counts& count) {
  const auto one = static_cast<std::size_t>(random.below(all.nodes.size()));
  const auto replace = [&](int signal, int status) {
    auto gone = std::move(all.nodes[one]);
    all.nodes.erase(all.nodes.begin() + static_cast<std::ptrdiff_t>(one));
    expect_end(gone, signal, status);
    gone.network.reset(); // refuses connections now, as without a proxy
    all.start();
  };
  switch (random.below(5)) {
  case 0:
  case 1:
    ++count.kills;
    return replace(SIGKILL, 128 + SIGKILL);
  case 2:
    ++count.leaves;
    return replace(SIGTERM, 0);
  case 3:
    ++count.stops;
    all.nodes[one].process->signal(SIGSTOP);
    let_last(told, random);
    all.nodes[one].process->signal(SIGCONT);
    return;
  default:
    cut_off(all, random, count);
    let_last(told, random);
    all.heal();
  }
}

/// Leaves a file system without free space during its lifetime.
class full_disk {
public:
  explicit full_disk(const test_support::mounted& disk) : disk_{disk} {
    REQUIRE(disk_.shrink_to_fit());
  }
  full_disk(const full_disk&) = delete;
  full_disk& operator=(const full_disk&) = delete;
  ~full_disk() { CHECK(disk_.resize(disk_size)); }

private:
  const test_support::mounted& disk_;
};

/// Injects several faults at once, and ends them. Durable nodes must survive them, whichever nodes
/// crash. `disk` is the shared file system, if it is mounted.
void harm_at_will(cluster& all, ledger& told, testing::random_stream& random,
                  const test_support::mounted& disk, counts& count) {
  std::set<std::size_t> killed;
  std::set<std::size_t> stopped;
  std::optional<full_disk> full;
  for (auto troubles = random.between(1, 3); troubles > 0; --troubles) {
    const auto one = static_cast<std::size_t>(random.below(all.nodes.size()));
    const auto what = random.below(disk ? 5 : 4);
    if (what < 2 && !stopped.contains(one) && killed.insert(one).second) {
      ++count.kills;
      expect_end(all.nodes[one], SIGKILL, 128 + SIGKILL);
    } else if (what == 2 && !killed.contains(one) && stopped.insert(one).second) {
      ++count.stops;
      all.nodes[one].process->signal(SIGSTOP);
    } else if (what == 3) {
      cut_off(all, random, count);
    } else if (what == 4 && !full) {
      ++count.full;
      full.emplace(disk);
    }
  }
  let_last(told, random);
  for (const auto one : killed)
    if (!all.try_restart(one)) {
      REQUIRE(full);
      full.reset();
      all.restart(one);
    }
  for (const auto one : stopped)
    all.nodes[one].process->signal(SIGCONT);
  all.heal();
}

/// Repeatedly injects faults into `all` while customers call, and checks their history.
void torture(cluster& all, std::uint64_t seed, const std::function<void(ledger&)>& harm_once,
             const counts& count) {
  const auto limit = std::chrono::seconds{test_support::number_from("UNDERSTUDY_SECONDS", 15)};
  networked_config config;
  caf::actor_system system{config};
  ledger told;
  const auto call = [&](std::uint64_t number) {
    auto calls = spawn_client<key_value>(system, all.places(), {}, number, over_tcp({}));
    REQUIRE_MESSAGE(calls, calls.error());
    return std::move(*calls);
  };
  {
    std::vector<std::unique_ptr<customer>> customers;
    for (std::uint64_t i = 1; i <= 4; ++i)
      customers.push_back(std::make_unique<customer>(seed * 10 + i, call(i), told));
    const auto end = std::chrono::steady_clock::now() + limit;
    while (std::chrono::steady_clock::now() < end) {
      harm_once(told);
      REQUIRE(told.wait_for_done(50));
      const auto patience = std::chrono::steady_clock::now() + 30s;
      while (!all.is_whole()) {
        all.supervise();
        REQUIRE(told.wait_for_done(20));
        REQUIRE_MESSAGE(std::chrono::steady_clock::now() < patience, all.words());
      }
    }
  }
  const auto sum = call(99).query(key_value::get{"sum"}).get();
  REQUIRE_MESSAGE(sum, sum.error());
  const auto total = std::stoll(sum->value.value_or("0"));
  std::int64_t added = 0;
  std::int64_t in_doubt = 0;
  for (const auto& one : told.history())
    if (one.key == "sum") {
      added += one.ended == testing::operation_end::succeeded ? 1 : 0;
      in_doubt += one.ended == testing::operation_end::unknown ? 1 : 0;
    }
  const auto transactions = std::ranges::count_if(told.history(), [](const auto& one) {
    return one.key == "pair" && one.ended == testing::operation_end::succeeded;
  });
  CHECK(transactions > 0);
  CHECK(total >= added);
  CHECK(total <= added + in_doubt);
  CHECK(told.is_linearizable());
  MESSAGE(told.done() << " acknowledged, with " << transactions << " transactions; of " << added
                      << " additions " << in_doubt << " more in doubt; " << count.kills
                      << " kills, " << count.leaves << " leaves, " << count.stops << " stops, "
                      << count.cuts << " cuts, " << count.full << " times no room");
}

} // namespace

TEST_CASE("nothing is lost, duplicated or stale, whatever becomes of processes without a disk") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  CAPTURE(seed);
  testing::random_stream random{seed};
  cluster all{5};
  counts count;
  torture(all, seed, [&](ledger& told) { harm(all, told, random, count); }, count);
}

TEST_CASE("nothing is lost, duplicated or stale, whatever becomes of processes and their disk") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  CAPTURE(seed);
  testing::random_stream random{seed};
  const test_support::scratch own;
  const test_support::mounted disk{own, disk_size};
  cluster all{5, disk.path()};
  counts count;
  torture(all, seed, [&](ledger& told) { harm_at_will(all, told, random, disk, count); }, count);
}

} // namespace torture_test
