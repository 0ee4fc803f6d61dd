// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines a majority of the voters, for the raft core, listeners and the membership monitor.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>

#include <algorithm>
#include <cstddef>
#include <vector>

namespace understudy {

/// Returns the smallest number that is more than half of `n`.
[[nodiscard]] constexpr std::size_t majority(std::size_t n) {
  return n / 2 + 1;
}

/// Returns true if a majority of `half` satisfies `yes`. An empty set has no majority.
template <class Predicate>
[[nodiscard]] bool majority_of(const std::vector<member_id>& half, Predicate yes) {
  const auto count = static_cast<std::size_t>(std::ranges::count_if(half, yes));
  return count >= majority(half.size());
}

/// Returns true if a majority of each half of the configuration satisfies `yes`.
template <class Predicate> [[nodiscard]] bool quorum_of(const configuration& in, Predicate yes) {
  return majority_of(in.voters, yes) && (!in.joint() || majority_of(in.outgoing, yes));
}

} // namespace understudy
