// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include "drivers/sweeps/random_burst.hpp"
#include "drivers/sweeps/random_storm.hpp"
#include "drivers/sweeps/random_upset.hpp"

namespace burst_scenarios_test {

using namespace understudy;
using namespace std::chrono_literals;
using testing::tally;
using testing::detail::burst_plan;
using testing::detail::burst_run;
using testing::detail::upset_plan;
using testing::detail::upset_run;

TEST_CASE("F1 to F6: a burst gets the capacity at each entrance, whatever the bottleneck is") {
  for (std::uint64_t seed = 0; seed < 15; ++seed) {
    CAPTURE(seed);
    burst_plan plan{.seed = seed,
                    .bottleneck = static_cast<burst_plan::limit>(seed % 3),
                    .at = static_cast<burst_plan::entrance>(seed / 3),
                    .capacity = 200};
    if (plan.bottleneck == burst_plan::limit::machine) {
      plan.value_bytes = 10;
      plan.capacity = plan.at == burst_plan::entrance::clients ? 600 : 200;
    }
    CHECK_NOTHROW(burst_run{plan}.execute());
  }
}

TEST_CASE(
    "F1 to F6: sessions, readers and callers who hang up overload the leader or the followers") {
  using enum burst_plan::crowd;
  for (const auto callers : {sessions, readers, patient})
    for (const auto at : {burst_plan::entrance::leader, burst_plan::entrance::followers}) {
      CAPTURE(callers);
      CAPTURE(at);
      const burst_plan plan{.at = at,
                            .callers = callers,
                            .caller_count = 600,
                            .capacity = callers == readers ? 50U : 200U,
                            .patience = callers == patient ? 1s : 0s};
      CHECK_NOTHROW(burst_run{plan}.execute());
    }
}

TEST_CASE("F6: most calls reach callers who wait for 2 s, even if the line is hardly longer") {
  using enum burst_plan::crowd;
  for (const auto callers : {patient, readers})
    for (const std::size_t count : {220U, 600U}) {
      CAPTURE(callers);
      CAPTURE(count);
      const burst_plan plan{.at = burst_plan::entrance::leader,
                            .callers = callers,
                            .caller_count = count,
                            .value_bytes = 5'000,
                            .deadline = 20s,
                            .patience = 2s};
      CHECK_NOTHROW(burst_run{plan}.execute());
    }
}

TEST_CASE("F7: workers with a timeout of 3 s recover from each disturbance") {
  using enum upset_plan::upset;
  for (const auto callers : {burst_plan::crowd::patient, burst_plan::crowd::readers})
    for (const auto what : {stall, burst, election, hang_ups}) {
      CAPTURE(callers);
      CAPTURE(what);
      const burst_plan load{.at = burst_plan::entrance::leader,
                            .callers = callers,
                            .caller_count = 160,
                            .value_bytes = 5'000,
                            .deadline = 10s,
                            .patience = 3s};
      CHECK_NOTHROW(upset_run{{load, what}}.execute());
    }
}

TEST_CASE("F2: uneven syncs leave about the rate that the cluster has without windows") {
  const burst_plan plan{.bottleneck = burst_plan::limit::syncs,
                        .at = burst_plan::entrance::all_nodes,
                        .callers = burst_plan::crowd::patient,
                        .caller_count = 210,
                        .value_bytes = 1};
  CHECK_NOTHROW(burst_run{plan}.execute());
}

TEST_CASE("F3: the first uneven syncs do not close the leader's window on its senders") {
  CHECK_NOTHROW(burst_run{testing::detail::draw_burst(7'680)}.execute());
}

TEST_CASE("faults in a burst leave each result true, and each sender's commands in their order") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(testing::detail::storm_run{seed}.execute());
  }
}

TEST_CASE("a client soon leaves a node that is cut off, even if that node has a full window") {
  burst_run burst{{.at = burst_plan::entrance::leader}};
  auto& run = burst.cluster();
  const auto cut_off = run.leader();
  const auto client = run.add_client("client");
  REQUIRE(run.node_of(client) == cut_off);
  run.submit(client, tally::bump{3});
  burst.begin();
  run.run_for(1s);
  for (const auto other : run.nodes())
    if (other != cut_off)
      run.cut(cut_off, other);
  run.run_for(200ms);
  run.submit(client, tally::bump{3});
  CHECK(run.run_until([&] { return run.node_of(client) != cut_off; }, 600ms));
}

TEST_CASE("F1 to F6: a burst of large values fills no send queue") {
  const burst_plan plan{
      .bottleneck = burst_plan::limit::link, .value_bytes = 500'000, .capacity = 40};
  CHECK_NOTHROW(burst_run{plan}.execute());
}

TEST_CASE("successors with slower disks get their seats in a burst") {
  burst_run burst{{.value_bytes = 2'000, .capacity = 1'000}};
  auto& run = burst.cluster();
  const auto nodes = run.nodes();
  for (std::size_t i = 3; i < 6; ++i)
    run.set_rates(nodes[i], {.disk_bytes = 1'600'000});
  burst.begin();
  run.run_for(6s);
  for (std::size_t i = 0; i < 3; ++i)
    run.step_aside(nodes[i]);
  REQUIRE(run.run_until([&] { return run.nodes().size() == 3; }, 11s));
  CHECK(burst.share_of_capacity(2s) > 0.6);
  burst.end();
}

TEST_CASE("a leader hands over in a burst at its first attempt") {
  burst_run burst{{}};
  auto& run = burst.cluster();
  burst.begin();
  run.run_for(1s);
  const auto next = run.nodes()[1];
  run.tell(run.leader(), transfer_leadership{next});
  CHECK(run.run_until([&] { return run.leader() == next; }, 300ms));
  burst.end();
  CHECK(burst.failed() == 0);
}

TEST_CASE("a follower behind a slow link lags, and still serves its callers") {
  burst_run burst{{.at = burst_plan::entrance::leader, .value_bytes = 100'000}};
  auto& run = burst.cluster();
  const auto slow = run.nodes()[1];
  run.set_rates(slow, {.link_bytes = 3'000'000});
  burst.begin();
  run.run_for(3s);
  const auto id = run.submit(slow, tally::bump{3});
  CHECK(run.run_until([&] { return run.answer(id).has_value(); }, 500ms));
  CHECK(run.overflows() == 0);
}

TEST_CASE("a listener with slow queries keeps them, also beside writes") {
  burst_run burst{{}};
  auto& run = burst.cluster();
  const auto listener = run.nodes()[3];
  run.set_rates(listener, {.queries = 10});
  for (int i = 0; i < 20; ++i) {
    run.submit(run.leader(), tally::bump{3});
    run.run_for(i * 50us);
    run.ask(listener, tally::count{3});
    run.run_for(10ms);
  }
  burst.end();
  CHECK(run.part<forwarder>(listener).counters().reads_local == 20);
}

} // namespace burst_scenarios_test
