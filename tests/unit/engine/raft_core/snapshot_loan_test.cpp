// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/snapshot_loan.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/group.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace snapshot_loan_test {

using namespace support;

namespace {

constexpr std::size_t log_limit = 30'000;

/// Three voters with small limits. Node 1 leads.
struct cluster : group {
  explicit cluster(bool is_volatile = true)
      : group{made_of({1, 2, 3}, {1, 2, 3}), with_writer({.snapshot_after_bytes = 1'000,
                                                          .snapshot_chunk_bytes = 16,
                                                          .retain_entries = 0,
                                                          .retain_bytes_max = 0,
                                                          .log_bytes_max = log_limit},
                                                         is_volatile)} {
    elect(1);
    hold([](const mail& m) { return m.as<pull_reply>() != nullptr; });
  }

  /// Lets time pass, and acts as the pullers do.
  void run(interval length) {
    for (const auto end = now + length; now < end;) {
      pass_time(10ms);
      for (const auto& m : std::exchange(held, {}))
        if (const auto* reply = m.as<pull_reply>(); reply->chunk)
          tell(m.to.value, pulled_chunk{*reply->chunk, reply->term});
    }
  }

  /// Proposes ten commands a second, and returns the first refusal.
  failure write(int commands) {
    for (int i = 0; i < commands; ++i) {
      forget_told();
      propose(1, "x");
      if (const auto why = told<proposed>(1).back().why; why.code != errc::none)
        return why;
      run(100ms);
    }
    return {};
  }

  void fail_all_snapshots() {
    for (const auto id : {1u, 2u, 3u})
      fail_snapshots(id);
  }
};

} // namespace

TEST_CASE("a node that cannot write snapshots bounds its log with those of the other voters") {
  for (const bool is_volatile : {true, false})
    for (const auto failing : {1u, 2u}) {
      INFO("volatile: ", is_volatile, ", failing node: ", failing);
      cluster g{is_volatile};
      g.fail_snapshots(failing);
      CHECK(g.write(600).detail == "");
      const auto& core = g[failing];
      CHECK(core.log().appended_bytes() > log_limit);
      CHECK(core.log().held_bytes() < log_limit / 2);
      CHECK(core.state().counts.snapshot_failures > 0);
      CHECK(core.state().counts.installs == 0);
      CHECK(g.applied(failing) == std::string(600, 'x'));
    }
}

TEST_CASE("if no voter can write a snapshot, the log stops growing until an attempt succeeds") {
  cluster g;
  g.fail_all_snapshots();
  const auto why = g.write(1'000);
  CHECK(why.code == errc::storage_full);
  CHECK(why.detail
        == "the log has reached core.log_bytes_max, because the state machine cannot write a "
           "snapshot: no ink");
  CHECK(g[1].log().held_bytes() >= log_limit);
  CHECK(g[1].log().held_bytes() < log_limit + 1'000);

  const auto last = g[1].log().last();
  g.tell(1, applied_through{last.index, log_time{}}); // the state machine asks for a tick
  g.tell(1, read_request{{1}});
  g.run(1s);
  CHECK(g[1].log().last() == last);
  CHECK(g.told<read_ready>(1).back().code == errc::none);
  CHECK(g.told<core_view>(1).back().incoming.obstacle.detail == why.detail);

  g.fail_snapshots(1, false);
  g.run(9s);
  CHECK(g[1].state().counts.snapshot_failures == 0);
  CHECK(g.write(1).detail == "");
}

TEST_CASE("a failed snapshot has one warning, and is repeated although the log has not grown") {
  cluster g;
  g.fail_snapshots(1);
  g.forget_told();
  g.tell(1, order_snapshot{{7}});
  const auto refused = g.told<order_done>(1).at(0).result.error();
  CHECK(refused.code == errc::rejected);
  CHECK(refused.detail == "the state machine cannot write a snapshot: no ink");
  g.run(3'500ms);
  CHECK(g[1].state().counts.snapshot_failures == 3);
  CHECK(std::ranges::count(g.told<node_event>(1), node_event::kind::snapshot_warning,
                           &node_event::what)
        == 1);
}

TEST_CASE("a leader that cannot write a snapshot refuses a new version of the state machine") {
  auto first = made_of({1}, {1});
  first.members[0].machine_version = 2;
  group g{first};
  g.pass_time(1s);
  g.fail_snapshots(1);
  g.tell(1, order_snapshot{});
  g.tell(1, change_roster{use_machine_version{2}});
  CHECK(g.told<change_taken>(1).back().index.error().code == errc::rejected);
  g.fail_snapshots(1, false);
  g.tell(1, order_snapshot{});
  g.tell(1, change_roster{use_machine_version{2}});
  CHECK(g.told<change_taken>(1).back().index);
}

TEST_CASE("a node asks for a snapshot only once it has a configuration") {
  core_state state{{1}, {}, 1};
  const pull_intake intake{state.options};
  understudy::detail::snapshot_loan loan;
  outbox out;
  loan.retry(state, intake, out);
  CHECK(out.letters.empty());
  state.append(entry_of(1, 1, made_of({1, 2}, {1, 2})));
  loan.retry(state, intake, out);
  REQUIRE(out.letters.size() == 1);
  CHECK(out.letters[0].to == member_id{2});
}

} // namespace snapshot_loan_test
