// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>

#include <memory>
#include <utility>

namespace understudy {

class keeper_work;

struct keeper_task; // actors/shell/keeper_task.hpp

/// Applies the log to a node's state machine of any type. Applications derive from
/// `basic_machine_keeper` instead.
class keeper_actor : public caf::event_based_actor {
public:
  keeper_actor(caf::actor_config& config, std::shared_ptr<keeper_task> task);
  keeper_actor(const keeper_actor&) = delete;
  keeper_actor& operator=(const keeper_actor&) = delete;
  ~keeper_actor() override;

  caf::behavior make_behavior() override;
  void on_exit() override;
  [[nodiscard]] const char* name() const override { return "understudy.machine_keeper"; }

protected:
  [[nodiscard]] const machine_port& port() const;

private:
  friend keeper_work;

  virtual caf::message_handler own_handlers() = 0;
  virtual void batch_applied(log_index through) = 0;
  virtual void node_closes() = 0;
  virtual void actor_ends() = 0;

  std::unique_ptr<keeper_work> work_;
};

/// Starts a `Keeper` with the state machine of a node.
template <class Keeper>
[[nodiscard]] any_actor spawn_keeper(caf::actor_system& system, std::shared_ptr<keeper_task> task,
                                     bool detached = false) {
  if (detached)
    return forget_type(detail::spawn_in_thread<Keeper>(system, std::move(task)));
  return forget_type(system.spawn<Keeper>(std::move(task)));
}

/// A keeper without additional handlers, for all types of state machine.
class plain_keeper;

template <>
UNDERSTUDY_SEAM any_actor spawn_keeper<plain_keeper>(caf::actor_system& system,
                                                     std::shared_ptr<keeper_task> task,
                                                     bool detached);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/actors/replica_actor.ipp>
#endif
