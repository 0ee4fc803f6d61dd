// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/digest.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>

#include <span>

namespace understudy {

/// Returns a stable placeholder id for a seed, which a node uses until it has the seed's real id.
[[nodiscard]] inline member_id seed_name(const protocol::endpoint& where) {
  const auto text = protocol::to_address(where);
  const auto name = digest_of(std::as_bytes(std::span{text}));
  return {name != 0 ? name : 1};
}

} // namespace understudy
