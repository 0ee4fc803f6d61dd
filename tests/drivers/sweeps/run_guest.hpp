// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a test add a state machine to a random run, with its own callers and rules.

#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>

#include <functional>
#include <memory>
#include <string>

namespace understudy::testing {

struct run_plan;
struct tally;
class simulated_run;

/// The state machine of one random run, and its callers. The run's own callers continue beside
/// them, so the state machine must begin its lists with the command and the query of a `tally`.
class run_guest {
public:
  virtual ~run_guest() = default;

  /// Returns a state machine that contains `counts`. It belongs to `node`, or to no node if the id
  /// is empty.
  [[nodiscard]] virtual std::unique_ptr<machine_port> make_machine(member_id node, tally counts)
      = 0;
  [[nodiscard]] virtual const tally& tally_in(const machine_port& machine) const = 0;

  /// Starts the callers. Both arguments stay valid until the run ends.
  virtual void begin(const run_plan& plan, simulated_run& run) = 0;
  /// Reports that the cluster is lost. The entries of its successor follow `origin`.
  virtual void begin_after(log_index origin) = 0;
  /// Stops the callers, because the faults end.
  virtual void stop() = 0;

  /// Describes something that the leader's state machine must not keep for ever (L8). Empty if
  /// there is nothing.
  [[nodiscard]] virtual std::string overdue(const machine_port& leader) = 0;
  /// Checks the whole run, at its end.
  virtual void check_end() = 0;
};

/// Creates the guest of one run.
using guest_maker = std::function<std::unique_ptr<run_guest>()>;

} // namespace understudy::testing
