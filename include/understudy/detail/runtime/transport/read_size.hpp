// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <caf/io/receive_policy.hpp>

#include <algorithm>
#include <cstddef>

namespace understudy {

/// Returns the limit for the next read from a connection whose last read returned `bytes`.
///
/// CAF fills its buffer up to this limit with zeros after each read. So the limit follows the size
/// of what arrives, from 4 KiB to 256 KiB.
[[nodiscard]] inline caf::io::receive_policy::config read_after(std::size_t bytes) {
  constexpr std::size_t least = std::size_t{4} << 10;
  constexpr std::size_t most = std::size_t{256} << 10;
  return caf::io::receive_policy::at_most(std::clamp(4 * bytes, least, most));
}

} // namespace understudy
