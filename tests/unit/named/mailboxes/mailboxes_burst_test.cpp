// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/host_bench.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace mailboxes_burst_test {

using namespace structure_support;
using namespace std::chrono_literals;

namespace {

struct hot_name : host_bench {
  hot_name() { start_host(); }

  /// The body of a message is its number, or its key.
  void send(bool wants_answer = true, const std::string& key = {},
            const understudy::detail::http_caller& from = {}) {
    const auto number = sent++;
    sender.add(
        {name, {bytes{key.empty() ? std::to_string(number) : key}}}, wants_answer, time() + 10s,
        [this, number](const expected<bytes>& got) {
          ++counts[results[number] = got ? errc::none : got.error().code];
        },
        key, nullptr, from);
  }

  /// Lets the handler take `cost` for each message.
  void work(interval duration, interval cost = 20ms) {
    run();
    for (const auto end_time = time() + duration; time() < end_time; run()) {
      run(cost);
      if (runs(name)) {
        bodies.emplace_back(actors.at(name)->open.value().body.text());
        end(name);
      }
    }
  }

  const std::string name = "k/hot";
  int sent = 0;
  std::map<int, errc> results;
  std::map<errc, int> counts;
  std::vector<std::string> bodies; ///< that the handler has got
};

} // namespace

TEST_CASE_FIXTURE(hot_name,
                  "a busy actor keeps its rate, and its other callers get a certain refusal") {
  interval cost = 20ms;
  SUBCASE("with a quick handler") {}
  SUBCASE("with a slow handler") {
    cost = 400ms;
  }
  for (int second = 0; second < 20; ++second) {
    for (int i = 0; i < 200; ++i)
      send(true, i % 2 == 0 ? "" : "key " + std::to_string(sent));
    work(1s, cost);
  }
  work(10s, cost);
  CHECK(counts[errc::none] >= 20s / cost);
  CHECK(counts[errc::none] == std::ssize(bodies));
  CHECK(counts[errc::none] + counts[errc::overloaded] == sent);
}

TEST_CASE_FIXTURE(
    hot_name, "requests that fit their deadline all succeed in their order, even after a stall") {
  for (int i = 0; i < 200; ++i)
    send();
  run();
  run(3s);
  work(5s);
  CHECK(counts[errc::none] == 200);
  for (std::size_t i = 0; i < bodies.size(); ++i)
    CHECK(bodies[i] == std::to_string(i));
}

TEST_CASE_FIXTURE(hot_name,
                  "a message without a reply is accepted at once, and passes no request") {
  for (int i = 0; i < 1'000; ++i)
    send();
  work(2s);
  send(false);
  run();
  CHECK(results.at(1'000) == errc::none);
  work(10s);
  CHECK(bodies.back() == "1000");
  CHECK(counts[errc::none] == std::ssize(bodies));
  CHECK(counts[errc::none] + counts[errc::overloaded] == sent);
}

TEST_CASE_FIXTURE(hot_name, "two slow messages cost the waiting requests nothing") {
  for (int i = 0; i < 60; ++i)
    send();
  work(2s, 1s);
  work(2s);
  CHECK(counts[errc::none] == 60);
}

TEST_CASE_FIXTURE(hot_name,
                  "the window of a quick actor opens, although its answers come together") {
  for (int i = 0; i < 1'000; ++i)
    send();
  int trips = 0;
  for (run(); results.size() < 1'000; ++trips) {
    holds_answers = true;
    for (run(80ms); runs(name); run())
      end(name);
    holds_answers = false;
    run();
  }
  CHECK(trips <= 5);
}

TEST_CASE_FIXTURE(hot_name, "a process that leaves stores its waiting requests") {
  for (int i = 0; i < 100; ++i)
    send();
  run();
  CHECK(usage().waiting == 16);
  sender.flush();
  run();
  CHECK(usage().waiting == 100);
}

TEST_CASE_FIXTURE(hot_name, "the repetition of an accepted key gets its reply in a burst") {
  send(true, "known");
  work(100ms);
  for (int i = 0; i < 1'000; ++i)
    send();
  send(true, "known");
  send(true, "new");
  work(11s);
  CHECK(results.at(1'001) == errc::none);
  CHECK(results.at(1'002) == errc::overloaded);
  CHECK(std::ranges::count(bodies, "known") == 1);
  CHECK(std::ranges::count(bodies, "new") == 0);
}

TEST_CASE_FIXTURE(hot_name, "an actor works for no waiting caller who has hung up") {
  const auto left_after = std::make_shared<std::atomic<interval>>();
  for (int i = 0; i < 1'000; ++i)
    send(true, {}, {1, left_after});
  work(1s);
  *left_after = 1s;
  work(3s);
  CHECK(bodies.size() < 100);
  CHECK(results.size() == 1'000);
}

TEST_CASE_FIXTURE(hot_name,
                  "while many callers of a name hang up, a long wait is refused at once") {
  const auto left_after = std::make_shared<std::atomic<interval>>();
  for (int i = 0; i < 400; ++i)
    send(true, {}, {1, left_after});
  work(2s);
  *left_after = 2s;
  work(200ms);
  counts.clear();
  for (int i = 0; i < 200; ++i)
    send(true, {}, {1});
  run();
  const auto refused = counts[errc::overloaded];
  CHECK(refused > 125);
  CHECK(refused < 160);

  for (int i = 0; i < 250; ++i)
    send(); // in C++
  work(5s);
  for (int i = 0; i < 200; ++i)
    send(true, {}, {1});
  work(7s);
  CHECK(counts[errc::overloaded] == refused);
  CHECK(std::ssize(results) == sent);
  CHECK(std::ranges::is_sorted(bodies, {}, [](const auto& body) { return std::stoi(body); }));
}

} // namespace mailboxes_burst_test
