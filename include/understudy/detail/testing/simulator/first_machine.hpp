// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/machine.hpp>

#include <functional>
#include <memory>
#include <utility>

namespace understudy::testing {

/// The state machine with which each node of a run starts.
template <state_machine M> class first_machine {
public:
  explicit first_machine(M machine) : machine_{std::move(machine)} {}

  /// Modifies a node's state machine before the node starts, so that nodes can differ.
  std::function<void(member_id, M&)> prepare = {};

protected:
  [[nodiscard]] std::unique_ptr<machine_port> make_machine(member_id node) const {
    auto machine = machine_;
    if (prepare)
      prepare(node, machine);
    return make_port(std::move(machine));
  }

private:
  M machine_;
};

} // namespace understudy::testing
