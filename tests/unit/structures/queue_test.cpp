// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace queue_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using jobs = queue<>;

static_assert(freezable<jobs> && has_deadlines<jobs> && !follows_sessions<jobs>);

constexpr holder_id ann{1};
constexpr holder_id bob{2};

struct office : structure_support::stepped<jobs> {
  pushed push(std::string payload, interval delay = {}, std::uint32_t attempts_max = 2) {
    return apply(jobs::push{"mail", std::move(payload), delay, attempts_max});
  }
  jobs::claim_reply ask(holder_id who, interval wait = {}) {
    return apply(jobs::claim{"mail", who, 10s, wait});
  }
  jobs::job claim(holder_id who) { return ask(who).claimed.value(); }
  bool acknowledge(fencing_token token) { return apply(jobs::acknowledge{"mail", token}).done; }
  [[nodiscard]] queue_counts counts() const { return machine.query(jobs::count{"mail"}); }
};

TEST_CASE_FIXTURE(office,
                  "workers get the jobs of their queue in order, and an idle queue vanishes") {
  const auto other = apply(jobs::push{"fax", "x"}).id;
  push("a");
  push("b");
  const auto first = claim(ann);
  const auto second = claim(bob);
  CHECK(first.payload + second.payload == "ab");
  CHECK_FALSE(ask({3}).claimed);
  CHECK(counts() == queue_counts{.claimed = 2});
  CHECK_FALSE(apply(jobs::acknowledge{"fax", first.token}).done);
  CHECK(acknowledge(first.token));
  CHECK_FALSE(acknowledge(first.token));
  CHECK(acknowledge(second.token));
  CHECK_FALSE(apply(jobs::erase{"mail", other}).done);
  CHECK(apply(jobs::erase{"fax", other}).done);
  CHECK(machine.query(jobs::get_usage{}) == queue_usage{});
  CHECK_FALSE(machine.due());
}

TEST_CASE_FIXTURE(office, "a repeated claim returns the same attempt, with a later deadline") {
  push("a");
  push("b");
  const auto first = claim(ann);
  pass(1s);
  CHECK(wire::encode(claim(ann)) == wire::encode(first));
  CHECK(machine.due() == log_time{11s});
  CHECK(apply(jobs::extend{"mail", first.token, 1min}).done);
  CHECK(machine.due() == log_time{61s});
}

TEST_CASE_FIXTURE(office,
                  "a job whose claims end fails after its last attempt, and can be revived") {
  const auto id = push("a").id;
  const auto first = claim(ann);
  pass(10s);
  CHECK_FALSE(machine.holds("mail", first.token, now.stamp));
  CHECK_FALSE(acknowledge(first.token));
  CHECK(tick().at(0).state == job_state::ready);
  const auto second = claim(bob);
  CHECK(second.attempts == 2);
  CHECK(second.token > first.token);
  CHECK_FALSE(apply(jobs::revive{"mail", id}).done);
  CHECK(apply(jobs::retry{"mail", second.token}).done);
  CHECK_FALSE(ask(ann).claimed);
  CHECK(machine.query(jobs::list{"mail"}).jobs.at(0).payload == "a");
  CHECK(apply(jobs::revive{"mail", id}).done);
  CHECK(claim(ann).attempts == 1);
}

TEST_CASE_FIXTURE(office, "a job is ready after the delay of its push or of a retry") {
  push("a", 5s);
  CHECK(ask(ann, 1h).waits);
  CHECK(machine.due() == log_time{5s});
  pass(5s);
  CHECK(tick().at(0).next == granted{{ann}});
  apply(jobs::retry{"mail", claim(ann).token, 2s});
  CHECK(counts() == queue_counts{.delayed = 1});
  CHECK(machine.due() == log_time{7s});
}

TEST_CASE_FIXTURE(office,
                  "a push reserves its job for the first waiter, which alone can claim it") {
  ask(bob, 1h);
  ask(ann, 1h);
  CHECK(push("a").next == granted{{bob}});
  CHECK(ask(ann, 1h).waits);
  CHECK(claim(bob).attempts == 1);
  CHECK(machine.due() == log_time{10s}); // the timeout replaces the lease of the wait
}

