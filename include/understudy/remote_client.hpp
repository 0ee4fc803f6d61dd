// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts a client of nodes in other processes.
///
/// \code
///   auto shop = connect_client<inventory>(system, {.seeds = {"a.example:7000"}});
/// \endcode

#include <understudy/client.hpp>
#include <understudy/options/config_options.hpp>
#include <understudy/options/tcp_network.hpp>

#include <utility>
#include <vector>

namespace understudy {

/// `spawn_client` over TCP. The actor system needs a `networked_config`.
template <state_machine M>
[[nodiscard]] expected<cluster_client<M>> connect_client(caf::actor_system& system,
                                                         const remote_options& options) {
  if (options.seeds.empty())
    return fail(errc::invalid_option, "seeds must name at least one node");
  std::vector<contact> nodes;
  for (const auto& address : options.seeds) {
    auto seed = tcp_seed(address);
    if (!seed)
      return fail(errc::invalid_option, "seeds: " + seed.error().detail);
    nodes.push_back(std::move(*seed));
  }
  return spawn_client<M>(system, std::move(nodes), options.client, 0, over_tcp(options.tcp));
}

} // namespace understudy
