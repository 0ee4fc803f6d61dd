// SPDX-License-Identifier: BSL-1.0
//
// Whole nodes that agree on the layout of their types.

#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include "unit/engine/membership_monitor/bench.hpp"
#include "unit/runtime/node/builds.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace layout_scenarios_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct without_sell : builds::first {
  using commands = understudy::commands<builds::buy>;
};
struct further_grade : builds::first {
  struct item {
    enum class grade : std::uint8_t { plain, gold, platinum };
    int count = 0;
    int price = 0;
    grade level = {};
  };
};

struct marked_with_query : builds::marked_field {
  using queries = understudy::queries<builds::total>;
};
struct other_draft : builds::marked_field {
  struct item {
    int count = 0;
    int price = 0;
    int rebate = 0;
    builds::grade level = {};
    using added = added_fields<2, &item::rebate>;
  };
};

/// Three durable nodes, which begin with the build `Old`.
template <class Old> class update : public testing::simulation<builds::shop<builds::first>> {
public:
  explicit update(std::uint64_t seed) : simulation{{.durable = 1}, seed} {
    use_other_build<builds::shop<Old>>();
    all = {found("a")};
    all.push_back(enter("b"));
    all.push_back(enter("c"));
    run_for(3s);
  }

  template <class Build> void restart_with(member_id node) {
    use_other_build<builds::shop<Build>>();
    crash(node);
    restart(node);
    run_for(3s);
  }

  /// Sends `sell` to a leader that has it.
  errc sell() {
    give_order(all[0], transfer_leadership{all[0]});
    REQUIRE(run_until([&] { return leader() == all[0]; }, 60s));
    const auto id = submit(all[0], builds::sell{});
    REQUIRE(run_until([&] { return answer(id).has_value(); }, 60s));
    const auto got = encoded_result(id);
    return got ? errc::none : got.error().code;
  }

  /// Requests version 2, and returns true if the cluster uses it after `time`.
  bool switches(interval time = 3s) {
    give_order(all[0], use_machine_version{2});
    run_for(time);
    return cluster().look(leader()).committed.content->machine_version == 2;
  }

  template <class Build> [[nodiscard]] bool has_recorded() {
    return cluster().look(leader()).committed.content->layout
           == wire::detail::types_of(*builds::port<Build>()).record_in(1);
  }

  std::vector<member_id> all;
};

/// The monitor of a founder with the first build, beside a log that the test can write.
struct one_monitor : membership_test::bench {
  one_monitor() {
    auto own = founder(1);
    own.types = wire::detail::types_of(*builds::port<builds::first>());
    start(own);
    run(1s);
  }

  template <class Build> detail::recorded_layout record() {
    auto next = content();
    next.layout = wire::detail::types_of(*builds::port<Build>()).record_in(next.machine_version);
    put(next);
    run(1s);
    return next.layout;
  }
};

} // namespace

TEST_CASE("a command without its since enters the log only while all members have it") {
  for (std::uint64_t seed = 0; seed < 4; ++seed) {
    CAPTURE(seed);
    update<without_sell> run{seed};
    for (const auto node : run.all) {
      run.restart_with<builds::first>(node);
      if (node != run.all.back())
        CHECK(run.sell() == errc::version_not_in_use);
    }
    CHECK(run.has_recorded<builds::first>());
    run.restart_with<without_sell>(run.all[1]);
    CHECK(run.sell() == errc::version_not_in_use);
    run.restart_with<builds::first>(run.all[1]);
    CHECK(run.sell() == errc::none);
  }
}

TEST_CASE("an appended enumerator is recorded once all have it, and stays after a rollback") {
  update<builds::first> run{1};
  for (const auto node : run.all) {
    CHECK(run.has_recorded<builds::first>());
    run.restart_with<further_grade>(node);
  }
  for (const auto node : run.all)
    run.restart_with<builds::first>(node);
  CHECK(run.has_recorded<further_grade>());
}

TEST_CASE("members that differ only in their queries agree on a record") {
  update<without_sell> run{1};
  run.restart_with<builds::new_query>(run.all[0]);
  run.restart_with<builds::first>(run.all[1]);
  run.restart_with<builds::first>(run.all[2]);
  CHECK(run.has_recorded<builds::first>());
}

TEST_CASE("the switch waits until all members have the same draft, apart from their queries") {
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    CAPTURE(seed);
    update<builds::first> run{seed};
    const auto odd = run.all[seed % 3];
    for (const auto node : run.all)
      node == odd ? run.restart_with<other_draft>(node)
                  : run.restart_with<builds::marked_field>(node);
    CHECK_FALSE(run.switches());
    run.restart_with<builds::marked_field>(run.all[(seed + 1) % 3]);
    CHECK_FALSE(run.switches());
    run.restart_with<marked_with_query>(odd);
    CHECK(run.switches());
  }
}

TEST_CASE("a member withdraws its draft after a rollback, and drafts delay no command") {
  update<builds::first> run{1};
  run.restart_with<other_draft>(run.all[1]);
  CHECK(run.cluster().look(run.leader()).committed.content->layout_votes.size() == 1);
  CHECK(run.sell() == errc::none);
  run.restart_with<builds::first>(run.all[1]);
  CHECK(run.cluster().look(run.leader()).committed.content->layout_votes.empty());
}

TEST_CASE("nodes that found a cluster together record a layout only once all of them agree") {
  const std::vector<std::string> names{"a", "b", "c"};
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    CAPTURE(seed);
    testing::simulation<builds::shop<builds::first>> run{{}, seed};
    const auto recorded
        = [&] { return run.cluster().look(run.leader()).committed.content->layout; };
    run.use_other_build<builds::shop<builds::swapped_fields>>();
    const auto bad = run.expect(names[seed % 3], names);
    run.use_own_build();
    run.expect(names[(seed + 1) % 3], names);
    run.expect(names[(seed + 2) % 3], names);
    run.run_for(20s);
    REQUIRE(run.settled());
    CHECK(recorded().version == 0);

    run.enter("d");
    run.run_for(2s);
    run.leave(bad);
    run.run_for(10s);
    CHECK(recorded() == wire::detail::types_of(*builds::port<builds::first>()).record_in(1));
  }
}

TEST_CASE("a member that has missed a new record stops if it would misread the data") {
  one_monitor node;
  CHECK_THROWS_WITH_AS(node.record<builds::swapped_fields>(), doctest::Contains("has moved"),
                       invariant_broken);
}

} // namespace layout_scenarios_test
