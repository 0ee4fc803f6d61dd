// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>

#include <cstdint>

namespace understudy::protocol {

/// The oldest and the newest version of the protocol that this release supports.
inline constexpr std::uint32_t version_min = protocol_oldest;
inline constexpr std::uint32_t version_max = protocol_newest;

static_assert(message_table.back().since <= version_max, "a new version needs `protocol_newest`");

} // namespace understudy::protocol
