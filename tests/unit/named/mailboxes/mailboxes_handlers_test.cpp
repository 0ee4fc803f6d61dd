// SPDX-License-Identifier: BSL-1.0
//
// Tests what `mailboxes` stores for handlers: periodic timers, and the keys of their requests.

#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/guarded_office.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace mailboxes_handlers_test {

using namespace structure_support;
using namespace std::chrono_literals;

// -- periodic timers ------------------------------------------------------------------------------

/// The name "a" has a timer that fires after 3 s, and then every 10 s.
struct ticking : guarded_office {
  ticking() {
    apply(mail::renew{{1}, 1h});
    apply(mail::letter{"a"});
    end("a", {{}, {{"t", text("tick"), 3s, 10s}}});
  }

  [[nodiscard]] interval left() const {
    return ask(mail::describe_name{"", "a"}).timers.at(0).left;
  }
  mail::verdict fail_tick() { return end("a", {{.how = mail::ending::too_large}}); }
};

TEST_CASE_FIXTURE(ticking,
                  "a periodic timer keeps its rhythm, and skips the ticks that it misses") {
  CHECK(left() == 3s);
  wait(4s);
  const auto first = taken().first.at(0).id;
  end("a");
  CHECK(left() == 9s);
  wait(44s);
  CHECK(usage().waiting == 1);
  CHECK(usage().delayed == 0);
  CHECK(taken().first.at(0).id != first);
  end("a", {{.how = mail::ending::refused}});
  CHECK(left() == 5s);
  CHECK(ask(mail::inspect_name{"", "a"}).timer_details.at(0).period == 10s);
}

TEST_CASE_FIXTURE(ticking, "a periodic timer continues, and keeps only its newest failed tick") {
  mail::message_number newest;
  for (int i = 0; i < 3; ++i) {
    wait(10s);
    newest = taken().first.at(0).id;
    CHECK(fail_tick() == mail::verdict::set_aside);
  }
  CHECK(left() == 3s);
  CHECK(usage().set_aside == 1);
  REQUIRE(apply_and_reload(mail::revive{newest}));
  end("a");
  CHECK(usage().delayed == 1);
  CHECK(left() == 3s);
}

TEST_CASE_FIXTURE(ticking, "a periodic timer ends like any other, with its failed tick") {
  wait(3s);
  fail_tick();
  wait(10s);
  SUBCASE("a tick cancels it") {
    end("a", {{}, {{"t"}}});
  }
  SUBCASE("a tick erases the state") {
    end("a", {{.erases = true}});
  }
  SUBCASE("a timer that fires once replaces it") {
    end("a", {{}, {{"t", text("once")}}});
    end("a");
  }
  SUBCASE("an operator erases the name") {
    apply(mail::erase_names{"", "a"});
  }
  CHECK(usage().bytes == 0);
}

TEST_CASE_FIXTURE(ticking, "a period counts as no further message of its handler") {
  apply(mail::set_limits{{.letters_max = 1}});
  apply(mail::letter{"b"});
  CHECK(end("b", {{}, {{"t", text("tick"), 1s, 1s}}}) == mail::verdict::done);
}

TEST_CASE_FIXTURE(updated_office,
                  "before version 5, a delay without a body still cancels a timer") {
  use_version(4);
  apply(mail::renew{{1}, lease}); // draws the salt
  apply(mail::letter{"a"});
  finish_first({{}, {{"t", text("tick"), 3s, 10s}}});
  CHECK(usage().delayed == 0);
}

TEST_CASE_FIXTURE(guarded_office, "a timer that fires once shows that it is set aside") {
  apply(mail::letter{"a"});
  end("a", {{}, {{"t", text("once")}}});
  end("a", {{.how = mail::ending::too_large}});
  CHECK(ask(mail::inspect_name{"", "a"}).timer_details.at(0).is_set_aside);
}

// -- requests of handlers -------------------------------------------------------------------------

