// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/contender.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <optional>

namespace contender_test {

using namespace understudy;
using namespace std::chrono_literals;
using structures::detail::contender;
using structures::detail::lease_reply;
using phase = contender::phase;
using kind = structures::detail::lease_call::kind;

constexpr lease_reply holds{.token = {7}};
constexpr lease_reply waits{.waits = true};

/// A contender with a lease of 30 s, whose first call is open since the instant 0.
struct asking {
  explicit asking(interval wait = interval::max()) : one{{.lease = 30s, .wait = wait}, {}} {
    REQUIRE(call_at(0s) == kind::ask);
  }

  std::optional<kind> call_at(interval now) {
    const auto call = one.next_call(instant{now});
    return call ? std::optional{call->what} : std::nullopt;
  }

  /// Returns the call that follows the result at once.
  std::optional<kind> result_at(interval now, const expected<lease_reply>& result) {
    one.on_result(result, instant{now});
    return call_at(now);
  }

  contender one;
};

TEST_CASE_FIXTURE(asking, "a holder counts from the sending of its command, less a tenth") {
  CHECK_FALSE(result_at(2s, holds));
  CHECK(one.token() == holds.token);
  CHECK(one.held_until() == instant{27s});
  CHECK(one.wake_time() == instant{10s});
  CHECK(call_at(11s) == kind::renew);
  result_at(15s, holds);
  CHECK(one.held_until() == instant{38s});
}

TEST_CASE_FIXTURE(asking, "a holder without a renewal has lost for good, and releases on request") {
  result_at(0s, holds);
  call_at(10s);
  CHECK(one.wake_time() == instant{27s});
  CHECK_FALSE(result_at(27s, holds));
  CHECK(one.state() == phase::lost);
  CHECK(one.why().code == errc::timed_out);
  CHECK(one.held_until() < instant{});
  CHECK_FALSE(one.wake_time());
  one.release(instant{28s});
  CHECK(call_at(28s) == kind::release);
  result_at(29s, {});
  CHECK(one.state() == phase::ended);
}

TEST_CASE_FIXTURE(asking, "a renewal that finds another token or none ends the lease at once") {
  result_at(0s, holds);
  call_at(10s);
  SUBCASE("none") {
    result_at(10s, {});
  }
  SUBCASE("another") {
    result_at(10s, lease_reply{.token = {8}});
  }
  CHECK(one.state() == phase::lost);
  CHECK(one.why().code == errc::rejected);
}

TEST_CASE_FIXTURE(asking, "a grant that arrives late counts only after a new command") {
  CHECK(result_at(14s, holds) == kind::ask);
  CHECK(one.state() == phase::waiting);
  result_at(15s, holds);
  CHECK(one.held_until() == instant{41s});
}

TEST_CASE_FIXTURE(asking, "a waiter renews its place, and asks at once when it is reminded") {
  CHECK_FALSE(result_at(1s, waits));
  CHECK(one.wake_time() == instant{10s});
  one.remind(instant{2s});
  CHECK(call_at(2s) == kind::ask);
  one.remind(instant{3s}); // overtakes the reply
  CHECK_FALSE(call_at(3s));
  CHECK(result_at(4s, waits) == kind::ask);
}

TEST_CASE_FIXTURE(asking, "a failed command is repeated after a growing pause") {
  CHECK_FALSE(result_at(1s, fail(errc::outcome_unknown)));
  CHECK(call_at(1020ms) == kind::ask);
  result_at(2s, fail(errc::no_leader));
  CHECK(one.wake_time() == instant{2040ms});
}

TEST_CASE_FIXTURE(asking, "a refusal ends the wait with its reason") {
  CHECK_FALSE(result_at(1s, fail(errc::rejected, "full")));
  CHECK(one.state() == phase::ended);
  CHECK(one.why() == failure{errc::rejected, "full"});
}

TEST_CASE_FIXTURE(asking, "a wait ends once its node has been out of the cluster for a lease") {
  result_at(1s, fail(errc::removed));
  call_at(30s);
  result_at(30s, fail(errc::removed));
  CHECK(one.state() == phase::waiting);
  call_at(31s);
  result_at(31s, fail(errc::removed));
  CHECK(one.why().code == errc::removed);
}

TEST_CASE("a wait ends on time, and then releases what its open command may get") {
  asking in{5s};
  CHECK(in.one.wake_time() == instant{5s});
  CHECK_FALSE(in.call_at(5s));
  CHECK(in.one.why().code == errc::timed_out);
  SUBCASE("a grant") {
    CHECK(in.result_at(6s, holds) == kind::release);
  }
  SUBCASE("an unknown outcome") {
    CHECK(in.result_at(6s, fail(errc::outcome_unknown)) == kind::release);
  }
  CHECK(in.one.token().value == 0);
}

TEST_CASE("a contender that does not wait ends with the first reply") {
  asking in{0s};
  CHECK_FALSE(in.result_at(1s, {}));
  CHECK(in.one.state() == phase::ended);
  CHECK(in.one.why().code == errc::timed_out);
}

TEST_CASE_FIXTURE(asking, "a release is repeated until the lease has ended anyway") {
  result_at(0s, holds);
  one.release(instant{1s});
  CHECK(one.held_until() < instant{});
  call_at(1s);
  result_at(2s, fail(errc::no_leader));
  CHECK(call_at(3s) == kind::release);
  CHECK_FALSE(result_at(31s, fail(errc::no_leader)));
  CHECK(one.state() == phase::ended);
}

} // namespace contender_test
