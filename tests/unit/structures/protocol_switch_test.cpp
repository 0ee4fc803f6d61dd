// SPDX-License-Identifier: BSL-1.0
//
// The raise of data with protocol 11 switches its structures to the versions of protocol 12.

#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>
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
#include <utility>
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

/// Returns the configuration that three durable nodes of the build `M` have left with protocol 11.
template <class M> [[nodiscard]] configuration old_roster() {
  configuration in{.cluster = {7},
                   .machine_version = version_of<M>,
                   .protocol_version = 11,
                   .layout = wire::detail::types_of(*make_port<M>()).record_in(version_of<M>)};
  for (std::uint64_t i = 1; i <= 3; ++i) {
    const auto name = "n" + std::to_string(i);
    in.members.push_back({.id = {i},
                          .name = name,
                          .address = name,
                          .start = i,
                          .entered = {i},
                          .durable = true,
                          .protocol_version = 11,
                          .machine_version = version_of<M>});
    in.voters.push_back({i});
  }
  return in;
}

/// Returns a log with `roster`, the entries at which its members have entered, and `commands`.
[[nodiscard]] recovered_state old_log(const configuration& roster,
                                      const std::vector<bytes>& commands = {}) {
  recovered_state log{.vote = {{1}, roster.voters.front()}};
  const auto add = [&](payload what) {
    log.entries.push_back({{log.entries.size() + 1}, {1}, {}, share(std::move(what))});
  };
  add(std::make_shared<const configuration>(roster));
  add(no_op{});
  add(no_op{});
  add(open_session{});
  const session_id session{log.entries.size()};
  for (std::uint64_t number = 1; number <= commands.size(); ++number)
    add(command{session, {number}, {number}, commands[number - 1]});
  return log;
}

/// Returns the reason for which a start or a join refuses `Build`, or an empty text.
template <class Build> [[nodiscard]] std::string refusal(const configuration& in) {
  const auto types = wire::detail::types_of(*make_port<Build>());
  const auto good = detail::check_build(types, version_of<Build>, in);
  return good ? "" : good.error().detail;
}

/// Three durable nodes.
template <class M> class update : public testing::simulation<M> {
public:
  /// Bootstraps a new cluster.
  update() : testing::simulation<M>{{.durable = 1, .digest_every = 1}, 1} {
    all = {this->found("a")};
    all.push_back(this->enter("b"));
    all.push_back(this->enter("c"));
    rest();
  }

  /// Opens old data, which the leader raises.
  explicit update(const configuration& old, const std::vector<bytes>& commands = {},
                  std::uint64_t seed = 1)
      : testing::simulation<M>{{.durable = 1, .digest_every = 1}, seed} {
    for (const auto& one : old.members)
      all.push_back(this->cluster().resume_from(one, old_log(old, commands)));
    rest();
    rest();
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

  std::vector<member_id> all;
};

} // namespace

TEST_CASE("the raise of old data gives all structures their newest versions") {
  using service = shop<0, 1>;
  const auto take = to_member<rates<1>>(rate_limiter::take{"a", {100, 1h}});
  const auto push = to_member<jobs<0>>(job_queue::push{"mail"});
  const auto seeds = test_support::number_from("UNDERSTUDY_STRUCTURE_SEEDS", 4);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    update<service> run{old_roster<service>(),
                        {encode_command<service>(take), encode_command<service>(push)},
                        seed};
    const auto use = [&] {
      CHECK(run.error_of(take).empty());
      CHECK(run.error_of(push).empty());
      CHECK(run.error_of(to_member<jobs<0>>(pause)).empty());
      run.snapshot_now(run.all[seed % 3]);
      run.rest();
    };
    use();
    CHECK(run.in_use().protocol_version == protocol_oldest);
    run.restart_all();
    run.request(use_protocol_version{});
    run.enter("d");
    use();
    CHECK(detail::update_steps(run.in_use()).empty());
    run.check_all();
  }
}

TEST_CASE("a build whose number has changed or is gone is refused, before and after the raise") {
  using service = shop<2, 2>;
  const auto old = old_roster<service>();
  CHECK(refusal<shop<2, 0>>(old).c_str() == Contains{"Restore the number that its tag had"});
  const auto opened = update<service>{old}.in_use();
  const auto restored = refound({.kept = old_log(old)}, {.id = {9}}, {8}, make_port<service>());
  REQUIRE(restored);
  CHECK(restored->base->members.content->numbers == opened.numbers);
  for (const auto& in : {old, opened}) {
    CAPTURE(in.protocol_version);
    CHECK(refusal<service>(in).empty());
    CHECK(refusal<shop<0, 2>>(in).c_str() == Contains{"the cluster has used version 2"});
    CHECK(refusal<shop<3, 2>>(in).c_str() == Contains{"the cluster has used version 2"});
    CHECK(refusal<shop<2, 2, 0>>(in).empty()); // both versions have the same rules
  }
  CHECK(refusal<shop<2, 0>>(opened).c_str() == Contains{"the cluster has used version 2"});
  CHECK(refusal<shop<2, 1>>(opened).c_str() == Contains{"the cluster has used version 2"});
}

TEST_CASE("the numbers of earlier versions of a service are checked too") {
  const auto log = old_log(old_roster<before_raise>()).entries;
  const auto check_log = [&]<class Build>(Build build, bool overrides) {
    return detail::check_numbers_in_log(wire::detail::types_of(*make_port(build), overrides), log);
  };
  CHECK(check_log(raised<2>{}, false));
  CHECK_FALSE(check_log(raised<0>{}, false));
  CHECK(check_log(raised<0>{}, true));
  const auto opened = update<raised<2>>{old_roster<raised<2>>()}.in_use();
  CHECK(refusal<raised<2>>(opened).empty());
  CHECK(refusal<raised<0>>(opened).c_str() == Contains{"version 2, and 3 from version 2 of"});
}

TEST_CASE("a new cluster needs no number, and ignores those of its program") {
  update<shop<1, 1>> run;
  CHECK(run.error_of(to_member<jobs<1>>(pause)).empty());
  CHECK(refusal<shop<0, 0, 0>>(run.in_use()).empty());
  CHECK(refusal<shop<3, 2>>(run.in_use()).empty());
}

TEST_CASE("the new cluster of a sole structure has version 1, and version 2 adopts it") {
  update<job_queue> run;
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
  CHECK(refusal<job_queue>(run.in_use()).c_str() == Contains{"has only one of its structures"});
}

TEST_CASE("an older cluster of a sole structure keeps its version, which its adoption names") {
  update<job_queue> run{old_roster<job_queue>()};
  run.request(use_protocol_version{});
  CHECK(run.in_use().machine_version == 3);
  CHECK(detail::update_steps(run.in_use()).empty());
  CHECK(refusal<job_queue>(run.in_use()).empty());
  CHECK(refusal<adopting<3, 4>>(run.in_use()).empty());
  CHECK(refusal<adopting<0, 4>>(run.in_use()).c_str()
        == Contains{"the cluster has used version 3"});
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
