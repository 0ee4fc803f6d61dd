// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>

#include <cstddef>
#include <cstring>
#include <utility>

namespace understudy {

UNDERSTUDY_SEAM bool snapshot::intact() const {
  return file || digest_of(image.view()) == digest;
}

UNDERSTUDY_SEAM expected<snapshot> snapshot::loaded() const {
  if (!file)
    return *this;
  const auto all = allocate_bytes(static_cast<std::size_t>(size()));
  std::size_t filled = 0;
  const auto done = read_all([&](const bytes& piece) {
    std::memcpy(all.get() + std::exchange(filled, filled + piece.size()), piece.view().data(),
                piece.size());
    return expected<void>{};
  });
  if (!done)
    return std::unexpected<failure>{done.error()};
  return snapshot{at, stamp, members, bytes::adopt(all, filled), digest};
}

} // namespace understudy
