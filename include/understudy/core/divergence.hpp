// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The values by which members find that they have applied the log differently.

#include <understudy/core/ids.hpp>

#include <cstdint>

namespace understudy {

/// The first protocol version in which members compare digests.
inline constexpr std::uint32_t digests_since = 6;

/// The sum of the digests of a replica's entries up to `index`. Before `stored_digests_since`,
/// each replica begins at its own snapshot, so only the difference of two sums can be compared.
struct digest_sum {
  log_index index = {};
  std::uint64_t sum = 0;

  friend bool operator==(digest_sum, digest_sum) = default;

  template <class Archive> void serialize(Archive& archive) { archive(index, sum); }
};

/// Another member has applied other commands, or has got other replies, than this node.
struct divergence {
  member_id peer = {};
  log_index first = {}; ///< at least one entry from `first` to `last` differs
  log_index last = {};

  friend bool operator==(const divergence&, const divergence&) = default;
};

} // namespace understudy
