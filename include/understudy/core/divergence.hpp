// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The values by which members find that they have applied the log differently.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstdint>
#include <string>

namespace understudy {

/// The sum of the digests of a replica's entries up to `index`. Before `stored_digests_since`,
/// each replica begins at its own snapshot, so only the difference of two sums can be compared.
struct digest_sum {
  log_index index = {};
  std::uint64_t sum = 0;

  friend bool operator==(digest_sum, digest_sum) = default;

  template <class Archive> void serialize(Archive& archive) { archive(index, sum); }
};

/// Another member has applied other commands, or has got other replies or another state, than this
/// node.
struct divergence {
  member_id peer = {};
  log_index first = {}; ///< at least one entry from `first` to `last` differs
  log_index last = {};

  friend bool operator==(const divergence&, const divergence&) = default;
};

namespace detail {

/// The sums of this node and of a peer at one index.
struct sum_pair {
  log_index index = {};
  std::uint64_t own = 0;
  std::uint64_t theirs = 0;
};

[[nodiscard]] inline std::string entries_of(const divergence& found) {
  return formatted("the entries {} to {}", found.first.value, found.last.value);
}

} // namespace detail

} // namespace understudy
