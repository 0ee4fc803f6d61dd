// SPDX-License-Identifier: BSL-1.0

// Calls whose replies go to callbacks and coroutines.

#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>

#include <coroutine>
#include <functional>
#include <future>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace async_test {

using namespace understudy;
using namespace std::chrono_literals;
using fixture = test_support::node_fixture;
using test_support::inventory;
using test_support::is_over;
using test_support::value;

namespace {

/// A coroutine that nobody waits for.
struct detached_task {
  struct promise_type {
    detached_task get_return_object() { return {}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

/// Runs tasks in the thread that calls `run_one`.
class own_thread {
public:
  [[nodiscard]] executor on() {
    return [this](std::function<void()> task) {
      const std::lock_guard lock{mutex_};
      tasks_.push_back(std::move(task));
      news_.notify_one();
    };
  }

  void run_one() {
    std::unique_lock lock{mutex_};
    REQUIRE(news_.wait_for(lock, test_support::patience, [&] { return !tasks_.empty(); }));
    const auto task = std::move(tasks_.front());
    tasks_.erase(tasks_.begin());
    lock.unlock();
    task();
  }

private:
  std::mutex mutex_;
  std::condition_variable news_;
  std::vector<std::function<void()>> tasks_;
};

detached_task buy(async_calls<inventory> calls, std::vector<int>& seen) {
  for (const int count : {2, 3}) {
    const auto left = co_await calls.submit(inventory::restock{"apple", count});
    seen.push_back(left.value_or(-1));
  }
  const auto stock = co_await calls.query(inventory::in_stock{"apple"});
  seen.push_back(stock.value_or(-1));
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a callback runs where the caller wants it") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  own_thread here;
  std::thread::id ran_in;
  int left = 0;
  a.async(here.on()).submit(inventory::restock{"apple", 3}).then([&](const expected<int>& result) {
    ran_in = std::this_thread::get_id();
    left = result.value_or(-1);
  });
  here.run_one();
  CHECK(ran_in == std::this_thread::get_id());
  CHECK(left == 3);
}

TEST_CASE_FIXTURE(fixture, "a coroutine continues with each reply") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  own_thread here;
  std::vector<int> seen;
  buy(a.async(here.on()), seen);
  for (int i = 0; i < 3; ++i)
    here.run_one();
  CHECK(seen == std::vector{2, 5, 5});
}

TEST_CASE_FIXTURE(fixture, "many commands go together, and each has its own result") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  std::vector<inventory::restock> commands(100, {"apple", 1});
  const auto results = a.submit_all(commands).get();
  REQUIRE(results.size() == commands.size());
  for (std::size_t i = 0; i < results.size(); ++i)
    CHECK(results[i] == static_cast<int>(i) + 1);
  CHECK(a.submit_all(std::vector<inventory::restock>{}).get().empty());
}

TEST_CASE_FIXTURE(fixture, "every call is answered when the node stops") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  REQUIRE(is_over(a.stop()));
  std::promise<errc> one;
  a.async({}).submit(inventory::restock{"apple", 1}).then([&](const expected<int>& result) {
    one.set_value(result ? errc::none : result.error().code);
  });
  CHECK(one.get_future().get() == errc::stopped);
  const std::vector<inventory::restock> commands(3, {"apple", 1});
  for (const auto& result : a.submit_all(commands).get())
    CHECK(result.error().code == errc::stopped);
}

} // namespace async_test
