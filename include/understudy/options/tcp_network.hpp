// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects nodes of several processes over TCP.
///
/// \code
/// understudy::networked_config config;
/// caf::actor_system system{config};
/// auto node = spawn_node<inventory>(system, {.name = "b",
///                                            .seeds = {*tcp_seed("10.0.0.7:7000")},
///                                            .network = over_tcp({.listen = "10.0.0.8:7000"})});
/// \endcode

#include <understudy/api/config.hpp>
#include <understudy/api/network_opener.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/options/tcp_options.hpp>
#include <understudy/options/tcp_seed.hpp>

namespace understudy {

/// A `config` that loads CAF's network layer, which `over_tcp` needs. It changes nothing else.
class networked_config : public config {
public:
  networked_config();
};

/// Returns an opener for `node_options::network`, or for a client, which does not listen. The
/// opener fails with `invalid_option` and the reason if an option is invalid or listening fails.
[[nodiscard]] UNDERSTUDY_SEAM network_opener over_tcp(tcp_options options);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/transport/tcp_network.ipp>
#endif
