// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/cluster/protocol/versions.hpp>
#include <understudy/options/tcp_options.hpp>

#include <cstdint>

namespace understudy {

UNDERSTUDY_SEAM std::uint32_t newest_protocol() {
  return protocol::version_max;
}

} // namespace understudy
