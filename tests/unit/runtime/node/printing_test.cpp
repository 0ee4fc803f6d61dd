// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/page.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/structures/job_table.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <format>
#include <sstream>
#include <string>

namespace printing_test {

using namespace understudy;

template <class... Values> std::string printed(Values... values) {
  std::ostringstream text;
  ((text << values << ';'), ...);
  return text.str();
}

TEST_CASE("every public enum prints its names") {
  CHECK(printed(errc::stale, role::leader, node_event::kind::left, leave_step::drain,
                metric_kind::histogram)
        == "stale;leader;left;drain;histogram;");
  CHECK(printed(readiness::catching_up, placement::event_loop, rejoin_rule::always, fate::leaves,
                admission_verdict::refuse, part_place::forwarder)
        == "catching_up;event_loop;always;leaves;refuse;forwarder;");
  CHECK(printed(consistency::session, change_cause::session_end, standing::evicted,
                leave_outcome::kept_seat, if_exists::replace, remains_version::second,
                page::access::admin)
        == "session;session_end;evicted;kept_seat;replace;second;admin;");
  CHECK(printed(decision{}) == std::string{to_string(decision{})} + ';');
}

TEST_CASE(
    "std::format prints errors, ids and enums, and accepts the options of texts and numbers") {
  CHECK(std::format("{}", failure{errc::rejected, "no {seats}", {}, "sold_out"})
        == "rejected (sold_out): no {seats}");
  CHECK(std::format("{:>8}|{:.4}", errc::stale, failure{errc::overloaded}) == "   stale|over");
  CHECK(std::format("{} {:x} {:03}", log_index{7}, member_id{255}, term_number{4}) == "7 ff 004");
  CHECK(std::format("{} {} {}", role::leader, node_event::kind::left, consistency::session)
        == "leader left session");
  CHECK(std::format("{} {}", structures::job_state::claimed, structures::unique_until::failed)
        == "claimed failed");
  CHECK(std::format("{}", refusal_status::gone) == "410");
}

enum class color : std::uint8_t { red };

TEST_CASE("the library leaves the formatter of an application's enum to the application") {
  CHECK_FALSE(std::formattable<color, char>);
}

TEST_CASE("value() of an expected<void> returns, or throws the reason") {
  CHECK_NOTHROW(expected<void>{}.value());
  const expected<void> refused = fail(errc::busy, "wait");
  CHECK_THROWS_WITH_AS(refused.value(), "busy: wait", std::bad_expected_access<void>);
}

TEST_CASE("value() of a failure throws an exception that has the reason") {
  const expected<int> refused = fail(errc::rejected, "the shelf is empty");
  CHECK_THROWS_WITH_AS(static_cast<void>(refused.value()), "rejected: the shelf is empty",
                       std::bad_expected_access<failure>);
}

} // namespace printing_test
