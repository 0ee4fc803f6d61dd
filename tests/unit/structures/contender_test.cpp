// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/contender.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <optional>

namespace contender_test {

using namespace understudy;
using namespace std::chrono_literals;
using structures::contender;
using structures::lease_reply;
using phase = contender::phase;
using kind = structures::lease_call::kind;

constexpr lease_reply holds{.token = {7}};
constexpr lease_reply waits{.waits = true};

/// A contender with a lease of 30 s, whose first call is open since the instant 0.
struct asking {
  explicit asking(interval wait = interval::max()) : one{{1}, {.lease = 30s, .wait = wait}, {}} {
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

  /// Wakes the contender whenever it asks for that before `end`.
  void run_until(interval end) {
    while (one.wake_time().value_or(instant::max()) < instant{end})
      call_at(one.wake_time()->time_since_epoch());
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

TEST_CASE_FIXTURE(asking, "a lease that may lapse continues only if the same cluster confirms it") {
  one = contender{{1}, {.lease = 30s, .lapse_limit = 20s}, {}};
  call_at(0s);
  result_at(0s, holds);
  run_until(40s);
  REQUIRE(call_at(40s) == std::nullopt);
  REQUIRE(result_at(40s, fail(errc::outcome_unknown)) == std::nullopt);
  REQUIRE(call_at(41s) == kind::renew);
  CHECK(one.held_until() == instant{27s});
  SUBCASE("in time") {
    run_until(46s);
    result_at(46s, holds);
    CHECK(one.held_until() == instant{68s});
    return;
  }
  SUBCASE("too late") {
    run_until(47s);
    CHECK(one.wake_time() == instant{47s});
    result_at(47s, holds);
  }
  SUBCASE("after its end") {
    result_at(41s, lease_reply{});
  }
  SUBCASE("after a restore") {
    result_at(41s, lease_reply{holds.token, false, {std::uint64_t{1} << 40}});
  }
  CHECK(one.state() == phase::lost);
}

TEST_CASE_FIXTURE(asking, "a pause of the process extends the time to confirm, but not the lease") {
  one = contender{{1}, {.lease = 30s, .lapse_limit = 20s}, {}};
  call_at(0s);
  result_at(0s, holds);
  SUBCASE("between two renewals") {
    run_until(5s);
    REQUIRE(call_at(1h) == kind::renew);
    CHECK(one.held_until() == instant{27s});
  }
  SUBCASE("before the reply to a renewal") {
    run_until(11s);
    REQUIRE(result_at(1h, holds) == kind::renew);
    CHECK(one.held_until() == instant{37s});
  }
  run_until(1h + 20s);
  CHECK(one.state() == phase::holding);
  run_until(1h + 47s);
  CHECK(one.state() == phase::lost);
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
  in.one.remind(instant{1s});
  CHECK(in.result_at(1s, waits) == kind::ask);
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

TEST_CASE("a short wait lasts until the first reply, and for at most a lease") {
  asking in{1us};
  CHECK(in.one.wake_time() == instant{30s});
  SUBCASE("the lease is free") {
    in.result_at(2s, holds);
    CHECK(in.one.state() == phase::holding);
  }
  SUBCASE("the lease is taken") {
    CHECK(in.result_at(2s, waits) == kind::release);
  }
  CHECK(contender{{1}, {30s, 1min, 2s}, {}}.wake_time(false) == instant{2s});
}

TEST_CASE_FIXTURE(asking, "a caller whose replies come too late gives way after one lease") {
  CHECK(result_at(15s, holds) == kind::ask);
  result_at(30s, fail(errc::outcome_unknown));
  CHECK(call_at(31s) == kind::release);
  result_at(32s, fail(errc::no_leader));
  CHECK(call_at(33s) == kind::release);
  CHECK(one.holder().value == 1);
  CHECK(result_at(48s, fail(errc::outcome_unknown)) == kind::ask);
  CHECK(one.holder().value != 1);
  result_at(49s, holds);
  CHECK(one.state() == phase::holding);
}

TEST_CASE_FIXTURE(asking, "a waiter keeps its place through a long election") {
  result_at(15s, fail(errc::outcome_unknown));
  for (auto now = 16s; now < 5min; now += 16s) {
    CHECK(call_at(now) == kind::ask);
    result_at(now + 15s, fail(errc::no_leader));
  }
  CHECK(one.holder().value == 1);
}

TEST_CASE("no renewal reaches beyond the limit of a grant") {
  contender one{{.holder = {1}, .token = holds.token, .lease = 30s, .limit = 45s}};
  CHECK(one.next_call(instant{10s}).value().lease == 30s);
  one.on_result(holds, instant{10s});
  CHECK(one.next_call(instant{20s}).value().lease == 25s);
  one.on_result(holds, instant{20s});
  CHECK(one.wake_time() == instant{42'500ms});
  CHECK_FALSE(one.next_call(instant{43s}));
  CHECK(one.why().detail == "the lease has reached its limit");
}

TEST_CASE_FIXTURE(asking, "the pauses between futile calls count towards giving way") {
  for (auto now = 0s; now <= 30s; now += 1s) {
    result_at(now + 1ms, fail(errc::reply_too_large));
    one.remind({});
    CHECK(call_at(now + 1s) == (now < 30s ? kind::ask : kind::release));
  }
}

} // namespace contender_test
