// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/administration/end_watch.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

namespace end_watch_test {

using namespace understudy;
using namespace std::chrono_literals;
using membership_test::group;

/// Runs on node 1, which follows node 2.
struct watching {
  watching() { use(group(4, {1, 2, 3})); }

  void use(const configuration& roster) {
    view.newest = view.committed = {{5}, std::make_shared<const configuration>(roster)};
  }

  std::optional<node_event> event_after(const peer_lost& what = {}) {
    watch.lost(what, view, now);
    const signs_of_life signs;
    ticket_sequence tickets;
    journal notes;
    outbox out;
    due = watch.pump({{1}, view, signs, now, tickets, notes, out});
    return out.notices.empty() ? std::nullopt : std::optional{out.notices[0].get<node_event>()};
  }

  core_view view{.term = {1}, .leader = {2}};
  instant now = {};
  detail::end_watch watch;
  std::vector<member_id> due;
};

TEST_CASE_FIXTURE(watching,
                  "the end of a member is announced once, and a broken connection never") {
  CHECK_FALSE(event_after({{3}, false}));
  CHECK_FALSE(event_after({{9}, true}));
  CHECK(event_after({{3}, true}).value().who.value == 3);
  CHECK_FALSE(event_after({{3}, true}));
  watch.connected({3});
  CHECK(event_after({{3}, true}));
}

TEST_CASE_FIXTURE(watching, "an end is due for a report once more when the log has grown") {
  const std::vector<member_id> ended{{4}};
  event_after({{4}, true});
  CHECK(due == ended);
  event_after();
  CHECK(due.empty());
  view.last.index = view.last.index.next();
  SUBCASE("the member stays away") {
    CHECK_FALSE(event_after());
    CHECK(due == ended);
    view.last.index = view.last.index.next();
  }
  SUBCASE("the member has restarted, and may have a new host") {
    watch.connected({4});
  }
  event_after();
  CHECK(due.empty());
}

TEST_CASE_FIXTURE(watching,
                  "the end of the leader is announced under its successor, while it is recent") {
  CHECK_FALSE(event_after({{2}, true}));
  view.leader = {3};
  ++view.term;
  CHECK(event_after());
  now += 2s;
  ++view.term;
  CHECK_FALSE(event_after());
}

TEST_CASE_FIXTURE(watching,
                  "an end risks the data if the next end would leave no majority for good") {
  SUBCASE("of three voters in memory") {
    CHECK_FALSE(event_after({{4}, true}).value().risks_data);
    CHECK(event_after({{3}, true}).value().risks_data);
  }
  SUBCASE("of five voters in memory") {
    use(group(5, {1, 2, 3, 4, 5}));
    CHECK_FALSE(event_after({{4}, true}).value().risks_data);
    CHECK(event_after({{3}, true}).value().risks_data);
  }
  SUBCASE("of durable voters") {
    auto roster = group(3, {1, 2, 3});
    for (auto& one : roster.members)
      one.durable = true;
    use(roster);
    CHECK_FALSE(event_after({{3}, true}).value().risks_data);
  }
}

} // namespace end_watch_test
