// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

#include <cstdint>

namespace understudy {

/// Issues the numbers that match replies to requests.
///
/// Numbers that leave the process start at a random value. A node that restarts under its id must
/// not accept replies meant for its previous process.
class ticket_line {
public:
  /// The first number is `drawn` + 1.
  explicit ticket_line(std::uint64_t drawn = 0) : drawn_{drawn} {}

  [[nodiscard]] ticket next() { return {++drawn_}; }

private:
  std::uint64_t drawn_;
};

} // namespace understudy
