// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <ranges>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

namespace run_ahead_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct wallet {
  static constexpr std::string_view kind_name = "wallet";

  /// Each message adds 1, and replies with the new balance.
  struct pay {
    using reply = int;
    bool refuses = false;
    bool throws_once = false;
    bool is_slow = false;
    bool cancels_bonus = false;
  };
  struct pay_blocking {
    using reply = int;
  };
  struct pay_later {
    using reply = int;
  };
  struct plan_bonus {};
  struct push {}; ///< makes a sender release the requests that it holds back
  using messages = commands<pay, pay_blocking, pay_later, plan_bonus, push>;

  int balance = 0;
};

} // namespace run_ahead_test

UNDERSTUDY_MESSAGES_OF(run_ahead_test_messages, understudy::structures::mailboxes,
                       run_ahead_test::wallet)

namespace run_ahead_test {

/// Keeps the processor busy, as a slow handler does.
void compute_for(std::chrono::milliseconds time) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (std::chrono::steady_clock::now() < end) {
  }
}

caf::behavior serve(caf::event_based_actor*, const named<wallet>& me) {
  const auto on_pay = [me](const wallet::pay& what) {
    ++me.state().balance;
    if (what.refuses)
      refuse("no");
    if (what.throws_once && me.tries() == 1)
      throw std::runtime_error{"once"};
    if (what.is_slow)
      compute_for(20ms);
    if (what.cancels_bonus)
      me.cancel_timer("bonus");
    return me.state().balance;
  };
  return me.behavior(
      on_pay, blocking([me](wallet::pay_blocking) { return ++me.state().balance; }),
      [me](wallet::pay_later) -> caf::result<int> { return ++me.state().balance; },
      [me](wallet::plan_bonus) { me.set_timer("bonus", wallet::pay{}, 0s); }, [](wallet::push) {});
}

/// The messages of a test wait in the mailbox, until `drain` starts the host.
struct backlog : small_cluster<mailboxes> {
  template <class M> void add(int count, const M& what) {
    for (; count > 0; --count)
      replies.push_back(names.request<wallet>("w", what));
  }

  /// Returns the balances in the replies, with 0 for a refusal.
  std::vector<int> drain(bool runs_ahead = true) {
    const auto waiting = [&] { return got(first.query(mailboxes::get_usage{})).value().waiting; };
    REQUIRE(got(names.send<wallet>("w", wallet::push{})));
    REQUIRE(waiting() > replies.size());
    const auto before = first.status().applied;
    const auto host
        = spawn_host(system, first, {kind<wallet>(serve, {.pauses = {}, .runs_ahead = runs_ahead})},
                     {.lease = 10min, .log = {}})
              .value();
    std::vector<int> balances;
    balances.reserve(replies.size());
    for (auto& one : replies)
      balances.push_back(got(std::move(one)).value_or(0));
    REQUIRE(eventually([&] { return waiting() == 0; }));
    entries = first.status().applied - before;
    return balances;
  }

  [[nodiscard]] static std::vector<int> counted_to(int last) {
    return std::views::iota(1, last + 1) | std::ranges::to<std::vector>();
  }

  named_client names{system, first};
  std::vector<std::future<expected<int>>> replies;
  std::uint64_t entries = 0; ///< that `drain` has needed
};

TEST_CASE_FIXTURE(backlog, "only a kind that runs ahead commits several messages in one entry") {
  add(300, wallet::pay{});
  SUBCASE("with runs_ahead") {
    CHECK(drain() == counted_to(300));
    CHECK(entries < 290);
  }
  SUBCASE("without it") {
    CHECK(drain(false) == counted_to(300));
    CHECK(entries >= 299);
  }
}

TEST_CASE_FIXTURE(backlog, "the replies of a run are those of one message at a time") {
  add(3, wallet::pay{});
  add(1, wallet::pay{.refuses = true});
  add(2, wallet::pay{});
  add(1, wallet::pay{.throws_once = true});
  add(3, wallet::pay{});
  CHECK(drain() == std::vector{1, 2, 3, 0, 4, 5, 6, 7, 8, 9});
}

TEST_CASE_FIXTURE(backlog, "a timer that an earlier message of the run cancels takes no effect") {
  REQUIRE(got(names.send<wallet>("w", wallet::plan_bonus{})));
  add(2, wallet::pay{});
  add(1, wallet::pay{.cancels_bonus = true});
  CHECK(drain() == counted_to(3));
  CHECK(got(names.state<wallet>("w")).value().balance == 3);
}

TEST_CASE_FIXTURE(backlog, "handlers that block, can return a promise or are slow end a run") {
  SUBCASE("blocking") {
    add(40, wallet::pay_blocking{});
  }
  SUBCASE("with a promise") {
    add(40, wallet::pay_later{});
  }
  SUBCASE("slow") {
    add(40, wallet::pay{.is_slow = true});
  }
  CHECK(drain() == counted_to(40));
  CHECK(entries >= 39);
}

} // namespace run_ahead_test
