// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/silence_reporter.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace silence_reporter_test {

using namespace understudy;
using namespace std::chrono_literals;
using reports = std::vector<std::string>;

/// Node 1 leads the voters 1 to 3 and the listener 4.
struct leader {
  static std::vector<bytes> encode(const detail::member_silent& what, std::uint32_t,
                                   std::uint32_t) {
    return {
        bytes{std::to_string(what.who.value) + (what.risks_data ? " risks" : "")
              + (what.has_ended ? " ended through " + std::to_string(what.through.value) : "")}};
  }

  /// Runs in steps of 50 ms, while the members in `alive` probe. Returns the reports.
  reports run_for(interval time) {
    for (const auto end = now + time; now < end;) {
      now += 50ms;
      for (const auto id : alive)
        if (now.time_since_epoch() % 300ms == 0ms)
          watch.probed(id, now);
      watch.pump(options, context(), {});
    }
    reports all;
    for (auto& one : std::exchange(out.notices, {})) {
      REQUIRE(one.is<local_call>()); // and no event
      all.emplace_back(std::get<command>(one.as<local_call>()->body).body.text());
    }
    return all;
  }

  monitor_context context() { return {{1}, view, signs, now, tickets, notes, out}; }

  monitor_inputs options = [] {
    monitor_inputs inputs;
    inputs.election_timeout = 600ms;
    inputs.encode_silence = encode;
    return inputs;
  }();
  placed_configuration roster{
      {4}, std::make_shared<const configuration>(membership_test::group(4, {1, 2, 3}, 3))};
  core_view view{.leads = true,
                 .last = {{9}},
                 .committed = roster,
                 .newest = roster,
                 .peers = {{.id = {2}, .in_contact = true}, {.id = {3}, .in_contact = true}}};
  std::vector<member_id> alive{{2}, {3}, {4}};
  instant now{1h};
  signs_of_life signs;
  ticket_sequence tickets;
  journal notes;
  outbox out;
  detail::silence_reporter watch;
};

TEST_CASE_FIXTURE(leader, "a leader reports a member without probes, a few times") {
  CHECK(run_for(3s).empty());
  alive.pop_back();
  CHECK(run_for(1s).empty());
  CHECK(run_for(50ms) == reports{"4"});
  CHECK(run_for(1min).size() == 2);
  alive.push_back({4});
  run_for(300ms);
  alive.pop_back();
  CHECK(run_for(1'100ms).size() == 1);
}

TEST_CASE_FIXTURE(leader, "a voter is silent once both its probes and its replies have ended") {
  alive = {{2}, {4}};
  CHECK(run_for(3s).empty());
  view.peers.back().in_contact = false;
  CHECK(run_for(800ms) == reports{"3 risks"});
}

TEST_CASE_FIXTURE(leader, "a leader repeats a risk to the data, and reports its end twice") {
  view.peers.back().in_contact = false; // its probes still arrive
  CHECK(run_for(2s).empty());
  CHECK(run_for(6s) == reports(3, "0 risks ended through 9"));
  view.peers.back().in_contact = true;
  CHECK(run_for(50ms) == reports{"0 ended through 9"});
  CHECK(run_for(1min) == reports{"0 ended through 9"});
}

TEST_CASE_FIXTURE(leader,
                  "a leader repeats no risk of a cluster that could never survive a death") {
  view.committed = view.newest
      = {{4}, std::make_shared<const configuration>(membership_test::group(4, {1, 2}, 2))};
  CHECK(run_for(1min).empty());
}

TEST_CASE_FIXTURE(leader, "a leader counts again after its own pause") {
  run_for(3s);
  alive.pop_back();
  run_for(900ms);
  now += 900ms;
  CHECK(run_for(1s).empty());
  CHECK(run_for(100ms).size() == 1);
}

TEST_CASE_FIXTURE(leader, "only a leader with a majority reports a silence") {
  alive.clear();
  SUBCASE("it hears no voter") {
    view.peers.clear();
  }
  SUBCASE("it follows") {
    view.leads = false;
  }
  CHECK(run_for(2s).empty());
}

TEST_CASE_FIXTURE(leader, "only a leader reports the end of a member, and does so at once") {
  detail::silence_reporter::report_end({4}, options, context(), {});
  detail::silence_reporter::report_end({3}, options, context(), {});
  CHECK(run_for(0s) == reports{"4 ended through 9", "3 risks ended through 9"});
  view.leads = false;
  detail::silence_reporter::report_end({4}, options, context(), {});
  CHECK(run_for(0s).empty());
}

TEST_CASE_FIXTURE(leader, "an ended member has received no entry since its connection broke") {
  detail::end_watch ends;
  const log_time broken{now - view.founded_at};
  ends.lost({{3}, false}, view, now);
  now += 10ms;
  auto wanted = broken;
  SUBCASE("it refuses at once") {}
  SUBCASE("it refuses much later, so it may have run until then") {
    now += 1s;
    wanted = context().log_now();
  }
  SUBCASE("it has connected again") {
    ends.connected({3});
    wanted = context().log_now();
  }
  SUBCASE("it has led until then, and its own entries are older than this term") {
    wanted = view.led_after = broken + 5ms;
  }
  ends.lost({{3}, true}, view, now);
  now += 10ms;
  CHECK(ends.reached_by(context(), {3}) == wanted);
}

TEST_CASE_FIXTURE(leader, "the timing of the node scales the time of a silence") {
  options.election_timeout = 2'400ms;
  options.suspect_after = 1'200ms;
  alive.pop_back();
  CHECK(run_for(4'200ms).empty());
  CHECK(run_for(200ms).size() == 1);
}

} // namespace silence_reporter_test
