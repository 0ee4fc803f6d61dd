// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/testing/simulator/first_machine.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/typed_calls.hpp>
#include <understudy/machine.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <cstdint>
#include <utility>

namespace understudy::testing {

/// A `simulated_cluster` with the state machine `M`: a `simulation` that exposes its internals.
template <state_machine M>
class typed_cluster : public first_machine<M>,
                      public simulated_cluster,
                      public typed_calls<typed_cluster<M>, M> {
public:
  using then = simulated_cluster::then;

  /// Each node starts with a copy of `machine`.
  typed_cluster(simulation_options options, std::uint64_t seed, M machine = {})
      : first_machine<M>{std::move(machine)},
        simulated_cluster{std::move(options), seed,
                          [this](member_id node) { return this->make_machine(node); }} {}

  [[nodiscard]] const M& machine(member_id node) {
    return machine_in<M>(part<replica>(node).machine());
  }
};

} // namespace understudy::testing
