// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/retry_rule.hpp>

#include <doctest/doctest.h>

#include <vector>

namespace retry_rule_test {

using namespace understudy;
using detail::call_origin;

namespace {

std::vector<errc> all_codes() {
  std::vector<errc> codes;
  for (int i = 0; i < 256; ++i)
    if (to_string(static_cast<errc>(i)) != "unlisted")
      codes.push_back(static_cast<errc>(i));
  return codes;
}

} // namespace

TEST_CASE("a call is retried if another node can serve it or its outcome is unknown") {
  const call c{.from = call_origin::own(), .body = command{}};
  for (const auto code :
       {errc::not_leader, errc::no_leader, errc::stopped, errc::node_broken, errc::outcome_unknown})
    CHECK(step_after(c, code) == next_step::again);
}

TEST_CASE("a command ends when no machine can apply it; a query is tried where one still answers") {
  CHECK(step_after({.body = command{}}, errc::machine_stopped) == next_step::answer);
  CHECK(step_after({.body = command{}, .doubtful = true}, errc::machine_stopped)
        == next_step::give_up);
  CHECK(step_after({.body = query{}}, errc::machine_stopped) == next_step::again);
}

TEST_CASE("D5: a full disk fails a call immediately, unless the call may have been applied") {
  for (const auto code : {errc::overloaded, errc::storage_full}) {
    CHECK(step_after({.from = call_origin::own(), .body = command{}}, code) == next_step::answer);
    CHECK(step_after({.from = call_origin::own(), .body = command{}, .doubtful = true}, code)
          == next_step::later);
  }
}

TEST_CASE("an outcome from the log is final, even for a call in doubt") {
  for (const bool doubtful : {false, true}) {
    const call c{.from = call_origin::own(), .body = command{}, .doubtful = doubtful};
    for (const auto code : {errc::not_applied, errc::sequence_reused, errc::reply_too_large})
      CHECK(step_after(c, code) == next_step::answer);
  }
}

TEST_CASE("C4: a doubtful call is never answered with an error that says it was not applied") {
  for (const bool own : {false, true}) {
    const call c{
        .from = own ? call_origin::own() : call_origin{}, .body = command{}, .doubtful = true};
    for (const auto code : all_codes()) {
      CAPTURE(code);
      const auto meaning = meaning_of(code);
      if (meaning != attempt_meaning::final_word)
        CHECK(step_after(c, code) != next_step::answer);
    }
  }
}

TEST_CASE("C6: only a call that was certainly not applied is renewed") {
  for (const auto code : all_codes()) {
    CAPTURE(code);
    CHECK(step_after({.from = call_origin::own(), .body = command{}, .doubtful = true}, code)
          != next_step::renew);
    CHECK(step_after({.body = command{}}, code) != next_step::renew);
    if (step_after({.from = call_origin::own(), .body = command{}}, code) == next_step::renew)
      CHECK(code == errc::session_unknown);
    const call settling{
        .from = call_origin::own(), .body = command{}, .doubtful = true, .settling = true};
    CHECK((step_after(settling, code) == next_step::renew) == (code == errc::not_applied));
  }
}

TEST_CASE("a session that is gone is replaced by its owner, who settles what is in doubt first") {
  CHECK(step_after({.from = call_origin::own(), .body = command{}}, errc::session_unknown)
        == next_step::renew);
  CHECK(step_after({.from = call_origin::own(), .body = command{}, .doubtful = true},
                   errc::session_unknown)
        == next_step::settle);
  CHECK(step_after({.body = command{}}, errc::session_unknown) == next_step::answer);
  CHECK(step_after({.body = command{}, .doubtful = true}, errc::session_unknown)
        == next_step::give_up);
  CHECK(step_after({.body = close_session{}}, errc::session_unknown) == next_step::answer);
  CHECK(step_after(
            {.from = call_origin::own(), .body = command{}, .doubtful = true, .settling = true},
            errc::session_unknown)
        == next_step::give_up);
}

TEST_CASE("a lack of space is reported to the caller, unless the call is in doubt") {
  CHECK(step_after({.body = command{}}, errc::overloaded) == next_step::answer);
  CHECK(step_after({.body = command{}, .doubtful = true}, errc::overloaded) == next_step::later);
  CHECK(step_after({.from = call_origin::internal(), .body = open_session{}}, errc::overloaded)
        == next_step::later);
}

TEST_CASE("a command refused after a doubtful attempt is settled: the first may have passed") {
  CHECK(step_after({.from = call_origin::own(), .body = command{}}, errc::rejected)
        == next_step::answer);
  CHECK(
      step_after({.from = call_origin::own(), .body = command{}, .doubtful = true}, errc::rejected)
      == next_step::settle);
  CHECK(step_after({.body = command{}, .doubtful = true}, errc::rejected) == next_step::give_up);
}

} // namespace retry_rule_test
