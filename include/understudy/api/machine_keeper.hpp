// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the actor around a node's state machine, which an application can replace.
///
/// \code
/// struct stock_keeper : understudy::basic_machine_keeper<stock_keeper, inventory> {
///   using basic_machine_keeper::basic_machine_keeper;
///
///   caf::message_handler extra_handlers() {
///     return understudy::chain([this](count_all) { return machine().stock.size(); });
///   }
/// };
/// auto node = understudy::spawn_node<inventory, stock_keeper>(system, options);
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/runtime/api/keeper_actor.hpp>
#include <understudy/machine.hpp>

namespace understudy {

/// Base class for an application's own keeper: an actor that applies the log to the state machine,
/// and has handlers that read it.
///
/// `Keeper` may hide `extra_handlers()`, `after_batch()`, `closing()` and `ending()`. They run in
/// this actor, one at a time, so the state machine does not change while one runs. Nothing is
/// applied meanwhile, so none may block. An exception from a handler stops the node.
///
/// The state machine is destroyed when the actor ends, right after `ending()`. A keeper releases
/// its other resources in `ending()`, because CAF may free the actor's memory much later.
///
/// A handler sees the state that this node has applied, which may trail the leader. For current
/// data, query with `consistency::linearizable`. Only the log changes the state machine.
template <class Keeper, state_machine M> class basic_machine_keeper : public keeper_actor {
public:
  using kept_machine = M;
  using keeper_actor::keeper_actor;

protected:
  [[nodiscard]] const M& machine() const { return machine_in<M>(port()); }

  /// Returns additional message handlers.
  caf::message_handler extra_handlers() { return {}; }
  /// Called after a batch of entries is applied.
  void after_batch(log_index) {}
  /// Called when the node begins to stop.
  void closing() {}
  /// Called once when the actor ends, for any reason.
  void ending() {}

private:
  Keeper& derived() { return static_cast<Keeper&>(*this); }

  caf::message_handler own_handlers() final { return derived().extra_handlers(); }
  void batch_applied(log_index through) final { derived().after_batch(through); }
  void node_closes() final { derived().closing(); }
  void actor_ends() final { derived().ending(); }
};

/// The default keeper, which has no additional handlers.
template <state_machine M> using machine_keeper = plain_keeper;

} // namespace understudy