TEST_CASE_FIXTURE(office, "a waiter that dies or withdraws costs no attempt") {
  ask(bob, 1s);
  ask(ann, 1h);
  push("a", {}, 1);
  SUBCASE("it dies") {
    pass(1s);
    CHECK(tick().at(0).next == granted{{ann}});
  }
  SUBCASE("it withdraws after a claim whose reply was lost") {
    claim(bob);
    CHECK(apply(jobs::withdraw{"mail", bob}) == granted{{ann}});
  }
  CHECK(claim(ann).attempts == 1);
}

TEST_CASE_FIXTURE(office, "no job is reserved for a waiter whose lease has ended") {
  for (std::uint64_t i = 0; i < 2 * expiries_per_entry + 1; ++i)
    ask({100 + i}, 1s);
  pass(1s);
  tick();
  CHECK(push("a").next == granted{});
  CHECK(counts() == queue_counts{.ready = 1});
}

TEST_CASE_FIXTURE(office, "erasing a claimed job ends its claim") {
  const auto id = push("a").id;
  const auto token = claim(ann).token;
  CHECK(*machine.find("mail", id) == "a");
  CHECK(apply(jobs::erase{"mail", id}).done);
  CHECK_FALSE(machine.find("mail", id));
  CHECK_FALSE(acknowledge(token));
}

TEST_CASE_FIXTURE(office, "a list ends at its count or its size, and continues after an id") {
  for (int i = 0; i < 4; ++i)
    push(std::string(200 << 10, 'x'));
  CHECK(machine.query(jobs::list{"mail", job_state::ready, {}, 2}).jobs.size() == 2);
  const auto first = machine.query(jobs::list{"mail", job_state::ready});
  CHECK(first.jobs.size() == 3);
  CHECK(first.more);
  const auto rest = machine.query(jobs::list{"mail", job_state::ready, first.jobs.back().id});
  CHECK(rest.jobs.size() == 1);
  CHECK_FALSE(rest.more);
}

TEST_CASE_FIXTURE(office, "a frozen queue keeps its jobs, claims and delays") {
  push("a");
  push("b", 3s);
  const auto token = claim(ann).token;
  const auto totals = machine.query(jobs::get_usage{});
  const auto frozen = machine.freeze();
  apply(jobs::retry{"mail", token});
  machine = frozen;
  reload();
  CHECK(machine.query(jobs::get_usage{}) == totals);
  CHECK(counts() == queue_counts{.delayed = 1, .claimed = 1});
  CHECK(machine.due() == log_time{3s});
  CHECK(acknowledge(token));
}

TEST_CASE_FIXTURE(office, "a limit or an invalid field refuses a command with its name") {
  apply(jobs::set_limits{{2, 16, 8, 5, 1}});
  CHECK(is_refused_for("key_bytes_max is 5", jobs::push{"letters", "a"}));
  CHECK(is_refused_for("key_bytes_max is 5", jobs::claim{"letters", ann, 1s, 1s}));
  CHECK(is_refused_for("payload_bytes_max is 8", jobs::push{"mail", "12345678"}));
  push("a");
  CHECK(is_refused_for(" bytes_max is 16", jobs::push{"mail", "1234"}));
  push("b");
  CHECK(is_refused_for("jobs_max is 2", jobs::push{"mail", ""}));
  claim(ann);
  CHECK(is_refused_for("workers_max is 1", jobs::claim{"mail", bob, 1s}));
  CHECK(is_refused_for("attempts_max is 0", jobs::push{"mail", "", {}, 0}));
  CHECK(is_refused_for("delay is -1 ns", jobs::push{"mail", "", -1ns}));
  CHECK(is_refused_for("worker is 0", jobs::claim{"mail", {}, 1s}));
  CHECK(is_refused_for("timeout is 0 ns", jobs::claim{"mail", ann}));
  CHECK(is_refused_for("wait is", jobs::claim{"mail", ann, 1s, interval::max()}));
  CHECK(is_refused_for("timeout is", jobs::extend{"mail", {}, interval::max()}));
  CHECK(is_refused_for("delay is", jobs::retry{"mail", {}, interval::max()}));
}

} // namespace queue_test
