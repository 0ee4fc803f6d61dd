// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a cluster in one thread, in virtual time, on a hostile network. Checks every rule after
/// every event.
///
/// \code
/// simulation<inventory> run{{}, 42};                 // 42: the seed that decides everything
/// const auto a = run.found("a");
/// const auto b = run.enter("b");
/// const auto c = run.enter("c");
/// run.run_until([&] { return run.settled(); }, 10s);
/// const auto sold = run.submit(b, inventory::restock{"apple", -1});
/// run.crash(run.leader());
/// run.run_for(2s);
/// CHECK(run.result<inventory::restock>(sold).value() == 6);
/// \endcode
///
/// A broken rule ends the run, so every call that lets time pass may throw `run_failed`. The
/// exception reports the violation, the events before it, and the status of each node.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/testing/simulator/first_machine.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>
#include <understudy/detail/testing/simulator/typed_calls.hpp>
#include <understudy/machine.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <cstdint>
#include <utility>

namespace understudy::testing {

/// A run with the state machine `M`.
template <state_machine M>
class simulation : public first_machine<M>,
                   public simulated_run,
                   public typed_calls<simulation<M>, M> {
public:
  /// Each node starts with a copy of `machine`.
  simulation(simulation_options options, std::uint64_t seed, M machine = {})
      : first_machine<M>{std::move(machine)},
        simulated_run{std::move(options), seed, maker_of(this)} {
    if constexpr (version_of<M> > 1 || combined_machine<M>)
      use_own_build();
  }

  /// Makes the nodes that start from now on run another build, such as the previous release. Each
  /// starts with a copy of `machine`.
  template <state_machine Build> void use_other_build(Build machine = {}) {
    use_build([first = std::move(machine)](member_id) { return make_port(first); },
              kind_of<Build>());
  }

  /// Makes the nodes that start from now on run `M` again.
  void use_own_build() { use_build(maker_of(this), kind_of<M>()); }

  /// Returns the state machine of a node, which must run `M`.
  [[nodiscard]] const M& machine(member_id node) {
    const auto& port = port_of(node);
    UNDERSTUDY_ASSERT(&port.kind() == &kind_of<M>(), "the node runs the simulation's own build");
    return machine_in<M>(port);
  }

private:
  [[nodiscard]] static machine_maker maker_of(const simulation* run) {
    return [run](member_id node) { return run->make_machine(node); };
  }
};

} // namespace understudy::testing
