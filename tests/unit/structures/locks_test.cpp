// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/structures/locks.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace locks_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using doors = locks<>;

static_assert(freezable<doors> && has_deadlines<doors>);
static_assert(!follows_sessions<doors>, "an evicted holder may still run");

constexpr holder_id ann{1};
constexpr holder_id bob{2};
constexpr holder_id cat{3};

struct hall : structure_support::stepped<doors> {
  lock_reply take(holder_id who, interval lease = 10s, std::uint32_t permits = 1) {
    return apply(doors::acquire{"door", who, lease, true, permits});
  }
  granted release(holder_id who) { return apply(doors::release{"door", who}); }
  lock_reply renew(holder_id who, interval lease = 10s) {
    return apply(doors::renew{"door", who, lease});
  }
  [[nodiscard]] bool holds(fencing_token token) const {
    return machine.holds("door", token, now.stamp);
  }
};

TEST_CASE_FIXTURE(hall, "the entry that releases a lock grants it to the first waiter") {
  const auto first = take(ann).token;
  CHECK(take(cat).waits);
  CHECK(take(bob).waits);
  CHECK(take(cat).waits); // keeps its place
  CHECK(release(ann) == granted{{cat}});
  const auto second = renew(cat).token;
  CHECK(second > first);
  CHECK(holds(second));
  CHECK_FALSE(holds(first));
  CHECK(release(ann) == granted{});
  CHECK(release(cat) == granted{{bob}});
}

TEST_CASE_FIXTURE(hall, "a caller that does not wait leaves no trace, and a waiter can leave") {
  take(ann);
  CHECK(apply(doors::acquire{"door", bob, 10s}) == lock_reply{});
  take(cat);
  CHECK(release(cat) == granted{});
  CHECK(release(ann) == granted{});
  CHECK(machine.query(doors::get_usage{}) == lock_usage{});
}

TEST_CASE_FIXTURE(hall, "a lock has as many holders as permits, and callers must agree on them") {
  const auto first = apply(doors::acquire{"door", bob, 1s, false, 2, "at home"}).token;
  const auto second = take(ann, 2s, 2).token;
  CHECK(take(cat, 2s, 2).waits);
  CHECK(machine.query(doors::describe{"door"})
        == lock_state{2, {{bob, first, {1s}, "at home"}, {ann, second, {2s}}}, 1});
  CHECK(refusal_of(doors::acquire{"door", {4}, 1s}) == "permits is 1, but the lock is held with 2");
}

TEST_CASE_FIXTURE(hall, "a lease ends at its deadline, also before its tick") {
  const auto token = take(ann, 1s).token;
  take(bob);
  pass(1s - 1ns);
  CHECK(holds(token));
  pass(1ns);
  CHECK_FALSE(holds(token));
  CHECK(renew(ann) == lock_reply{});

  SUBCASE("the tick grants the lock") {
    const auto ended = tick();
    REQUIRE(ended.size() == 1);
    CHECK(ended[0].token == token);
    CHECK(ended[0].next == granted{{bob}});
  }
  SUBCASE("the previous holder goes to the end of the line") {
    CHECK(take(ann) == lock_reply{.waits = true, .next = {{bob}}});
  }
}

TEST_CASE_FIXTURE(hall, "a renewal keeps the token, and never shortens the lease") {
  const auto token = take(ann, 1s).token;
  CHECK(renew(ann, 5s).token == token);
  CHECK(take(ann, 1s).token == token);
  CHECK(machine.due() == log_time{5s});
}

TEST_CASE_FIXTURE(hall, "a waiter whose lease has ended is never granted, however late its tick") {
  take(ann, 1s);
  for (std::uint64_t i = 0; i < 3 * expiries_per_entry; ++i)
    take({100 + i}, 2s);
  take(bob, 1h);
  pass(2s);
  SUBCASE("at a release") {
    CHECK(release(ann) == granted{{bob}});
  }
  SUBCASE("at the holder's deadline") {
    CHECK(tick().front().next == granted{{bob}});
  }
  CHECK(machine.query(doors::get_usage{}).leases == 1);
}

TEST_CASE_FIXTURE(hall, "a waiter that has died blocks the lock only until its own deadline") {
  take(ann);
  take(bob, 3s);
  pass(2s);
  release(ann);
  CHECK(machine.due() == log_time{3s});
}

TEST_CASE_FIXTURE(hall,
                  "tokens rise within an entry, after a lock has vanished, and after a restore") {
  const auto backup = machine;
  const auto first = take(ann).token;
  machine.apply(doors::release{"door", ann}, now);
  const auto second = machine.apply(doors::acquire{"door", bob, 1s}, now).token;
  CHECK(second > first);
  pass(1s);
  tick();
  CHECK(machine.query(doors::get_usage{}).locks == 0);
  reload();
  const auto third = take(cat).token;
  CHECK(third > second);
  machine = backup;
  now.index = now.index + 1'000;
  CHECK(take(ann).token > third);
}

TEST_CASE_FIXTURE(hall, "a snapshot keeps holders, the line and deadlines") {
  const auto token = take(ann, 3s).token;
  take(cat);
  take(bob);
  const auto frozen = machine.freeze();
  release(ann);
  machine = frozen;
  reload();
  CHECK(holds(token));
  CHECK(machine.due() == log_time{3s});
  CHECK(release(ann) == granted{{cat}});
}

TEST_CASE_FIXTURE(hall, "a limit refuses new leases with its name, and keeps the old ones") {
  apply(doors::set_limits{{.leases_max = 3, .waiters_max = 1, .key_bytes_max = 5}});
  take(ann);
  take(bob);
  CHECK(is_refused_for("waiters_max is 1", doors::acquire{"door", cat, 1s, true}));
  CHECK(is_refused_for("key_bytes_max is 5", doors::acquire{"window", cat, 1s}));
  apply(doors::acquire{"gate", cat, 1s});
  CHECK(is_refused_for("leases_max is 3", doors::acquire{"lid", cat, 1s}));
  apply(doors::set_limits{{0, 0, 0}});
  CHECK(take(ann).holds());
  CHECK(release(ann) == granted{{bob}});
}

TEST_CASE_FIXTURE(hall, "an invalid command is refused, also as part of another command") {
  CHECK(is_refused_for("holder is 0", doors::acquire{"door", {}, 1s}));
  CHECK(is_refused_for("lease is 0 ns", doors::acquire{"door", ann}));
  CHECK(is_refused_for("lease is", doors::renew{"door", ann, interval::max()}));
  CHECK(is_refused_for("permits is 0", doors::acquire{"door", ann, 1s, false, 0}));
  CHECK(is_refused_for("permits is 10001", doors::acquire{"door", ann, 1s, false, 10'001}));
  CHECK(is_refused_for("label has 257 bytes",
                       doors::acquire{"door", ann, 1s, false, 1, std::string(257, 'x')}));
}

TEST_CASE("locks with typed keys are independent of each other") {
  using rows = locks<std::pair<int, int>>;
  structure_support::stepped<rows> table;
  const auto token = table.apply(rows::acquire{{1, 2}, ann, 1s}).token;
  CHECK(table.apply(rows::acquire{{1, 1}, bob, 1s, false, 2}).holds());
  CHECK(table.apply(rows::acquire{{1, 3}, ann, 1s}).holds());
  CHECK(table.machine.holds({1, 2}, token, {}));
  CHECK_FALSE(table.machine.holds({1, 3}, token, {}));
  CHECK(table.machine.query(rows::describe{{1, 1}}).holders.size() == 1);
}

} // namespace locks_test
