// SPDX-License-Identifier: BSL-1.0
//
// Clusters that begin with protocol 11 switch their structures to the versions of protocol 12.

#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/runtime/status/open_steps.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <support/environment.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace protocol_switch_test {

using namespace understudy;
using namespace std::chrono_literals;
using doctest::Contains;
using job_queue = structures::queue<>;
using rate_limiter = structures::limiter<>;

namespace {

/// The builds of one service. A number of 0 is one that the program omits.
template <std::uint32_t First> struct jobs : as_member<1, job_queue, First> {};
template <std::uint32_t First> struct rates : as_member<2, rate_limiter, First> {};
template <std::uint32_t First> struct sums : as_member<3, structures::counters<>, First> {};

template <std::uint32_t Jobs, std::uint32_t Rates, std::uint32_t Sums = 2>
struct shop : combined<shop<Jobs, Rates, Sums>, jobs<Jobs>, rates<Rates>, sums<Sums>> {
  static constexpr std::string_view service_name = "shop";
};

template <std::uint32_t First> struct raised : combined<raised<First>, jobs<First>> {
  static constexpr std::string_view service_name = "raised";
  using versions = service_version<2, raises_member<2, jobs<First>, 3>>;
};
struct before_raise : combined<before_raise, jobs<2>> {
  static constexpr std::string_view service_name = "raised";
};

/// Adopts the sole queue in the cluster's version `Released`, and adds a member.
template <std::uint32_t Released> struct sole_jobs : adopted<job_queue, Released> {};
template <std::uint32_t Released, std::uint32_t Next>
struct adopting : combined<adopting<Released, Next>, sole_jobs<Released>, sums<0>> {
  using versions = service_version<Next, adds_member<Next, sums<0>>>;
};

const job_queue::set_paused pause{"mail"};

/// Three durable nodes. They begin with `protocol`, and know all protocols after a restart.
template <class M> class update : public testing::simulation<M> {
public:
  explicit update(std::uint32_t protocol, std::uint64_t seed = 1)
      : testing::simulation<M>{{.durable = 1, .digest_every = 1}, seed} {
    limit_protocol(protocol);
    all = {this->found("a")};
    all.push_back(this->enter("b"));
    all.push_back(this->enter("c"));
    rest();
    limit_protocol(protocol_newest);
  }

  void limit_protocol(std::uint32_t protocol) {
    this->cluster().protocol = [protocol](const member&) { return protocol; };
  }

  void rest() {
    this->run_for(3s);
    REQUIRE(this->run_until([&] { return this->settled(); }, 60s));
  }

  void restart_all() {
    for (const auto node : all) {
      this->restart(node);
      rest();
    }
  }

  void request(const order& what) {
    this->give_order(this->leader(), what);
    rest();
  }

  [[nodiscard]] configuration in_use() {
    return *this->cluster().look(this->leader()).committed.content;
  }

  /// Returns the error of a command, or an empty text.
  template <class C> [[nodiscard]] std::string error_of(const C& what) {
    const auto id = this->submit(all.back(), what);
    REQUIRE(this->run_until([&] { return this->answer(id).has_value(); }, 60s));
    const auto got = this->encoded_result(id);
    return got ? "" : got.error().detail;
  }

  /// Returns the reason for which a start or a join refuses `Build`, or an empty text.
  template <class Build> [[nodiscard]] std::string refusal() {
    const auto types = wire::detail::types_of(*make_port<Build>());
    const auto good = detail::check_build(types, version_of<Build>, in_use());
    return good ? "" : good.error().detail;
  }

  std::vector<member_id> all;
};

} // namespace

TEST_CASE("one entry raises all structures, after an update with a rollback and snapshots") {
  const auto seeds = test_support::number_from("UNDERSTUDY_STRUCTURE_SEEDS", 4);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    update<shop<0, 1>> run{11, seed};
    const auto use = [&] {
      CHECK(run.error_of(to_member<rates<1>>(rate_limiter::take{"a", {100, 1h}})).empty());
      CHECK(run.error_of(to_member<jobs<0>>(job_queue::push{"mail"})).empty());
      run.snapshot_now(run.all[seed % 3]);
      run.rest();
    };
    use();
    run.restart(run.all[0]);
    run.rest();
    run.limit_protocol(11);
    run.restart(run.all[0]);
    run.rest();
    run.limit_protocol(protocol_newest);
    run.restart_all();
    use();
    CHECK(run.error_of(to_member<jobs<0>>(pause)).c_str() == Contains{"nodectl finish-update"});
    CHECK(detail::update_steps(run.in_use()) == std::vector<std::string>{"use-protocol 12"});

    run.request(use_protocol_version{});
    CHECK(run.error_of(to_member<jobs<0>>(pause)).empty());
    use();
    run.restart_all();
    run.enter("d");
    use();
    CHECK(run.error_of(to_member<jobs<0>>(pause)).empty());
    CHECK(detail::update_steps(run.in_use()).empty());
    run.check_all();
  }
}

