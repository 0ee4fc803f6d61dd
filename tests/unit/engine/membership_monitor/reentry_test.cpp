// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/entering/reentry.hpp>

#include <doctest/doctest.h>

#include "group.hpp"

#include <chrono>
#include <memory>

namespace reentry_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

reentry of_node(rejoin_rule rule, bool resumes) {
  monitor_inputs options;
  options.self.id = {2};
  options.rejoin = rule;
  if (resumes)
    options.returning = own_record{.self = options.self};
  return reentry{std::make_shared<const monitor_inputs>(options)};
}

} // namespace

TEST_CASE("a running member enters again only with the option, and not after an operator's evict") {
  CHECK_FALSE(of_node(rejoin_rule::if_away, false).decide({}, true));
  CHECK(of_node(rejoin_rule::always, false).decide({}, true));
  CHECK_FALSE(of_node(rejoin_rule::always, false).decide({.evicted_by_operator = true}, true));
}

TEST_CASE("a node that missed its admission, or that restarted, enters again without the option") {
  CHECK(of_node(rejoin_rule::if_away, false).decide({}, false));
  CHECK(of_node(rejoin_rule::if_away, true).decide({.evicted_by_operator = true}, true));
  CHECK_FALSE(of_node(rejoin_rule::never, true).decide({}, false));
}

TEST_CASE("a node with a stopped state machine or a failing disk stays out") {
  CHECK_FALSE(of_node(rejoin_rule::always, true).decide({.unfit = true}, true));
  auto node = of_node(rejoin_rule::always, true);
  node.update({.disk_fails = true}, instant{1h});
  node.update({.disk_fails = true}, instant{1h + 1s});
  CHECK_FALSE(node.decide({.disk_fails = true}, true));
}

TEST_CASE("a write that was open during a pause of the process does not keep a node out") {
  auto node = of_node(rejoin_rule::always, true);
  node.update({.disk_fails = true}, instant{1min});
  node.update({}, instant{1h});
  node.update({.disk_fails = true}, instant{1h + 20s});
  CHECK(node.decide({.disk_fails = true}, true));
}

TEST_CASE("a restarted node is a running member soon after a current roster shows it unmarked") {
  auto roster = membership_test::group(3, {1, 2, 3});
  auto newest = roster;
  const auto limit = roster.rules.evict_after();
  const auto after = [&](instant fresh_at, interval passed) {
    auto node = of_node(rejoin_rule::if_away, true);
    core_view view{.fresh_at = fresh_at};
    view.committed = {{9}, std::make_shared<const configuration>(roster)};
    view.newest = {{10}, std::make_shared<const configuration>(newest)};
    node.update(view, instant{1h});
    node.update(view, instant{1h} + passed);
    return node;
  };
  CHECK(after({}, limit).decide({}, true)); // its own log may be outdated
  CHECK(after(instant{1h}, limit - 1ms).decide({}, true));
  CHECK_FALSE(after(instant{1h}, limit - 1ms).decide({.evicted_by_operator = true}, true));
  CHECK_FALSE(after(instant{1h}, limit).decide({}, true));
  for (auto* marked : {&newest, &roster}) {
    membership_test::at(*marked, 2).status = standing::evicted;
    CHECK(after(instant{1h}, limit).decide({}, true));
  }
}

} // namespace reentry_test
