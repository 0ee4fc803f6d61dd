// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/replica/query_line.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <string>

namespace query_line_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// The body of a query is its type.
struct fixture {
  fixture() {
    line.use_clock([this] { return now; });
  }

  void run(const ask_replica& query) {
    now += costs.at(std::string{query.body.text()});
    ran += query.body.text();
    last = query.id;
  }

  void ask(std::string_view type, int count, interval timeout = 1h,
           const detail::http_caller& from = {}) {
    for (; count > 0; --count) {
      ask_replica query{
          .id = {++asked}, .body = bytes{type}, .expires = now + timeout, .http = from};
      line.add(query, now, [this](const ask_replica& one) { run(one); });
    }
  }

  /// Ends a batch of the mailbox, and returns the queries that have run in it.
  std::string settle() {
    line.settle(
        now, out, [this](const ask_replica& one) { run(one); },
        [this](const ask_replica&) { ++refused; });
    return std::exchange(ran, {});
  }

  /// Offers a lookup in each `gap` for 20 s, and calls `other_work()` before each batch.
  void look_up_beside(interval gap, const auto& other_work) {
    for (const auto began = now; now < began + 20s;) {
      other_work();
      const auto due = (now - began) / gap;
      ask("l", static_cast<int>(due - std::exchange(lookups, due)), 5s);
      longest_line = std::max(longest_line, line.size());
      all_ran += settle();
    }
  }

  std::map<std::string, interval> costs{{"c", 1us}, {"l", 1ms}, {"S", 20ms}, {"R", 200ms}};
  std::int64_t lookups = 0;
  std::size_t longest_line = 0;
  std::string all_ran;
  detail::query_line line;
  instant now{1h};
  outbox out;
  std::string ran;
  std::uint64_t asked = 0;
  ticket last;
  std::size_t refused = 0;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "cheap queries never wait, and do not open the way for slow ones") {
  ask("c", 5'000);
  CHECK(line.size() == 0);
  static_cast<void>(settle());
  CHECK_FALSE(out.wake_at);
  ask("S", 600);
  CHECK(settle() == "S");
  CHECK(out.wake_at == now);
  CHECK(settle() == "S");
  CHECK(line.total_time() == 45ms);
}

TEST_CASE_FIXTURE(fixture, "a cheap query passes the slow queries of another type") {
  ask("S", 600);
  ask("c", 3);
  std::string all;
  for (int i = 0; i < 3; ++i)
    all += settle();
  CHECK(all.find("ccc") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture,
                  "the queries that would be late are refused early, and the others run in time") {
  const auto began = now;
  ask("S", 600, 1s);
  while (now < began + 100ms)
    static_cast<void>(settle());
  CHECK(refused >= 550);
  while (line.size() > 0)
    static_cast<void>(settle());
  CHECK(now <= began + 1s);
  CHECK(line.count() >= 40);
  CHECK(line.count() + refused == 600);
}

TEST_CASE_FIXTURE(fixture, "one pause of the replica refuses no query") {
  ask("S", 100, 10s);
  for (int i = 0; line.size() > 0; ++i) {
    now += i == 5 ? 3s : 0s;
    static_cast<void>(settle());
  }
  CHECK(refused == 0);
}

TEST_CASE("lookups get their time beside callers who repeat a slow report") {
  for (const auto callers : {1, 30}) {
    CAPTURE(callers);
    fixture d;
    std::int64_t reports = 0;
    d.look_up_beside(5ms, [&] {
      for (; reports < std::ranges::count(d.all_ran, 'R') + callers; ++reports)
        d.ask("R", 1);
    });
    CHECK(d.refused == 0);
    CHECK(d.longest_line < 150);
    CHECK(reports >= 75);
  }
}

TEST_CASE_FIXTURE(fixture, "lookups get half of the time, however many types of reports wait") {
  for (const auto* type : {"T", "U", "V", "W", "X", "Y"}) {
    costs[type] = 200ms;
    ask(type, 100);
  }
  look_up_beside(2'500us, [] {});
  CHECK(refused == 0);
  CHECK(std::ranges::count(all_ran, 'Y') >= 8);
}

TEST_CASE_FIXTURE(fixture, "a lookup does not wait for a second report of the same caller") {
  costs["R"] = 3s;
  ask("R", 1);
  static_cast<void>(settle());
  ask("l", 600, 2s);
  ask("R", 1);
  while (line.size() > 0)
    all_ran += settle();
  CHECK(refused == 0);
  CHECK(all_ran.find('R') == 600);
}

TEST_CASE_FIXTURE(fixture, "a stall during a query does not count against its type later") {
  costs["l"] = 3s;
  ask("l", 1);
  static_cast<void>(settle());
  costs["l"] = 1ms;
  now += 3s;
  ask("S", 600);
  ask("l", 1);
  for (int i = 0; i < 3; ++i)
    all_ran += settle();
  CHECK(all_ran.find('l') != std::string::npos);
}

TEST_CASE("lookups get as much time as the entries beside them") {
  for (const interval batch : {5ms, 75ms, 600ms}) {
    CAPTURE(batch.count());
    fixture d;
    d.look_up_beside(2'500us, [&] { d.now += batch; });
    CHECK(d.refused == 0);
    CHECK(d.longest_line <= static_cast<std::size_t>(20 + 2 * batch / 1ms));
  }
}

TEST_CASE_FIXTURE(fixture, "neither an idle time nor a stall lets queries block the entries") {
  now += 1h;
  ask("l", 9'000);
  CHECK(settle().size() == 10);
  now += 1min;
  CHECK(settle().size() == 500);
  CHECK(settle().size() == 10);
}

TEST_CASE_FIXTURE(fixture, "a type saves no time while it is idle") {
  ask("S", 600);
  for (int i = 0; i < 100; ++i)
    static_cast<void>(settle());
  ask("l", 1'000);
  for (int i = 0; i < 5; ++i)
    all_ran += settle();
  CHECK(all_ran.find('S') != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "no query runs for a caller who has left, and the oldest is next") {
  const auto left_after = std::make_shared<std::atomic<interval>>();
  ask("S", 10, 1h, {1, left_after});
  ask("S", 10);
  *left_after = 2s;
  static_cast<void>(settle());
  CHECK(refused == 9);
  static_cast<void>(settle());
  CHECK(last == ticket{11});
}

TEST_CASE_FIXTURE(fixture, "a query that would wait longer than its limit is refused at once") {
  ask("S", 20);
  for (int i = 0; i < 5; ++i)
    static_cast<void>(settle());
  ask("S", 100, 1h, {.route = 1, .wait_max = 1s});
  static_cast<void>(settle());
  CHECK(refused == 65);
}

} // namespace query_line_test
