// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface through which a node starts the actors of its parts.

#include <understudy/api/machine_messages.hpp>
#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/parts/node_part.hpp>
#include <understudy/parts/part_port.hpp>

#include <cstddef>
#include <memory>

namespace understudy {

class forwarder;

/// A part and the node in which it starts.
struct part_start {
  caf::actor_system& system;
  node_actors& all;
  std::shared_ptr<node_context> shared;
  const node_part& recipe;
  part_context context;
};

/// Each `spawn` returns an actor that runs a built-in component together with its part.
class part_spawner {
public:
  virtual ~part_spawner() = default;

  [[nodiscard]] virtual puller_handle spawn(part_start start, puller&& built_in) const = 0;
  [[nodiscard]] virtual monitor_handle spawn(part_start start, monitor&& built_in) const = 0;
  [[nodiscard]] virtual forwarder_handle spawn(part_start start, forwarder&& built_in,
                                               machine_interface machine) const
      = 0;

  /// Starts and registers the actor of the added part at `position` in the node's list.
  virtual void add(part_start start, std::size_t position) const = 0;
};

} // namespace understudy
