// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/digest.hpp>
#include <understudy/core/snapshot.hpp>

namespace understudy {

UNDERSTUDY_SEAM bool snapshot::intact() const {
  return digest_of(image.view()) == digest;
}

} // namespace understudy
