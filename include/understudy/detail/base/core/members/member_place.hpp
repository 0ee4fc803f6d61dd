// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

#include <string>

namespace understudy {

/// The address of a member.
struct member_place {
  member_id id = {};
  std::string address = {};

  friend bool operator==(const member_place&, const member_place&) = default;
};

} // namespace understudy
