// SPDX-License-Identifier: BSL-1.0
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/nodes.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace node_events_test {

using namespace understudy;
using test_support::is_over;
using test_support::node_fixture;
using test_support::patience;

TEST_CASE_FIXTURE(node_fixture, "a node's log lines, errors and events have names and fields") {
  const auto lines = std::make_shared<std::vector<std::string>>();
  const auto events = std::make_shared<std::vector<node_event>>();
  auto o = options("b");
  o.seeds = {found()};
  o.rules.max_voters = 7;
  o.log = [lines](std::string_view line) { lines->emplace_back(line); };
  o.on_event = [events](const node_event& e) { events->push_back(e); };
  auto b = add(o);
  REQUIRE(b.wait_until([](const node_status& s) { return s.ready; }, patience));
  CHECK(b.use_machine_version(2).get().error().detail.starts_with("member a knows"));
  REQUIRE(b.leave().get());
  REQUIRE(is_over(b.stop()));

  CHECK(lines->at(0).starts_with("understudy: node b: settings_differ"));
  CHECK(std::ranges::count(*events, leave_step::drain, &node_event::step) == 1);
  CHECK(std::ranges::count_if(*events, [](auto& e) { return e.outcome == leave_outcome::left; })
        == 1);
}

TEST_CASE_FIXTURE(node_fixture, "two nodes whose replies differ both report the range") {
  const auto a = found();
  const auto lines = std::make_shared<std::vector<std::string>>();
  auto o = options("b");
  o.seeds = {a};
  o.log = [lines](std::string_view line) { lines->emplace_back(line); };
  using test_support::inventory;
  const auto b = spawn_node<inventory>(system, o, inventory{.stock = {{"apple", 1}}}).value();
  const auto at = a.submit_with_receipt(inventory::restock{"apple", 1}).get().value().receipt.index;
  for (const auto& n : {a, b}) {
    const auto seen = wait(n, [](const node_status& s) { return !s.divergences.empty(); });
    CHECK(seen.divergences.at(0).peer == (n.id() == a.id() ? b.id() : a.id()));
    CHECK(seen.divergences.at(0).first <= at);
    CHECK(seen.divergences.at(0).last >= at);
  }
  REQUIRE(is_over(b.stop()));
  CHECK(lines->at(0).starts_with("understudy: node b: diverged a"));
}

} // namespace node_events_test
