// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/page.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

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

TEST_CASE("value() of a failure throws an exception that has the reason") {
  const expected<int> refused = fail(errc::rejected, "the shelf is empty");
  CHECK_THROWS_WITH_AS(static_cast<void>(refused.value()), "rejected: the shelf is empty",
                       std::bad_expected_access<failure>);
}

} // namespace printing_test
