// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Turns a member of an old roster into a seed.

#include <understudy/api/contact.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/digest.hpp>

#include <span>
#include <string>

namespace understudy::detail {

/// Returns the last address of a member. Another node may use it now.
[[nodiscard]] inline contact place_of(const member& m) {
  const auto place = location_in(m.address);
  if (place.empty())
    return {m.id, m.address};
  const member_id id{digest_of(std::as_bytes(std::span{place}))}; // as a seed of the same address
  return {id, std::string{place}};
}

} // namespace understudy::detail
