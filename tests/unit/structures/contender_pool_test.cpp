// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/contender_pool.hpp>

#include <doctest/doctest.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace contender_pool_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace structures;

/// Has the contenders 1 and 2, whose first calls are open. Records all later calls of the pool.
struct two final : contender_driver {
  two() {
    pool.add({1}, {.lease = 30s}, {});
    pool.add({2}, {.lease = 30s}, {});
    REQUIRE(calls() == "ask 1, ask 2");
  }

  void send(holder_id who, const lease_call& call) override {
    newest_id = call.holder;
    note(std::array{"ask ", "renew ", "release "}[static_cast<std::size_t>(call.what)], who.value);
  }
  void read_changes(std::optional<log_index> from) override {
    note("read ", from.value_or(log_index{}).value);
  }
  bool report(holder_id who, const contender& state) override {
    note(std::array{"waiting ", "holding ", "lost ", "releasing ",
                    "ended "}[static_cast<std::size_t>(state.state())],
         who.value);
    return who != dropped;
  }

  void note(const char* what, std::uint64_t number) {
    noted += (noted.empty() ? "" : ", ") + (what + std::to_string(number));
  }
  std::string calls() { return std::exchange(noted, {}); }

  std::string waits(std::uint64_t who, std::uint64_t index) {
    pool.on_result({who}, lease_reply{.waits = true, .index = {index}}, {});
    return calls();
  }
  std::string holds(std::uint64_t who) {
    pool.on_result({who}, lease_reply{.token = {who}}, {});
    return calls();
  }
  std::string changes(std::vector<holder_id> next) {
    pool.on_changes(std::move(next), {});
    return calls();
  }

  contender_pool pool{*this, 2};
  std::string noted;
  holder_id newest_id = {};
  holder_id dropped = {};
};

TEST_CASE("waiters share one watcher, which wakes only those whose turn has come") {
  two of;
  CHECK(of.waits(1, 10) == "read 11");
  CHECK(of.waits(2, 12) == "");
  CHECK(of.changes({{9}, {2}}) == "ask 2, read 0");
  CHECK(of.holds(2) == "holding 2");
  of.changes({{1}});
  of.holds(1);
  CHECK(of.changes({}) == "");
}

TEST_CASE("a waiter asks again if the watcher has begun after its entry") {
  two of;
  of.waits(2, 12);
  CHECK(of.waits(1, 10) == "ask 1");
}

TEST_CASE("after a lost history all waiters ask again, and watch from their new entries") {
  two of;
  of.waits(1, 10);
  of.waits(2, 12);
  of.pool.on_changes(fail(errc::history_lost), {});
  CHECK(of.pool.wake_time() == instant{20ms});
  of.pool.on_time(instant{20ms});
  CHECK(of.calls() == "ask 1, ask 2");
  CHECK(of.waits(1, 90) == "read 91");
  of.pool.on_changes(fail(errc::history_lost), instant{1s});
  CHECK(of.pool.wake_time() == instant{1040ms});
}

TEST_CASE("the pool drops a contender that has ended, or that its driver gives up") {
  two of;
  of.holds(1);
  of.dropped = {2};
  of.holds(2);
  of.pool.release({1}, {});
  of.pool.on_result({1}, {}, {});
  CHECK(of.calls() == "releasing 1, release 1, ended 1");
  CHECK(of.pool.size() == 0);
  CHECK_FALSE(of.pool.wake_time());
}

TEST_CASE("waiters take turns for their calls, and a renewal waits for none of them") {
  two of;
  for (const std::uint64_t who : {5U, 4U, 3U})
    of.pool.add({who}, {.lease = 30s}, {});
  CHECK(of.calls() == "");
  CHECK(of.holds(1) == "holding 1, ask 5");
  of.pool.on_time(instant{10s});
  CHECK(of.calls() == "renew 1");
  of.pool.drop({2}, instant{10s});
  CHECK(of.calls() == "ask 4");
}

TEST_CASE("the watcher wakes a waiter under its new id") {
  two of;
  const instant late{30s};
  of.pool.on_result({1}, lease_reply{.token = {1}}, late);
  of.pool.on_result({1}, {}, late);
  of.pool.on_result({1}, lease_reply{.waits = true}, late);
  CHECK(of.calls() == "release 1, ask 1, read 1");
  CHECK(of.changes({of.newest_id}) == "ask 1, read 0");
}

} // namespace contender_pool_test
