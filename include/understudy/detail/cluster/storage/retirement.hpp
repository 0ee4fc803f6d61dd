// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::storage {

/// The reason why an id ends.
enum class retirement : std::uint8_t {
  departed, ///< the node has left or was evicted
  refused   ///< members have refused the directory as a copy, so its log may have forked
};

} // namespace understudy::storage
