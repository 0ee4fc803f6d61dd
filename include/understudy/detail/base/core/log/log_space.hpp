// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The space that a node's disk has for its log.

#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstddef>
#include <cstdint>

namespace understudy {

/// A log that may not grow continues in its reserve: see storage/snapshot_space.hpp.
enum class log_space : std::uint8_t {
  ample,
  reserve, ///< for small commands such as deletions, after which a snapshot may fit
  scarce,  ///< the rest of the reserve is for elections and membership
};

[[nodiscard]] constexpr const char* enumerators(log_space) {
  return "ample reserve scarce";
}

/// Maximum size of a command that may use the reserve. The engine knows only the size of a command.
inline constexpr std::size_t small_command_bytes = 4 << 10;

} // namespace understudy