/// A handler of "outer" asks "inner".
struct asking : guarded_office {
  /// Returns the refusal, if there is one.
  errc request(const mail::attempt& by, const std::string& content = "pay",
               std::uint32_t count = 0) {
    const mail::send batch{{7}, seen, 1h, {{{"inner", text(content)}, {++tickets}, true}}};
    const auto got = apply_and_reload(mail::send_inner{{batch}, {{by, count}}});
    return got.refused.empty() ? errc::none : got.refused[0].error;
  }

  [[nodiscard]] mail::answer last_answer() {
    const auto got = ask(mail::read_answers{{7}, seen});
    seen = got.seen;
    REQUIRE(got.answers.back().request.value == tickets);
    return got.answers.back();
  }

  mail::attempt next_attempt() {
    end("outer", {{.how = mail::ending::crashed}});
    return attempt_of("outer");
  }

  mail::message_number outer = apply(mail::letter{"outer"});
  mail::attempt first = attempt_of("outer");
  std::uint64_t tickets = 0;
  std::uint64_t seen = 0;
};

TEST_CASE_FIXTURE(asking, "a later attempt gets the reply to the request of an earlier attempt") {
  request(first);
  SUBCASE("which still waits") {
    request(next_attempt());
    end("inner", {{.reply = bytes{"paid"}}});
  }
  SUBCASE("after a revival, long after the keys of callers have expired") {
    end("inner", {{.reply = bytes{"paid"}}});
    apply(mail::set_aside{outer});
    apply(mail::renew{{1}, 1'000h});
    wait(100h);
    apply(mail::revive{outer});
    request(attempt_of("outer"));
  }
  CHECK(last_answer().body.text() == "paid");
  CHECK(usage().waiting == 1);
  CHECK(ask(mail::get_key_usage{}).keys == 0);
}

TEST_CASE_FIXTURE(asking, "a later attempt repeats a refused request, but no other content") {
  request(first);
  CHECK(request(next_attempt(), "other") == errc::sequence_reused);
  end("inner", {{.how = mail::ending::refused}});
  CHECK(request(attempt_of("outer")) == errc::none);
  CHECK(request(attempt_of("outer"), "pay", 1) == errc::none);
  CHECK(usage().waiting == 3);
}

TEST_CASE_FIXTURE(asking, "an attempt that has ended can send no request") {
  next_attempt();
  CHECK(request(first) == errc::outcome_unknown);
  CHECK(usage().waiting == 1);
}

TEST_CASE_FIXTURE(asking, "an attempt that has begun before a restore commits nothing") {
  SUBCASE("that skips many indexes") {
    now.index.value += 2 * mail::restore_gap; // its request and the reply are lost
  }
  SUBCASE("that soon follows another restore") {
    machine.forget_lost_history(now);
    add_host({{2}, 2, "second"}); // the first host ran on a node of the lost cluster
  }
  CHECK(apply(mail::finish_timed{{{{first}}}}).verdicts.at(0) == mail::verdict::outdated);
  CHECK(request(attempt_of("outer")) == errc::none);
  CHECK(end("outer") == mail::verdict::done);
}

TEST_CASE_FIXTURE(asking, "a pause refuses only the request that no attempt has sent yet") {
  request(first);
  apply(mail::pause_names{"", "inner"});
  CHECK(request(next_attempt()) == errc::none);
  CHECK(request(attempt_of("outer"), "pay", 1) == errc::overloaded);
}

TEST_CASE_FIXTURE(asking, "a handler can ask while the mailboxes refuse callers") {
  apply(mail::letter{"inner", text(std::string(1'000, 'x'))});
  apply(mail::set_limits{{.mailbox_max = 1, .bytes_max = 1'000}});
  CHECK(request(first) == errc::none);
  CHECK(request(first, std::string(1'000, 'x'), 1) == errc::overloaded);
}

TEST_CASE_FIXTURE(asking, "the keys of a handler's requests end with its message") {
  request(first);
  end("inner");
  SUBCASE("it is handled") {
    end("outer");
  }
  SUBCASE("it is set aside and erased") {
    apply(mail::set_aside{outer});
    apply(mail::erase{outer});
  }
  SUBCASE("its name is erased") {
    apply(mail::erase_names{"", "outer"});
  }
  wait(1h);
  CHECK(usage().bytes == 0);
}

} // namespace mailboxes_handlers_test
