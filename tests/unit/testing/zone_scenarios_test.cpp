// SPDX-License-Identifier: BSL-1.0

// Tests on whole nodes how zones begin: at a common founding, and after an update.

#include <understudy/detail/testing/simulator/workload.hpp>

#include <doctest/doctest.h>

#include "drivers/rest.hpp"
#include "drivers/typed_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace zone_scenarios_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// Five durable nodes with three seats. The first three are in one zone.
struct cluster {
  cluster() {
    run.zones = {{"a", "west"}, {"b", "west"}, {"c", "west"}, {"d", "north"}, {"e", "east"}};
  }

  void found_together() {
    const std::vector<std::string> names{"a", "b", "c", "d", "e"};
    for (const auto& name : names)
      nodes.push_back(run.expect(name, names));
    rest();
  }

  void rest() {
    run.run_for(1s);
    REQUIRE(run.run_until([this] { return unrest(run).empty(); }, 10s));
  }

  const configuration& newest() { return *run.look(run.leader()).newest.content; }

  bool is_spread() { return has_vote(newest(), nodes[3]) && has_vote(newest(), nodes[4]); }

  typed_cluster<tally> run{{.rules = {.max_voters = 3}, .durable = 1}, 5};
  std::vector<member_id> nodes = {};
};

} // namespace

TEST_CASE("Z1: nodes that found a cluster together begin with voters in all zones") {
  cluster x;
  x.found_together();
  CHECK(x.is_spread());
  CHECK(x.run.rules().counters().joint == 0);
}

TEST_CASE("the admission policy sees the zone of a newcomer") {
  simulation_options options;
  options.membership.admission = [](const member& newcomer, const configuration&) {
    return admission_ruling{newcomer.zone == "far" ? admission_verdict::as_listener
                                                   : admission_verdict::take_in};
  };
  typed_cluster<tally> run{options, 5};
  run.zones = {{"b", "far"}};
  const auto a = run.found("a");
  const auto b = run.enter("b");
  REQUIRE(run.run_until([&] { return run.leader() && unrest(run).empty(); }, 10s));
  CHECK(find(*run.look(a).newest.content, b)->pinned);
}

} // namespace zone_scenarios_test
