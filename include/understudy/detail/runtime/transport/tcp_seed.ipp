// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/runtime/transport/seed_name.hpp>
#include <understudy/options/tcp_seed.hpp>

#include <string>
#include <string_view>
#include <utility>

namespace understudy {

UNDERSTUDY_SEAM expected<contact> tcp_seed(std::string_view host_and_port) {
  auto where = protocol::parse_host_and_port(host_and_port);
  if (!where)
    return std::unexpected<failure>{std::move(where.error())};
  if (where->port == 0)
    return fail(errc::invalid_option,
                "'" + std::string{host_and_port}
                    + "': the port must not be 0; use the port that the node listens on");
  return contact{seed_name(*where), protocol::to_address(*where)};
}

} // namespace understudy
