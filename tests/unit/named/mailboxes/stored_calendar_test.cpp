// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/guarded_office.hpp"

#include <chrono>
#include <string>

namespace stored_calendar_test {

using namespace structure_support;
using namespace std::chrono_literals;

struct dated_office : guarded_office {
  static constexpr interval offset = std::chrono::years{60};

  dated_office() {
    use_version(7);
    apply(mail::renew{{1}, 10'000h});
  }

  void report(interval least, interval most) {
    apply_and_reload(mail::set_calendar{true, offset + least, offset + most});
  }
  [[nodiscard]] interval today() const { return offset + now.stamp.since_founding; }
  [[nodiscard]] interval time_of(const std::string& name) const {
    for (const auto& one : taken().first)
      if (one.of.name == name)
        return one.time;
    return interval{-1};
  }
};

TEST_CASE_FIXTURE(dated_office, "a date waits for the calendar, and an outage makes it due") {
  apply_and_reload(mail::letter{.to = "a", .date = today() + 1h});
  wait(30min);
  CHECK(usage().delayed == 1);
  report(0s, 0s);
  CHECK(ask(mail::list_delayed{.name = "a"}).items.at(0).left == 30min);
  report(2h, 2h);
  wait(0s);
  CHECK(time_of("a") == today() + 2h);
}

TEST_CASE_FIXTURE(dated_office, "while the voters disagree, the offset stays within their bounds") {
  report(0s, 0s);
  report(-8'760h, 8'760h);
  apply(mail::letter{"a"});
  CHECK(time_of("a") == today());
  report(1h, 8'760h);
  apply(mail::letter{"b"});
  CHECK(time_of("b") == today() + 1h);
}

TEST_CASE_FIXTURE(dated_office,
                  "a message gets no time from before an outage, and keeps its time") {
  report(0s, 0s);
  SUBCASE("an election") {
    ++now.term.value;
  }
  SUBCASE("a restore") {
    machine.forget_lost_history(now);
  }
  SUBCASE("a jump of the leader's clock") {
    apply(mail::set_calendar{});
  }
  host = apply(mail::join{{1}, 10'000h});
  const auto id = apply(mail::letter{"a"});
  const auto accepted = today() + 1h;
  CHECK(time_of("a") == 0s);
  wait(1s);
  report(1h, 1h);
  end("a", {{.how = mail::ending::crashed}, {}, {.pause = 1s}});
  wait(1s);
  CHECK(time_of("a") == accepted);
  end("a", {{.how = mail::ending::too_large}});
  report(2h, 2h);
  REQUIRE(apply_and_reload(mail::revive{id}));
  CHECK(time_of("a") == accepted);
}

TEST_CASE_FIXTURE(dated_office, "an operator sets a dated message aside, revives and erases it") {
  report(0s, 0s);
  const auto date = today() + 1h;
  const auto id = apply(mail::letter{.to = "a", .date = date});
  CHECK(ask(mail::list_callers{{id}, "a"}).items.at(0).date_ms == date / 1ms);
  REQUIRE(apply_and_reload(mail::set_aside{id}));
  REQUIRE(apply_and_reload(mail::revive{id}));
  CHECK(usage().delayed == 1);
  CHECK(apply_and_reload(mail::erase_names{.name = "a"}).messages == 1);
  CHECK(usage().bytes == 0);
}

TEST_CASE_FIXTURE(guarded_office, "an earlier version refuses a date") {
  CHECK(is_refused_for("needs version 7", mail::letter{.to = "a", .date = 1h}));
}

} // namespace stored_calendar_test