TEST_CASE("a build whose number has changed or is gone is refused, before and after the switch") {
  update<shop<2, 2>> run{11};
  CHECK(run.refusal<shop<2, 0>>().c_str() == Contains{"Restore the number that its tag had"});
  for (const bool has_switched : {false, true}) {
    CAPTURE(has_switched);
    CHECK(run.refusal<shop<2, 2>>().empty());
    CHECK(run.refusal<shop<0, 2>>().c_str() == Contains{"the cluster has used version 2"});
    CHECK(run.refusal<shop<3, 2>>().c_str() == Contains{"the cluster has used version 2"});
    CHECK(run.refusal<shop<2, 2, 0>>().empty()); // both versions have the same rules
    run.restart_all();
    run.request(use_protocol_version{});
  }
  CHECK(run.refusal<shop<2, 0>>().c_str() == Contains{"the cluster has used version 2"});
  CHECK(run.refusal<shop<2, 1>>().c_str() == Contains{"the cluster has used version 2"});
}

TEST_CASE("the numbers of earlier versions of a service are checked too") {
  update<before_raise> run{11};
  const std::vector<entry> log{
      {{1}, {1}, {}, share(std::make_shared<const configuration>(run.in_use()))}};
  const auto check_log = [&]<class Build>(Build build, bool overrides) {
    return detail::check_numbers_in_log(wire::detail::types_of(*make_port(build), overrides), log);
  };
  CHECK(check_log(raised<2>{}, false));
  CHECK_FALSE(check_log(raised<0>{}, false));
  CHECK(check_log(raised<0>{}, true));
  run.use_other_build<raised<2>>();
  run.restart_all();
  run.request(use_machine_version{2});
  run.request(use_protocol_version{});
  CHECK(run.refusal<raised<2>>().empty());
  CHECK(run.refusal<raised<0>>().c_str() == Contains{"version 2, and 3 from version 2 of"});
}

TEST_CASE("a new cluster needs no number, and ignores those of its program") {
  update<shop<1, 1>> run{protocol_newest};
  CHECK(run.error_of(to_member<jobs<1>>(pause)).empty());
  CHECK(run.refusal<shop<0, 0, 0>>().empty());
  CHECK(run.refusal<shop<3, 2>>().empty());
}

TEST_CASE("the new cluster of a sole structure has version 1, and version 2 adopts it") {
  update<job_queue> run{protocol_newest};
  CHECK(run.error_of(pause).empty());
  CHECK(detail::update_steps(run.in_use()).empty());
  run.request(use_machine_version{3}); // the step of a released program
  CHECK(run.in_use().machine_version == 1);

  run.use_other_build<adopting<0, 2>>();
  for (const auto node : run.all) {
    run.request(use_machine_version{2});
    CHECK(run.in_use().machine_version == 1);
    run.restart(node);
    run.rest();
  }
  run.request(use_machine_version{2});
  CHECK(run.in_use().machine_version == 2);
  CHECK(run.error_of(pause).empty());
  CHECK(run.refusal<job_queue>().c_str() == Contains{"has only one of its structures"});
}

TEST_CASE("an older cluster of a sole structure keeps its version, which its adoption names") {
  update<job_queue> run{11};
  run.restart_all();
  CHECK(detail::update_steps(run.in_use()) == std::vector<std::string>{"use-protocol 12"});
  run.request(use_protocol_version{});
  CHECK(run.in_use().machine_version == 3);
  CHECK(detail::update_steps(run.in_use()).empty());
  CHECK(run.refusal<job_queue>().empty());
  CHECK(run.refusal<adopting<3, 4>>().empty());
  CHECK(run.refusal<adopting<0, 4>>().c_str() == Contains{"the cluster has used version 3"});
}

TEST_CASE("a state machine stops at a switch that shows its number to be wrong") {
  const auto numbers = detail::numbers_of(kind_of<shop<2, 2>>().structures, 1);
  const configuration in{
      .cluster = {}, .protocol_version = protocol_newest, .numbers = {1, numbers}};
  replica state{make_port<shop<2, 1>>()};
  apply_entries first{{{{1}, {1}, {}, share(std::make_shared<const configuration>(in))}}};
  outbox out;
  state.on(first, {}, out);
  CHECK(state.stopped().value_or(machine_failed{}).why.c_str() == Contains{"has used version 2"});
}

} // namespace protocol_switch_test
