// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts nodes and clients with a state machine of any type.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/contact.hpp>
#include <understudy/api/machine_messages.hpp>
#include <understudy/api/network_opener.hpp>
#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/options/forwarder_options.hpp>

#include <cstdint>
#include <memory>
#include <vector>

namespace understudy {

struct keeper_task;

/// Everything about a node that depends on the type of its state machine.
struct hosted_machine {
  std::unique_ptr<machine_port> machine = nullptr;
  caf::message_handler (*handlers)(request_taker&) = nullptr;
  any_actor (*spawn_keeper)(caf::actor_system&, std::shared_ptr<keeper_task>, bool detached)
      = nullptr;
  std::shared_ptr<detail::state_checks> checks = nullptr; ///< null: it begins without any
};

/// See `spawn_node`.
[[nodiscard]] UNDERSTUDY_SEAM expected<std::shared_ptr<const node_body>>
start_node(caf::actor_system& system, node_options&& options, hosted_machine what);

/// See `spawn_client`.
[[nodiscard]] UNDERSTUDY_SEAM expected<std::shared_ptr<const node_body>>
start_client(caf::actor_system& system, std::vector<contact> nodes, const client_options& options,
             std::uint64_t random_seed, const network_opener& network, machine_interface machine);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/start/start.ipp>
#endif
