// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "drivers/sweeps/lock_rules.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lock_rules_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;
using kind = made_change::kind;

namespace {

/// Session 7 has taken a lock for 100 ms with request 0. Request 1 is open.
struct fixture {
  fixture() { add(kind::grant, 0, {7}); }

  void add(kind what, std::uint64_t result, session_id session = {}) {
    book.add({.index = ++last, .stamp = stamp, .session = session}, what, result);
  }

  std::string rule_broken(std::optional<std::int64_t> fastest_permille = 1'000) {
    try {
      lock_rules{requests, fastest_permille, counters}.check(book);
      return "none";
    } catch (const invariant_violated& broken) {
      return broken.id();
    }
  }

  std::vector<lock_request> requests{{.ttl = 100ms}, {}};
  instant now = {};
  log_time stamp = {};
  log_index last = {};
  change_book book{[this] { return now; }};
  lock_counters counters;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a lock may end at its deadline, or with its session") {
  now += 100ms;
  stamp = {100ms};
  add(kind::expiry, 0);
  add(kind::grant, 1, {7});
  add(kind::session_end, 7);
  CHECK(rule_broken() == "none");
  CHECK(counters.timed == 1);
  CHECK(counters.released == 1);
}

TEST_CASE_FIXTURE(fixture, "I17: a lock that ends before its deadline is found") {
  now += 100ms;
  stamp = {99ms};
  add(kind::expiry, 0);
  CHECK(rule_broken() == "I17");
}

TEST_CASE_FIXTURE(fixture, "I17: log time that runs faster than every clock is found") {
  now += 95ms;
  stamp = {100ms};
  add(kind::expiry, 0);
  CHECK(rule_broken() == "I17");
  CHECK(rule_broken(1'100) == "none");
  CHECK(rule_broken(std::nullopt) == "none");
}

TEST_CASE_FIXTURE(fixture, "I17: a session ends once, and has no commands afterwards") {
  add(kind::session_end, 7);
  SUBCASE("second end") {
    add(kind::session_end, 7);
  }
  SUBCASE("command") {
    add(kind::bump, 1, {7});
  }
  CHECK(rule_broken() == "I17");
}

TEST_CASE_FIXTURE(fixture, "I8: a command is applied once, and never if its caller was refused") {
  SUBCASE("again") {
    add(kind::grant, 0, {8});
  }
  SUBCASE("refused") {
    requests[0].is_refused = true;
  }
  CHECK(rule_broken() == "I8");
}

} // namespace lock_rules_test
