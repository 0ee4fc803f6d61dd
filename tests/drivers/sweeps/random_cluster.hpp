// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/typed_calls.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/sweeps/change_book.hpp"
#include "drivers/sweeps/lock_machine.hpp"
#include "drivers/sweeps/run_plan.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace understudy::testing {

/// The cluster of a random run. Its state machine is a `tally`, the `lock_machine` of each
/// node's build, or that of a guest. All take the calls of a `tally`.
class random_cluster : public simulated_cluster, public typed_calls<random_cluster, tally> {
public:
  using then = simulated_cluster::then;

  explicit random_cluster(const run_plan& plan)
      : simulated_cluster{options_of(plan), plan.seed,
                          [this](member_id node) { return machine_for(node); }},
        has_locks_{plan.locks}, guest_{plan.guest ? plan.guest() : nullptr} {}

  /// Modifies a node's state machine before the node starts.
  std::function<void(member_id, tally&)> prepare = {};

  /// Returns a state machine of this version that belongs to no node.
  [[nodiscard]] std::unique_ptr<machine_port> spare_machine(std::uint32_t version) const {
    if (guest_)
      return guest_->make_machine({}, {});
    if (!has_locks_)
      return make_port<tally>();
    return with_build(version, [](auto machine) { return make_port(std::move(machine)); });
  }

  [[nodiscard]] const tally& tally_in(const machine_port& port) const {
    if (guest_)
      return guest_->tally_in(port);
    return has_locks_ ? locks_in(port) : machine_in<tally>(port);
  }

  [[nodiscard]] bool has_locks() const { return has_locks_; }

  /// Returns null if the run has no guest.
  [[nodiscard]] run_guest* guest() const { return guest_.get(); }

  /// The run must have locks.
  [[nodiscard]] static const lock_table& locks_in(const machine_port& port) {
    return with_build(port.kind().version,
                      [&]<class M>(const M&) -> const lock_table& { return machine_in<M>(port); });
  }

  [[nodiscard]] const tally& machine(member_id node) {
    return tally_in(part<replica>(node).machine());
  }

  /// Returns the history of the cluster, or of the one that was recovered from it last.
  [[nodiscard]] const history& past() const { return rules().past(rules().clusters().front()); }

  /// Returns the changes of all state machines with locks.
  [[nodiscard]] change_book& changes() { return changes_; }

private:
  [[nodiscard]] static simulation_options options_of(const run_plan& plan) {
    auto chosen = plan.options;
    if (plan.locks)
      chosen.since_of = since_in<newest_lock_machine>;
    return chosen;
  }

  [[nodiscard]] std::unique_ptr<machine_port> machine_for(member_id node) {
    const auto prepared = [&](auto machine) {
      if (prepare)
        prepare(node, machine);
      return machine;
    };
    if (guest_)
      return guest_->make_machine(node, prepared(tally{}));
    if (!has_locks_)
      return make_port(prepared(tally{}));
    return with_build(life_of(node).self.machine_version, [&](auto machine) {
      machine.book = &changes_;
      return make_port(prepared(std::move(machine)));
    });
  }

  bool has_locks_;
  std::unique_ptr<run_guest> guest_;
  change_book changes_{[this] { return now(); }};
};

} // namespace understudy::testing
