// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the network that a node uses if `node_options::network` is empty.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/network_opener.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

/// Opens a network that reaches the nodes of the same actor system through `local_links`.
[[nodiscard]] inline expected<opened_network> open_local_network(caf::actor_system& system,
                                                                 const network_wish& wish) {
  return opened_network{.address = local_links::new_address(random_source{wish.seed}.next()),
                        .links = std::make_unique<local_links>(system),
                        .protocol_version = protocol_newest};
}

} // namespace understudy
