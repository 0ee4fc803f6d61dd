// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/divergence_watch.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <vector>

namespace divergence_watch_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// Member 2 of a cluster that member 1 leads.
struct fixture {
  divergence_watch watch;
  core_view view{.leader = {1}};
  signs_of_life signs;
  instant now{100s};
  ticket_sequence tickets;
  journal notes;
  outbox out;

  void show(std::vector<member> members) {
    view.newest.content = std::make_shared<const configuration>(
        configuration{.cluster = {1}, .members = members, .voters = {{1}, {2}}});
  }

  /// Returns the context for a call, with an empty outbox.
  monitor_context context() {
    out = {};
    return {{2}, view, signs, now, tickets, notes, out};
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a member takes a sample each second, if its roster has the leader") {
  show({{.id = {2}}});
  watch.pump(context());
  CHECK(out.notices.empty());
  show({{.id = {1}}, {.id = {2}}});
  watch.pump(context());
  CHECK(out.notices.at(0).get<compare_digests>().peer == member_id{1});
  now += 999ms;
  watch.pump(context());
  CHECK(out.notices.empty());
  CHECK(out.wake_at == now + 1ms);
}

TEST_CASE_FIXTURE(fixture, "reports of strangers, empty reports and long reports are ignored") {
  show({{.id = {1}}, {.id = {2}}});
  const auto is_taken = [&](member_id from, std::size_t sums) {
    digest_report report{.sums = std::vector<digest_sum>(sums)};
    watch.heard(from, report, context());
    return !out.notices.empty();
  };
  CHECK(is_taken({1}, 2));
  CHECK_FALSE(is_taken({9}, 2));
  CHECK_FALSE(is_taken({1}, 0));
  CHECK_FALSE(is_taken({1}, divergence_watch::sums_max + 1));
}

TEST_CASE_FIXTURE(fixture, "a difference is reported once, and stays until the member leaves") {
  show({{.id = {1}, .name = "a"}, {.id = {2}, .name = "b"}});
  digests_compared result{.peer = {1}, .difference = divergence{{1}, {7}, {9}}};
  watch.compared(result, context());
  CHECK(out.notices.at(0).get<node_event>().detail
        == "member b and member a have applied the entries 7 to 9 differently");
  watch.compared(result, context());
  CHECK(out.notices.empty());
  watch.pump(context());
  CHECK(watch.found() == std::vector{*result.difference});
  show({{.id = {2}}});
  watch.pump(context());
  CHECK(watch.found().empty());
}

} // namespace divergence_watch_test
