// SPDX-License-Identifier: BSL-1.0

// Calls whose replies go to callbacks and coroutines.

#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <support/detached_task.hpp>
#include <support/nodes.hpp>

#include <condition_variable>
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
using test_support::detached_task;
using test_support::inventory;
using test_support::is_over;

namespace {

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
    const inventory::restock delivery{"apple", count};
    const auto left = co_await calls.submit(delivery);
    seen.push_back(left.value_or(-1));
  }
  const inventory::in_stock apples{"apple"};
  const auto stock = co_await calls.query(apples);
  seen.push_back(stock.value_or(-1));
}

/// Submits `count` commands without waiting for their results.
detached_task produce(async_calls<inventory> calls, int count, std::vector<errc>& results) {
  for (int i = 0; i < count; i += 100) {
    const auto space = co_await calls.reserve(100);
    for (int k = 0; k < 100; ++k)
      calls.submit(inventory::restock{"apple", 1}, [&results](const expected<int>& is) {
        results.push_back(is ? errc::none : is.error().code);
      });
  }
}

detached_task count_refusals(async_calls<inventory> calls, int tries, int& refused) {
  const inventory::restock one{"apple", 1};
  for (int i = 0; i < tries; ++i)
    refused += (co_await calls.submit(one)) ? 0 : 1;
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

TEST_CASE_FIXTURE(fixture, "producers that reserve space are never refused") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  auto rules = a.status().rules;
  rules.session_window = 150;
  REQUIRE(a.change_settings(rules).get());
  own_thread here;
  std::vector<errc> results;
  for (int i = 0; i < 5; ++i)
    produce(a.async(here.on()), 400, results);
  while (results.size() < 2'000)
    here.run_one();
  CHECK(results == std::vector(2'000, errc::none));
}

TEST_CASE_FIXTURE(fixture, "a request for space ends when the node stops") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  own_thread here;
  std::vector<expected<reservation>> held;
  const auto reserve = [&](std::size_t count) {
    a.async(here.on()).reserve(count).then([&](auto is) { held.push_back(std::move(is)); });
  };
  reserve(a.status().rules.session_window);
  here.run_one();
  reserve(1);
  REQUIRE(is_over(a.stop()));
  here.run_one();
  CHECK(held[0]);
  CHECK(held[1].error().code == errc::stopped);
}

TEST_CASE_FIXTURE(fixture, "admin requests and the calls of a client take callbacks") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  own_thread here;
  int good = 0;
  const auto count = [&](const auto& is) { good += is ? 1 : 0; };
  const auto outside = spawn_client<inventory>(a.body().system, {a}).value();
  outside.async(here.on()).submit(inventory::restock{"apple", 1}, count);
  outside.async(here.on()).query(inventory::in_stock{"apple"}, count);
  outside.async(here.on()).reserve(5'000).then(count);
  auto rules = a.status().rules;
  rules.max_voters = 7;
  a.async(here.on()).change_settings(rules).then(count);
  a.async(here.on()).snapshot_now().then(count);
  for (int i = 0; i < 5; ++i)
    here.run_one();
  CHECK(a.status().rules.max_voters == 7);
  a.async(here.on()).leave().then(count);
  here.run_one();
  CHECK(good == 6);
}

TEST_CASE_FIXTURE(fixture, "a coroutine whose calls are refused at once does not fill the stack") {
  const auto& a = found();
  REQUIRE(is_over(a.stop()));
  int refused = 0;
  count_refusals(a.async({}), 20'000, refused);
  CHECK(refused == 20'000);
}

TEST_CASE_FIXTURE(fixture, "a program can send an encoded request as a message") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  auto slot = std::make_shared<promised_reply<inventory::restock, int>>(true);
  auto future = slot->future();
  const command what{.body = encode_command<inventory>(inventory::restock{"apple", 3})};
  post_from_outside(a.body().doors.front, call_from_outside{what, {}, std::move(slot)});
  CHECK(future.get() == 3);
}

TEST_CASE_FIXTURE(fixture, "a callback that tries again at an overloaded node does not block it") {
  const auto& a = found();
  wait(a, [](const node_status& s) { return s.ready; });
  const auto calls = a.async({});
  const inventory::restock one{"apple", 1};
  std::promise<bool> applied;
  const std::function<void()> insist = [&] {
    calls.submit(one, [&](const expected<int>& is) {
      if (!is && is.error().code == errc::overloaded)
        insist();
      else
        applied.set_value(is.has_value());
    });
  };
  auto result = applied.get_future();
  calls.submit(one, [&](const expected<int>&) { // runs in the request forwarder
    calls.submit_all(std::vector(call_options{}.calls_max, one)).then([](const auto&) {});
    insist();
  });
  CHECK(result.get());
  REQUIRE(is_over(a.stop()));
}

} // namespace async_test
