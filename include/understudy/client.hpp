// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a client, which sends requests to a cluster without being a member. It tries nodes in
/// turn, and keeps its session when it switches. It learns the other members from its initial
/// nodes.
///
/// \code
/// auto shop = spawn_client<inventory>(system, {a, b, c});
/// auto left = shop->submit(inventory::restock{"apple", 3}).get();
/// \endcode

#include <understudy/api/caller.hpp>
#include <understudy/api/config.hpp>
#include <understudy/api/contact.hpp>
#include <understudy/api/network_opener.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/runtime/api/start.hpp>
#include <understudy/machine.hpp>
#include <understudy/options/forwarder_options.hpp>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy {

/// The current state of a client.
struct client_status {
  member_id node = {};        ///< the node that it currently sends to
  std::size_t open_calls = 0; ///< calls without a result yet
  std::uint64_t retries = 0;  ///< number of times that a request was sent again
  bool stopped = false;
};

/// Sends commands and queries to a cluster (see `caller`). A command is applied only once,
/// whichever nodes take it.
template <state_machine M> class cluster_client : public caller<M> {
public:
  /// Made by `spawn_client`.
  using caller<M>::caller;

  /// Sets the nodes to call, the preferred node first. The client stays with its current node if
  /// that is listed, and keeps its sessions and open calls. The nodes must belong to the same
  /// cluster, or to a cluster recovered from it (`node_options::recover`). Any other cluster needs
  /// a new client.
  ///
  /// From its start on, the client learns by itself which nodes enter and leave
  /// (`client_options::follow_members`).
  void update_nodes(const std::vector<contact>& nodes) const { this->body().update_nodes(nodes); }

  [[nodiscard]] client_status status() const {
    const auto all = this->body().status();
    return {.node = all.source,
            .open_calls = all.open_calls,
            .retries = all.retries,
            .stopped = all.stopped};
  }
};

/// Starts a client of `nodes`, which it prefers in this order. It reaches other processes over
/// `network`. Without that, it reaches only this actor system. Fails with `invalid_option` and all
/// errors in the options.
template <state_machine M>
[[nodiscard]] expected<cluster_client<M>>
spawn_client(caf::actor_system& system, std::vector<contact> nodes,
             const client_options& options = {}, std::uint64_t random_seed = 0,
             const network_opener& network = {}) {
  auto body = start_client(system, std::move(nodes), options, random_seed, network,
                           {.kind = &kind_of<M>(), .handlers = machine_handlers<M>});
  if (!body)
    return std::unexpected<failure>{std::move(body.error())};
  return cluster_client<M>{std::move(*body)};
}

/// Explains at compile time why `M` is not a state machine.
template <class M>
  requires(!state_machine<M>)
auto spawn_client(caf::actor_system&, const std::vector<contact>&, const client_options& = {},
                  std::uint64_t = 0, const network_opener& = {}) {
  return explain_machine<M>();
}

} // namespace understudy
