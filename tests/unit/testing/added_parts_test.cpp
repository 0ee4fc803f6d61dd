// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/testing/simulator/added_parts.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/parts/call_gate.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include "drivers/sweep.hpp"
#include <support/parts.hpp>

#include <chrono>
#include <stdexcept>

namespace added_parts_test {

using namespace std::chrono_literals;
using namespace understudy;
using namespace understudy::testing;
using test_support::on_notice;

TEST_CASE("a stalled part receives its notices late, and the cluster continues meanwhile") {
  int views = 0;
  simulation<tally> run{
      {.parts = {added("count", on_notice<core_view>{[&](auto&, auto&) { ++views; }})}}, 1};
  const auto a = run.found("a");
  run.run_for(1s);
  views = 0;
  run.stall(a, place_of::added_parts, 2s);
  const auto asked = run.call(a, open_session{});
  run.run_for(1s);
  CHECK(run.encoded_result(asked));
  CHECK(views == 0);
  run.run_for(1001ms);
  CHECK(views > 10);
}

TEST_CASE("a part that throws ends the run with its name") {
  const on_notice<node_event> broken{[](auto&, auto&) { throw std::runtime_error{"oops"}; }};
  simulation<tally> run{{.parts = {added("audit", broken)}}, 1};
  CHECK_THROWS_WITH_AS((run.found("a"), run.run_for(1s)),
                       doctest::Contains("the part \"audit\" failed: oops"), run_failed);
}

TEST_CASE("the simulator refuses an invalid part") {
  const simulation_options options{.parts = {added("", basic_part{})}};
  CHECK_THROWS_WITH((simulation<tally>{options, 1}), "parts: every part needs a name");
}

TEST_CASE("a simulated node refuses the undecodable command of an added part") {
  expected<reply> result;
  const test_support::garbage_sender sender{[&](auto& what, auto&) { result = what.result; }};
  simulation<tally> run{{.parts = {added("garbage", sender)}}, 1};
  run.found("a");
  run.run_for(1s);
  REQUIRE(!result);
  CHECK(result.error().code == errc::undecodable);
}

struct relay : basic_part {
  using peer_messages = monitor::peer_messages;
  using notices = monitor::notices;
  using outbound_messages = type_list<change_roster, presence>;

  void on(auto& what, instant, part_outbox& out) { out.pass_on(what); }
  void on(member_id from, auto& what, instant, part_outbox& out) { out.pass_on(from, what); }
  void on(outbound, change_roster& what, instant, outbox& out) { out.tell(what); }
  void on(outbound, member_id to, presence& what, instant, outbox& out) { out.send(to, what); }
};

TEST_CASE("random runs with parts of every kind keep all rules, and repeat exactly") {
  int writes = 0;
  int checks = 0;
  const auto check = [&](const auto&, instant) { return ++checks, expected<void>{}; };
  const auto own_puller
      = [](const part_context& c) { return puller{c.self.id, c.puller, c.seed / 2}; };
  sweep_options how{.seeds = 2, .threads = 1, .twice = true};
  how.parts
      = {added("count", on_notice<store_write>{[&](auto&, auto&) { ++writes; }}),
         in_place_of<puller>("own puller", own_puller), in_front_of<monitor>("relay", relay{}),
         in_front_of<forwarder>("gate", call_gate<tally, decltype(check)>{check})};
  const auto result = sweep(how);
  CHECK(result.failure.value_or(broken_run{}).report == "");
  CHECK(writes > 0);
  CHECK(checks > 0);
}

struct evict_instead_of_pin : basic_part {
  using outbound_messages = type_list<change_roster>;

  void on(outbound, change_roster& change, instant, outbox& out) {
    if (const auto* pin = std::get_if<pin_member>(&change.what))
      change.what = mark_member{pin->who, standing::evicted};
    out.tell(change);
  }
};

TEST_CASE("a run fails if a monitor evicts a running voter without a successor") {
  simulation<tally> run{{.parts = {in_front_of<monitor>("evict", evict_instead_of_pin{})}}, 1};
  const auto a = run.found("a");
  run.enter("b");
  const pin_member pin{run.enter("c")};
  run.run_for(5s);
  CHECK_THROWS_WITH_AS((run.give_order(a, pin), run.run_for(1s)),
                       doctest::Contains("a voter is evicted without a successor"), run_failed);
}

} // namespace added_parts_test
