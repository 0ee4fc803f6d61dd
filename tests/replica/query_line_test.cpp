// SPDX-License-Identifier: BSL-1.0
#include <understudy/replica/query_line.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <memory>
#include <string>

namespace query_line_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// The body of a query is its type. A query `S` takes 20 ms, and any other a microsecond.
struct fixture {
  fixture() {
    line.use_clock([this] { return now; });
  }

  void run(const ask_replica& query) {
    now += query.body.text() == "S" ? 20'000us : 1us;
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

TEST_CASE_FIXTURE(fixture, "no query runs for a caller who has left, and the newest is next") {
  const auto has_left = std::make_shared<std::atomic<bool>>();
  ask("S", 10, 1h, {1, has_left});
  now += 2s;
  ask("S", 10);
  *has_left = true;
  static_cast<void>(settle());
  CHECK(refused == 9);
  static_cast<void>(settle());
  CHECK(last == ticket{20});
}

} // namespace query_line_test
