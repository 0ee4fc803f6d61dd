// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>

#include <cstddef>
#include <memory>

namespace understudy {

UNDERSTUDY_SEAM std::shared_ptr<std::byte[]> allocate_bytes(std::size_t size) {
  return std::make_shared_for_overwrite<std::byte[]>(size);
}

} // namespace understudy
